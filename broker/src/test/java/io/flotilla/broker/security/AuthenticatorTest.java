package io.flotilla.broker.security;

import static io.flotilla.broker.security.TestNode.HOST;
import static io.flotilla.broker.security.TestNode.SECOND_NANOS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Passwords are checked against the current metadata, and failures are limited per address. */
class AuthenticatorTest {
    private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;
    private static final ScramUser USER = new ScramUser("alice", MECHANISM);

    private final TestNode node = new TestNode();
    private final Authenticator authenticator = new Authenticator(
            new Authenticator.Settings(true, List.of(MECHANISM.saslName())),
            node::metadata,
            node.authorizer(false),
            Optional.empty(),
            Runnable::run,
            node);

    AuthenticatorTest() {
        setPassword("open:sesame");
    }

    @Test
    void theRightPasswordEstablishesThePrincipal() {
        assertThat(logIn("alice:open:sesame", HOST).principal()).isEqualTo("User:alice");
    }

    @ParameterizedTest
    @ValueSource(strings = {"alice:wrong", "alice:", "bob:open:sesame", ":"})
    void aWrongPasswordAndAnUnknownUserFailAlike(String pair) {
        assertThatThrownBy(() -> logIn(pair, HOST))
                .hasRootCauseMessage(Authenticator.wrongPassword().getMessage());
    }

    @Test
    void aNewPasswordRevokesOpenSessions() {
        Identity session = logIn("alice:open:sesame", HOST);
        assertThat(session.isValid()).isTrue();
        setPassword("another");
        assertThat(session.isValid()).isFalse();
    }

    @Test
    void deletingTheUserRevokesOpenSessions() {
        Identity session = logIn("alice:open:sesame", HOST);
        node.apply(new ScramCredentialSet(USER, Optional.empty()));
        assertThat(session.isValid()).isFalse();
    }

    @Test
    void anAddressThatFailsTooOftenWaitsASecond() {
        for (int attempt = 0; attempt < Authenticator.FAILURES_BURST; attempt++) {
            assertThatThrownBy(() -> logIn("no colon", HOST)).hasMessageContaining("authentication failed");
        }

        assertThatThrownBy(() -> logIn("alice:open:sesame", HOST)).hasMessageContaining("too many failed logins");
        assertThat(logIn("alice:open:sesame", "192.0.2.2").isValid()).isTrue();
        node.nowNanos += SECOND_NANOS;
        assertThat(logIn("alice:open:sesame", HOST).isValid()).isTrue();
    }

    private void setPassword(String password) {
        byte[] salt = {1, 2, 3};
        byte[] salted = MECHANISM.saltedPassword(password, salt, 4_096);
        node.apply(new ScramCredentialSet(USER, Optional.of(MECHANISM.credential(salt, salted, 4_096))));
    }

    private Identity logIn(String pair, String host) {
        return authenticator
                .ofHeader("Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8)), host)
                .join();
    }
}
