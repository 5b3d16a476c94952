package io.flotilla.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ReplicaCountPlannerTest {
    private static final Map<Integer, String> RACKS = Map.of(1, "a", 2, "a", 3, "b", 4, "b", 5, "c");

    @Test
    void newReplicasGoToOtherRacksEvenIfTheirBrokersAreFuller() {
        var planner = new ReplicaCountPlanner(RACKS, RACKS.keySet(), Collections.nCopies(9, List.of(3, 5)));

        assertThat(planner.resize(List.of(1), List.of(1), 1, 3)).containsExactly(1, 4, 5);
    }

    @Test
    void newReplicasSpreadEvenly() {
        List<List<Integer>> partitions = Collections.nCopies(6, List.of(1));
        var planner = new ReplicaCountPlanner(Map.of(), Set.of(1, 2, 3, 4), partitions);

        assertThat(partitions.stream()
                        .map(replicas -> planner.resize(replicas, replicas, 1, 2))
                        .collect(Collectors.groupingBy(target -> target.get(1), Collectors.counting())))
                .isEqualTo(Map.of(2, 2L, 3, 2L, 4, 2L));
    }

    @Test
    void aBrokerThatIsNotEligibleGetsNoReplica() {
        var planner = new ReplicaCountPlanner(RACKS, Set.of(1, 2), List.of());

        assertThat(planner.resize(List.of(1), List.of(1), 1, 3)).containsExactly(1, 2);
    }

    @Test
    void loweringKeepsTheRacksThenThePreferredLeaderThenTheLeader() {
        var planner = new ReplicaCountPlanner(RACKS, RACKS.keySet(), List.of());
        List<Integer> crowded = List.of(1, 2, 3);
        List<Integer> spread = List.of(1, 3, 5);

        assertThat(planner.resize(crowded, crowded, 2, 2)).containsExactly(1, 3);
        assertThat(planner.resize(spread, spread, 5, 2)).containsExactly(1, 5);
        assertThat(planner.resize(spread, spread, 5, 1)).containsExactly(1);
    }

    @Test
    void loweringFirstRemovesReplicasThatAreOutOfSyncAndThenThoseOnCordonedBrokers() {
        var planner = new ReplicaCountPlanner(RACKS, Set.of(1, 2, 5), List.of());

        assertThat(planner.resize(List.of(1, 3, 5), List.of(3), 3, 1)).containsExactly(3);
        assertThat(planner.resize(List.of(3, 1, 2), List.of(3, 1, 2), 3, 2)).containsExactly(1, 2);
    }
}
