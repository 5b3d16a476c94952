package io.flotilla.quorum.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.liveness.ElectionBackoff.State;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionBackoffTest {
    private static final long SECOND = 1_000_000_000;

    private final ElectionBackoff backoff = new ElectionBackoff(SECOND, 0);
    private long term;
    private long nowNanos;

    @Test
    void shortTermsDoubleTheTimeoutAndAStableLeaderRestoresIt() {
        List<Integer> factors = new ArrayList<>();
        while (term < 7) {
            term++;
            factors.add(spend(2, State.HAS_LEADER));
        }

        assertThat(factors).containsExactly(1, 1, 2, 4, 8, 16, 16);
        assertThat(spend(10, State.HAS_LEADER)).isEqualTo(8);
        assertThat(spend(30, State.HAS_LEADER)).isEqualTo(1);
    }

    @Test
    void failoversWithASplitVoteDoNotBackOff() {
        for (int i = 0; i < 10; i++) {
            term++;
            assertThat(spend(1, State.CANDIDATE)).isEqualTo(1);
            term++;
            assertThat(spend(4, State.HAS_LEADER)).isEqualTo(1);
        }
    }

    @Test
    void waitingForStoppedVotersDoesNotBackOff() {
        assertThat(spend(600, State.NO_LEADER)).isEqualTo(1);
    }

    @Test
    void unansweredPreVotesRaiseTheTimeoutAtMostFourfold() {
        assertThat(spend(600, State.CANDIDATE)).isEqualTo(4);
    }

    private int spend(int seconds, State state) {
        int factor = 0;
        for (int i = 0; i < seconds; i++) {
            nowNanos += SECOND;
            factor = backoff.tick(term, state, nowNanos);
        }
        return factor;
    }
}
