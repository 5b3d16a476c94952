package io.flotilla.mirror.source;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Describes why a request to a source failed. The code is always INVALID_CONFIG: a client would take the source's own
 * code for this cluster's, and retry until its deadline or doubt its own credentials.
 */
public final class SourceErrors {
    private static final int MESSAGE_LENGTH_MAX = 400;

    private SourceErrors() {}

    /** A failure that is already a {@link FlotillaException} keeps its error. */
    public static FlotillaError translate(String bootstrapServers, Throwable failure) {
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof FlotillaException translated) {
                return translated.error();
            }
        }
        return exception("source " + bootstrapServers + ": " + describe(failure))
                .error();
    }

    public static FlotillaException exception(String message) {
        return FlotillaException.answer(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, message));
    }

    static String describe(Throwable failure) {
        String detail = rootMessage(failure);
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof SslAuthenticationException) {
                return "the TLS handshake failed: " + detail
                        + "; check security.protocol, the trust store, the key store and the certificate's host names";
            } else if (cause instanceof AuthenticationException) {
                return "the login was rejected: " + detail
                        + "; check security.protocol, sasl.mechanism, and the user and password in sasl.jaas.config";
            } else if (cause instanceof AuthorizationException) {
                return "access was denied: " + detail + "; in the source, allow the mirror's user READ and"
                        + " DESCRIBE_CONFIGS on the topics, and DESCRIBE on the groups and the cluster";
            } else if (cause instanceof UnsupportedVersionException) {
                return "it does not support a request: " + detail
                        + "; a mirror needs a broker's listener, not a controller's, and Kafka 2.1 or later";
            } else if (cause instanceof TimeoutException
                    || cause instanceof org.apache.kafka.common.errors.TimeoutException) {
                return "a request timed out; check that its brokers run, and that every broker here can reach their"
                        + " advertised addresses";
            }
        }
        return detail;
    }

    static String rootMessage(Throwable failure) {
        Throwable root = Throwables.getRootCause(failure);
        String message =
                Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
        return Ascii.truncate(message, MESSAGE_LENGTH_MAX, "...").replaceFirst("\\.$", "");
    }
}
