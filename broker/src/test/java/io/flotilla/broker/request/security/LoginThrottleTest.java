package io.flotilla.broker.request.security;

import static io.flotilla.broker.request.security.TestNode.HOST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.model.error.FlotillaException;
import io.flotilla.testsupport.ManualClock;
import org.junit.jupiter.api.Test;

class LoginThrottleTest {
    private final ManualClock clock = new ManualClock(0, 0);
    private final LoginThrottle throttle = new LoginThrottle(clock);
    private int checks;

    @Test
    void manyNamesCostOneBurstOfChecksAndThenFivePerSecond() {
        failWithManyNames();
        assertThat(checks).isEqualTo(LoginThrottle.ADDRESS_BURST);

        clock.passMs(1_000);
        failWithManyNames();
        assertThat(checks).isEqualTo(LoginThrottle.ADDRESS_BURST + 5);
    }

    @Test
    void throttledAddressAdmitsTheUsersThatHaveLoggedInFromIt() {
        throttle.run(HOST, "alice", () -> true);
        throttle.run("192.0.2.2", "bob", () -> true);
        failWithManyNames();

        assertThat(throttle.run(HOST, "alice", () -> true)).isTrue();
        assertThatThrownBy(() -> throttle.run(HOST, "bob", () -> true)).hasMessageContaining("too many failed logins");
    }

    @Test
    void exemptUserKeepsItsOwnLimitAndFailsLikeAnyOther() {
        throttle.run(HOST, "alice", () -> true);
        failWithManyNames();

        for (int i = 0; i < 200; i++) {
            assertThat(failAs("alice")).hasMessage(failAs("unknown").getMessage());
        }
        assertThat(checks).isEqualTo(LoginThrottle.ADDRESS_BURST + LoginThrottle.USER_BURST);
    }

    private void failWithManyNames() {
        for (int i = 0; i < 200; i++) {
            assertThat(failAs("user-" + i)).isInstanceOf(FlotillaException.class);
        }
    }

    private Throwable failAs(String user) {
        return catchThrowable(() -> throttle.run(HOST, user, this::reject));
    }

    private boolean reject() {
        checks++;
        throw Authenticator.wrongPassword();
    }
}
