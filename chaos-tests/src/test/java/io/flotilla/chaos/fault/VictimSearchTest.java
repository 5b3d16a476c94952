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
    private final AtomicInteger asked = new AtomicInteger();

    @Test
    void searchFailsIfNoNodeEverHasTheRole() {
        VictimSearch search = new VictimSearch(
                () -> {
                    asked.incrementAndGet();
                    return new Victim(-1, "leader of t-0");
                },
                () -> {});
        assertThatThrownBy(search::find)
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("found no node to kill after 10 attempts; last result: node -1, leader of t-0");
        assertThat(asked).hasValue(10);
    }

    @Test
    void searchFailsIfEveryRequestFails() {
        VictimSearch search = new VictimSearch(
                () -> {
                    asked.incrementAndGet();
                    throw FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "wait")
                            .exception();
                },
                () -> {});
        assertThatThrownBy(search::find)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("wait");
        assertThat(asked).hasValue(10);
    }

    @Test
    void searchFindsALeaderElectedBetweenAttempts() throws InterruptedException {
        Queue<Victim> answers = new ArrayDeque<>(List.of(new Victim(-1, "none yet"), new Victim(2, "leader")));
        assertThat(new VictimSearch(answers::remove, () -> {}).find().node()).isEqualTo(2);
    }
}
