package io.flotilla.kafka.rpc;

import com.google.common.base.Ascii;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.ietf.jgss.GSSException;
import org.jspecify.annotations.Nullable;

/** The server's steps of RFC 4752, on the JDK's GSSAPI. Blocks on the keytab. Failures are FlotillaExceptions. */
final class GssapiExchange {
    /**
     * The errors of RFC 4120 that Kafka retries: a client or ticket that is not valid yet, and a suspected replay,
     * which two concurrent logins of one principal can cause. The JDK exposes the code only in its message.
     */
    private static final Pattern RETRIABLE = Pattern.compile("\\((21|33|34)\\)");

    private static final int REASON_CHARS_MAX = 200;

    private final Authenticator authenticator;
    private final SaslServer server;

    GssapiExchange(Authenticator authenticator) {
        this.authenticator = authenticator;
        try {
            this.server = authenticator.kerberos().newExchange();
        } catch (SaslException e) {
            throw retriable(String.valueOf(e.getMessage()));
        }
    }

    /** The next challenge; null once the exchange is complete. */
    byte @Nullable [] evaluate(byte[] token) {
        try {
            return server.evaluateResponse(token);
        } catch (SaslException | RuntimeException e) { // the JDK's parsers also throw unchecked exceptions
            String reason = "the Kerberos ticket was refused: "
                    + (e.getCause() instanceof GSSException cause
                            ? Ascii.truncate(String.valueOf(cause.getMessage()), REASON_CHARS_MAX, "...")
                            : "it is malformed");
            throw RETRIABLE.matcher(reason).find()
                    ? retriable(reason)
                    : Authenticator.failed(
                            reason + "; check sasl.kerberos.service.name, the broker's keytab and the clocks");
        }
    }

    /** Empty until the exchange is complete. */
    Optional<Identity> identity() {
        return server.isComplete()
                ? Optional.of(authenticator.ofTicket(server.getAuthorizationID()))
                : Optional.empty();
    }

    private static FlotillaException retriable(String reason) {
        return FlotillaError.notApplied(ErrorCode.NETWORK_EXCEPTION, reason).exception();
    }
}
