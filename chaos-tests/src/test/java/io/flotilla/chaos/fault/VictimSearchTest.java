package io.flotilla.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.chaos.fault.Target.Victim;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The search for a fault's target gives up after a bounded number of attempts. */
class VictimSearchTest {
    private final AtomicInteger attempts = new AtomicInteger();

    @Test
    void searchFailsIfNoNodeEverHasTheRole() {
        VictimSearch search = new VictimSearch(
                () -> {
                    attempts.incrementAndGet();
                    return new Victim(-1, "leader of t-0");
                },
                () -> {});
        assertThatThrownBy(search::find)
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("found no node to kill after 10 attempts; last result: node -1, leader of t-0");
        assertThat(attempts).hasValue(10);
    }

    @Test
    void searchFailsIfEveryRequestFails() {
        VictimSearch search = new VictimSearch(
                () -> {
                    attempts.incrementAndGet();
                    throw FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "wait")
                            .exception();
                },
                () -> {});
        assertThatThrownBy(search::find)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("wait");
        assertThat(attempts).hasValue(10);
    }

    @Test
    void searchFindsALeaderElectedBetweenAttempts() throws InterruptedException {
        Queue<Victim> results = new ArrayDeque<>(List.of(new Victim(-1, "none yet"), new Victim(2, "leader")));
        assertThat(new VictimSearch(results::remove, () -> {}).find().node()).isEqualTo(2);
    }
}
