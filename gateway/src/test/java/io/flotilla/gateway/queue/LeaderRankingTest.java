package io.flotilla.gateway.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderRankingTest {
    private static final int LOCAL = 2;

    private final LeaderRanking ranking = new LeaderRanking();

    @Test
    void localLeaderIsAskedFirstUntilItIsOneSecondAheadOfAnother() {
        returnsAll(1, 5_100);
        returnsAll(3, 5_000);

        returnsAll(LOCAL, 5_999);
        assertThat(orderAt(0)).containsExactly(LOCAL, 3, 1);

        returnsAll(LOCAL, 6_001);
        assertThat(orderAt(0)).containsExactly(3, LOCAL, 1);
    }

    @Test
    void leadersWithoutABacklogKeepTheirTurns() {
        List.of(1, LOCAL, 3).forEach(broker -> ranking.onResponse(broker, broker == LOCAL, false, 9 - broker, 0));

        assertThat(orderAt(0)).containsExactly(1, LOCAL, 3);
    }

    @Test
    void aBacklogDelaysTheOtherLeadersByAtMostOneSecond() {
        ranking.onResponse(1, false, false, 0, 0);
        ranking.onResponse(3, false, false, 0, 0);
        ranking.onResponse(LOCAL, true, true, 5_000, 900_000_000);

        assertThat(orderAt(1_000_000_000)).containsExactly(LOCAL, 1, 3);
        assertThat(orderAt(1_000_000_001)).containsExactly(1, 3, LOCAL);
    }

    private void returnsAll(int broker, long sinceMs) {
        ranking.onResponse(broker, broker == LOCAL, true, sinceMs, 0);
    }

    private List<Integer> orderAt(long nowNanos) {
        List<Integer> leaders = new ArrayList<>(List.of(1, LOCAL, 3));
        ranking.sort(leaders, Integer::intValue, nowNanos);
        return leaders;
    }
}
