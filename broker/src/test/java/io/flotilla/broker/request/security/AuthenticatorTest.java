package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.HOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.security.ScramMechanism;
import io.flotilla.model.security.ScramUser;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Passwords are checked against the current metadata, and failures are limited per user and address. */
class AuthenticatorTest {
    private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;
    private static final ScramUser USER = new ScramUser("alice", MECHANISM);

    private final TestNode node = new TestNode();
    private Authenticator authenticator = create(MECHANISM, Runnable::run);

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
    void unknownUserGetsADecoyWithTheMechanismAndIterationsOfARealUser() {
        ScramMechanism slow = ScramMechanism.SCRAM_SHA_512;
        node.apply(new ScramCredentialSet(USER, Optional.empty()));
        node.apply(new ScramCredentialSet(
                new ScramUser("bob", slow), Optional.of(slow.credential(new byte[24], new byte[64], 16_384))));

        assertThat(new ScramDecoys(node.metadata().orElseThrow()).mechanisms("unknown"))
                .containsExactly(slow);
        assertThat(authenticator.credentialOrDecoy("unknown", slow).iterations())
                .isEqualTo(16_384);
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
    void aUserThatFailsTooOftenWaitsASecondAtThatAddress() {
        for (int attempt = 0; attempt < LoginThrottle.USER_BURST; attempt++) {
            assertThatThrownBy(() -> logIn("alice:wrong", HOST)).hasMessageContaining("authentication failed");
        }

        assertThatThrownBy(() -> logIn("alice:open:sesame", HOST)).hasMessageContaining("too many failed logins");
        assertThat(logIn("alice:open:sesame", "192.0.2.2").isValid()).isTrue();
        node.clock.passMs(1_000);
        assertThat(logIn("alice:open:sesame", HOST).isValid()).isTrue();
    }

    @Test
    void passwordIsCheckedAgainstTheCredentialOfTheEnabledMechanism() {
        setPassword(ScramMechanism.SCRAM_SHA_512, "new");
        authenticator = create(ScramMechanism.SCRAM_SHA_512, Runnable::run);

        assertThat(logIn("alice:new", HOST).isValid()).isTrue();
        assertThatThrownBy(() -> logIn("alice:open:sesame", HOST)).hasMessageContaining("the password is wrong");
    }

    @Test
    void pendingLoginsAreLimitedPerAddress() {
        List<Runnable> queue = new ArrayList<>();
        authenticator = create(MECHANISM, queue::add);
        for (int attempt = 0; attempt < Authenticator.PENDING_PER_ADDRESS_MAX; attempt++) {
            assertThat(authenticator.attempt(HOST, () -> true)).isNotDone();
        }

        assertThat(authenticator.attempt(HOST, () -> true)).isCompletedExceptionally();
        assertThat(authenticator.attempt("192.0.2.2", () -> true)).isNotDone();
        queue.get(0).run();
        assertThat(authenticator.attempt(HOST, () -> true)).isNotDone();
    }

    @Test
    void plaintextConnectionIsNotExemptFromLoginWhenTlsIsRequired() {
        assertThat(authenticator.needsNoLogin(null)).isFalse();
    }

    @Test
    void scramProofsShareTheLimitOfPasswords() {
        var credential = authenticator.credentialOrDecoy("alice", MECHANISM);
        for (int attempt = 0; attempt < LoginThrottle.USER_BURST; attempt++) {
            assertThatThrownBy(() -> authenticator.ofProof("alice", MECHANISM, credential, false, HOST))
                    .hasMessageContaining("the password is wrong");
        }

        assertThatThrownBy(() -> authenticator.ofProof("alice", MECHANISM, credential, true, HOST))
                .hasMessageContaining("too many failed logins");
        assertThatThrownBy(() -> logIn("alice:open:sesame", HOST)).hasMessageContaining("too many failed logins");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Basic Ym9iOndyb25n", "Bearer expired", "malformed"})
    void aClientThatKeepsFailingDoesNotThrottleAnotherUserAtItsAddress(String header) {
        for (int attempt = 0; attempt < 500; attempt++) {
            assertThat(authenticator.ofHeader(header, HOST)).isCompletedExceptionally();
        }

        assertThat(logIn("alice:open:sesame", HOST).isValid()).isTrue();
    }

    private Authenticator create(ScramMechanism enabled, Executor workers) {
        var settings = new Authenticator.Settings(true, List.of(enabled.saslName()));
        return new Authenticator(
                settings, node::metadata, node.authorizer(false), Optional.empty(), workers, node.clock);
    }

    private void setPassword(String password) {
        setPassword(MECHANISM, password);
    }

    private void setPassword(ScramMechanism mechanism, String password) {
        byte[] salt = {1, 2, 3};
        byte[] salted = mechanism.saltedPassword(password, salt, 4_096);
        node.apply(new ScramCredentialSet(
                new ScramUser("alice", mechanism), Optional.of(mechanism.credential(salt, salted, 4_096))));
    }

    private Identity logIn(String pair, String host) {
        return authenticator
                .ofHeader("Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8)), host)
                .join();
    }
}
