package io.flotilla.kafka.rpc;

import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.PrincipalSource;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.security.Acl;
import io.flotilla.model.time.Clock;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerClientInitialResponse;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a Kafka connection, from its certificate or its SASL exchange. A session that has a lifetime can be
 * renewed by another exchange (KIP-368). One request at a time.
 */
final class SaslSession {
    private final ClientSecurity security;
    private final Channel channel;
    private final String host;
    private final Clock clock;
    private final long lifetimeMsMax;
    private String mechanism = "";
    private boolean rawTokens;
    private @Nullable ScramExchange scram;
    private @Nullable GssapiExchange gssapi;
    private volatile @Nullable Identity identity;
    private volatile boolean failed;

    /** Set once the client has been given a session lifetime. Re-authentication must prove the same principal. */
    private volatile @Nullable Lifetime lifetime;

    private record Lifetime(String principal, long startNanos, long millis) {}

    /** @param lifetimeMsMax connections.max.reauth.ms; with 0, only token expiry ends a session */
    SaslSession(ClientSecurity security, Channel channel, Clock clock, long lifetimeMsMax) {
        this.clock = clock;
        this.lifetimeMsMax = lifetimeMsMax;
        this.security = security;
        this.channel = channel;
        this.host = ClientSecurity.host(channel);
    }

    /** True if the client has logged in or needs no login. Until then, only small requests are read. */
    boolean isAuthenticated() {
        return identity != null
                || (mechanism.isEmpty() && security.authenticator().needsNoLogin(ClientSecurity.session(channel)));
    }

    /** After a version 0 handshake, tokens come without a request header. */
    boolean expectsRawToken() {
        return rawTokens && identity == null;
    }

    /** Whether a handshake has begun an exchange that is not complete. */
    boolean isExchanging() {
        return !mechanism.isEmpty() && identity == null;
    }

    /** Whether authentication has failed. The connection then closes once the error is sent. */
    boolean hasFailed() {
        return failed;
    }

    /** Whether the credentials have expired or were revoked, or the session has outlived its lifetime. */
    boolean hasExpired() {
        Identity known = identity;
        Lifetime limit = lifetime;
        return (known != null && !known.isValid())
                || (limit != null
                        && TimeUnit.NANOSECONDS.toMillis(clock.nanos() - limit.startNanos()) > limit.millis());
    }

    /** Throws a FlotillaException if the client has not authenticated, or no longer is. */
    String principal() {
        Identity known = identity;
        if (known == null) {
            if (!mechanism.isEmpty()) {
                throw Authenticator.failed("the SASL exchange is not complete");
            }
            known = security.authenticator().ofConnection(ClientSecurity.session(channel), host);
            identity = known;
        }
        if (hasExpired()) {
            throw FlotillaError.notApplied(ErrorCode.NETWORK_EXCEPTION, Identity.EXPIRED)
                    .exception();
        }
        return known.principal();
    }

    Optional<PrincipalSource> source() {
        return Optional.ofNullable(identity).flatMap(Identity::source);
    }

    SaslHandshakeResponseData handshake(KafkaRequest request) {
        List<String> enabled = security.mechanisms(channel);
        var response = new SaslHandshakeResponseData().setMechanisms(enabled);
        String wanted = request.body(SaslHandshakeRequestData.class).mechanism();
        boolean renewing = identity != null && lifetime != null;
        if (!renewing && (identity != null || !mechanism.isEmpty() || enabled.isEmpty())) {
            return response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
        }
        if (renewing && !wanted.equals(mechanism)) {
            failed = true;
            return response.setMechanisms(List.of(mechanism)).setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        }
        if (!enabled.contains(wanted)) {
            return response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        }
        identity = null;
        scram = null;
        mechanism = wanted;
        rawTokens = request.version() == 0;
        return response;
    }

    /** Clients give up on a SASL error, so a retriable failure closes the connection instead. */
    CompletableFuture<SaslAuthenticateResponseData> authenticate(byte[] token) {
        var response = new SaslAuthenticateResponseData();
        if (identity != null || mechanism.isEmpty()) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                    .setErrorMessage("SaslAuthenticate must follow a SaslHandshake"));
        }
        return security.authenticator().attempt(host, () -> evaluate(token)).handle((challenge, failure) -> {
            if (failure == null) {
                Lifetime granted = identity == null ? null : lifetime;
                return response.setAuthBytes(challenge).setSessionLifetimeMs(granted == null ? 0 : granted.millis());
            }
            FlotillaError error = KafkaErrors.of(failure);
            if (error.code().retriable() || rawTokens) {
                throw error.exception();
            }
            failed = true;
            return response.setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                    .setErrorMessage(KafkaErrors.message(error));
        });
    }

    /** Drops the messages of library exceptions, because they may quote the token. */
    private byte @Nullable [] evaluate(byte[] token) {
        try {
            return switch (mechanism) {
                case Authenticator.PLAIN -> plain(token);
                case Authenticator.OAUTHBEARER -> bearer(new OAuthBearerClientInitialResponse(token));
                case Authenticator.GSSAPI -> gssapi(token);
                default -> scram(token);
            };
        } catch (SaslException | KafkaException | IllegalArgumentException | GeneralSecurityException e) {
            throw Authenticator.failed("the " + mechanism + " message is malformed");
        }
    }

    /** RFC 4616: authzid NUL user NUL password. */
    private byte[] plain(byte[] token) {
        String[] parts = new String(token, StandardCharsets.UTF_8).split("\0", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException();
        }
        return complete(security.authenticator().ofPassword(parts[1], parts[2], host), parts[0]);
    }

    private byte[] bearer(OAuthBearerClientInitialResponse message) {
        return complete(security.authenticator().ofToken(message.tokenValue(), host), message.authorizationId());
    }

    private byte[] complete(Identity proved, String authorizationId) {
        if (!authorizationId.isEmpty() && !proved.principal().equals(Acl.USER + authorizationId)) {
            throw Authenticator.failed("the authorization id differs from the user");
        }
        Lifetime previous = lifetime;
        if (previous != null && !previous.principal().equals(proved.principal())) {
            throw Authenticator.failed("re-authentication cannot change the principal; open a new connection");
        }
        if (lifetimeMsMax > 0 || proved.expiresAtMs() != Identity.NEVER) {
            long millis = Math.max(1, proved.expiresAtMs() - clock.wallMs()); // 0 would mean unlimited
            lifetime = new Lifetime(
                    proved.principal(), clock.nanos(), lifetimeMsMax > 0 ? Math.min(millis, lifetimeMsMax) : millis);
        }
        identity = proved;
        return new byte[0];
    }

    /** Null if no response is due: without request headers, the client's last token gets none. */
    private byte @Nullable [] gssapi(byte[] token) {
        if (gssapi == null) {
            gssapi = new GssapiExchange(security.authenticator());
        }
        byte[] challenge = gssapi.evaluate(token);
        gssapi.identity().ifPresent(proved -> {
            gssapi = null;
            complete(proved, "");
        });
        return challenge != null || rawTokens ? challenge : new byte[0];
    }

    private byte[] scram(byte[] token) throws SaslException, GeneralSecurityException {
        if (scram == null) {
            scram = new ScramExchange(security.authenticator(), mechanism, token);
            return scram.challenge();
        }
        ScramExchange.Result result = scram.finish(token, host);
        complete(result.identity(), scram.authorizationId());
        return result.token();
    }
}
