package io.flotilla.quorum.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@link DiskStall} and {@link DiskFailover} on a leader with an idle log. */
class DiskFailoverTest {
    private static final long MS = 1_000_000;
    private static final long HUNG = Integer.MAX_VALUE;
    private static final long NEVER = -1;

    private final DiskStall disk = new DiskStall(0);
    private final DiskFailover failover = new DiskFailover();
    private final List<Long> appendedAtMs = new ArrayList<>();
    private long nowMs;
    private long probedAtMs = -HUNG;
    private boolean ready = true;

    @Test
    void aHungLeaderResignsWithinThreeSeconds() {
        assertThat(resignsAfterMs(10_000, 5, 5, 5)).isEqualTo(NEVER);
        assertThat(appendedAtMs).isEmpty();

        assertThat(resignsAfterMs(10_000, HUNG, 5, 5)).isBetween(2_000L, 3_000L);
    }

    @Test
    void aLeaderThatHangsBeforeItIsReadyResigns() {
        ready = false;

        assertThat(resignsAfterMs(10_000, HUNG, 5, 5)).isBetween(2_000L, 3_000L);
    }

    @Test
    void whenAllDisksAreSlowTheLeaderDoesNotResignAndRaisesItsStallTimeout() {
        assertThat(resignsAfterMs(300_000, 6_000, 3_000, 4_000)).isEqualTo(NEVER);
        assertThat(disk.limitNanos()).isGreaterThan(6_000 * MS);
    }

    @Test
    void aHungLeaderResignsEvenIfItsFollowersDisksAreSlow() {
        assertThat(resignsAfterMs(60_000, HUNG, 3_000, 3_000)).isPositive();
    }

    @Test
    void withoutAHealthyMajorityAHungLeaderAppendsOneNoOpAndDoesNotResign() {
        assertThat(resignsAfterMs(60_000, HUNG, 5, HUNG)).isEqualTo(NEVER);
        assertThat(appendedAtMs).hasSize(1);
    }

    @Test
    void aHungLeaderDoesNotResignInAQuorumOfOneOrTwoVoters() {
        assertThat(resignsAfterMs(60_000, HUNG)).isEqualTo(NEVER);
        assertThat(resignsAfterMs(60_000, HUNG, 5)).isEqualTo(NEVER);
        assertThat(disk.isStalled()).isTrue();
    }

    @Test
    void aProcessPauseIsNotAStall() {
        disk.tick(false, 0);
        disk.tick(true, 30_000 * MS);

        assertThat(disk.isStalled()).isFalse();
    }

    @Test
    void leaderDoesNotResignWhenAllDisksHangButDoesWhenOnlyItsOwnHangsLater() {
        assertThat(resignsAfterMs(20_000, HUNG, HUNG, HUNG)).isEqualTo(NEVER);
        assertThat(resignsAfterMs(500, HUNG, 5, 5))
                .as("the followers recover first")
                .isEqualTo(NEVER);
        assertThat(resignsAfterMs(1_000, 5, 5, 5)).isEqualTo(NEVER);

        assertThat(resignsAfterMs(10_000, HUNG, 5, 5)).isBetween(2_000L, 3_000L);
    }

    private long resignsAfterMs(long runMs, long ownLatencyMs, long... followerLatenciesMs) {
        for (long passed = 250; passed <= runMs; passed += 250) {
            nowMs += 250;
            if (disk.tick(nowMs < probedAtMs + ownLatencyMs, nowMs * MS)) {
                probedAtMs = nowMs;
            }
            List<Long> matches = Arrays.stream(followerLatenciesMs)
                    .mapToObj(latency -> appendedAtMs.stream()
                            .filter(at -> at + latency <= nowMs)
                            .count())
                    .toList();
            DiskFailover.Action action =
                    failover.tick(disk, new DiskFailover.Leader(1, ready, appendedAtMs.size(), matches), nowMs * MS);
            if (action == DiskFailover.Action.RESIGN) {
                return passed;
            } else if (action == DiskFailover.Action.APPEND_NO_OP) {
                appendedAtMs.add(nowMs);
            }
        }
        return NEVER;
    }
}
