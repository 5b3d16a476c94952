package io.flotilla.kafka.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.broker.request.security.TokenVerifier;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import io.flotilla.testsupport.ManualClock;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Session lifetimes and re-authentication (KIP-368). A token here is "user.expiresAtMs". */
class SaslSessionTest {
    private static final String BEARER = Authenticator.OAUTHBEARER;
    private static final ScramMechanism SCRAM = ScramMechanism.SCRAM_SHA_256;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final ManualClock clock = new ManualClock(0, 1_000);
    private MetadataImage image = MetadataImage.EMPTY;

    @AfterEach
    void closeChannel() {
        channel.finishAndReleaseAll();
    }

    @Test
    void aSessionLastsUntilItsTokenExpires() throws Exception {
        SaslSession session = session(0);
        assertThat(logIn(session, "alice.5000").sessionLifetimeMs()).isEqualTo(4_000);

        clock.passMs(4_000);
        assertThatThrownBy(session::principal).hasMessageContaining(Identity.EXPIRED);
    }

    @Test
    void maxReauthMsShortensASession() throws Exception {
        SaslSession session = session(500);
        assertThat(logIn(session, "alice.5000").sessionLifetimeMs()).isEqualTo(500);

        clock.passMs(500);
        assertThat(session.principal()).isEqualTo("User:alice");
        clock.passMs(1);
        assertThatThrownBy(session::principal).hasMessageContaining(Identity.EXPIRED);
    }

    @Test
    void anExpiredSessionIsRenewedWithANewToken() throws Exception {
        SaslSession session = session(0);
        logIn(session, "alice.5000");

        clock.passMs(5_000);
        assertThat(logIn(session, "alice.9000").sessionLifetimeMs()).isEqualTo(3_000);
        assertThat(session.principal()).isEqualTo("User:alice");
    }

    @Test
    void noRequestIsServedDuringReauthentication() throws Exception {
        SaslSession session = session(0);
        logIn(session, "alice.5000");

        assertThat(handshake(session, BEARER)).isEqualTo(Errors.NONE);
        assertThatThrownBy(session::principal).hasMessageContaining("not complete");
    }

    @Test
    void reauthenticationCannotChangeThePrincipal() throws Exception {
        SaslSession session = session(0);
        logIn(session, "alice.5000");

        assertThat(logIn(session, "bob.9000").errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
        assertThat(session.hasFailed()).isTrue();
    }

    @Test
    void reauthenticationCannotChangeTheMechanism() throws Exception {
        SaslSession session = session(0);
        logIn(session, "alice.5000");

        assertThat(handshake(session, Authenticator.PLAIN)).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
        assertThat(session.hasFailed()).isTrue();
    }

    @Test
    void aScramSessionIsRenewedOnlyWithTheCurrentPassword() throws Exception {
        SaslSession session = session(500);
        setPassword("first");
        assertThat(logInWithScram(session, "first").sessionLifetimeMs()).isEqualTo(500);

        clock.passMs(400);
        setPassword("second");
        assertThat(logInWithScram(session, "second").sessionLifetimeMs()).isEqualTo(500);
        clock.passMs(400);
        assertThat(session.principal()).isEqualTo("User:alice");

        assertThat(logInWithScram(session, "first").errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
        assertThat(session.hasFailed()).isTrue();
    }

    private void setPassword(String password) {
        byte[] salt = {1, 2, 3};
        var credential = SCRAM.credential(salt, SCRAM.saltedPassword(password, salt, 4_096), 4_096);
        image = Replay.one(image, new ScramCredentialSet(new ScramUser("alice", SCRAM), Optional.of(credential)));
    }

    private static SaslAuthenticateResponseData logInWithScram(SaslSession session, String password) throws Exception {
        CallbackHandler alice = callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName("alice");
                } else if (callback instanceof PasswordCallback secret) {
                    secret.setPassword(password.toCharArray());
                }
            }
        };
        SaslClient client = new ScramSaslClient.ScramSaslClientFactory()
                .createSaslClient(new String[] {SCRAM.saslName()}, null, "kafka", "localhost", Map.of(), alice);
        assertThat(handshake(session, SCRAM.saslName())).isEqualTo(Errors.NONE);
        var challenge =
                session.authenticate(client.evaluateChallenge(new byte[0])).join();
        return session.authenticate(client.evaluateChallenge(challenge.authBytes()))
                .join();
    }

    private SaslSession session(long reauthMs) throws NoSuchAlgorithmException {
        TokenVerifier tokens = (token, userClaim) -> {
            int dot = token.indexOf('.');
            return new TokenVerifier.Claims(
                    token.substring(0, dot), Long.parseLong(token.substring(dot + 1)), Map.of());
        };
        var authenticator = new Authenticator(
                new Authenticator.Settings(true, List.of(BEARER, Authenticator.PLAIN, SCRAM.saslName())),
                () -> Optional.of(image),
                Authorizer.DISABLED,
                Optional.of(tokens),
                Runnable::run,
                clock);
        SSLEngine tls = SSLContext.getDefault().createSSLEngine();
        tls.setUseClientMode(false);
        channel.pipeline().addLast(new SslHandler(tls));
        var security = new ClientSecurity(
                ClientListener.DEFAULT,
                authenticator,
                Authorizer.DISABLED,
                new ClientQuotas(Optional::empty, clock),
                () -> true,
                Optional::empty);
        return new SaslSession(security, channel, clock, reauthMs);
    }

    private static SaslAuthenticateResponseData logIn(SaslSession session, String token) {
        assertThat(handshake(session, BEARER)).isEqualTo(Errors.NONE);
        return session.authenticate(("n,,\1auth=Bearer " + token + "\1\1").getBytes(UTF_8))
                .join();
    }

    private static Errors handshake(SaslSession session, String mechanism) {
        short version = 1;
        var header = new RequestHeaderData()
                .setRequestApiKey(ApiKeys.SASL_HANDSHAKE.id)
                .setRequestApiVersion(version);
        KafkaRequest request = KafkaRequest.decode(RequestUtils.serialize(
                header,
                ApiKeys.SASL_HANDSHAKE.requestHeaderVersion(version),
                new SaslHandshakeRequestData().setMechanism(mechanism),
                version));
        return Errors.forCode(session.handshake(request).errorCode());
    }
}
