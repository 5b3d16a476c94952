package io.flotilla.quorum.command.decision;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Broker 1 leads in epoch 5, broker 2 is in sync, and broker 3 is not. */
class PartitionChangeTest {
    private final PartitionChange change =
            new PartitionChange(state(1, 5, List.of(1, 2)), TopicSettings.of(Map.of()), broker -> true);

    @Test
    void theLeaderIsInTheIsr() {
        assertBroken(state(1, 5, List.of(2)), "the leader is not in the ISR");
    }

    @Test
    void onlyARiskyElectionChoosesAReplicaThatIsNotInSync() {
        PartitionState next = state(3, 6, List.of(3));

        assertBroken(next, "a clean election chose a replica that is not in sync");
        assertThatCode(() -> change.checkSafe(next, true)).doesNotThrowAnyException();
    }

    @Test
    void aNewLeaderHasAnEpochOfItsOwn() {
        assertBroken(state(2, 5, List.of(1, 2)), "two leaders share an epoch");
    }

    private static PartitionState state(int leader, int leaderEpoch, List<Integer> isr) {
        List<Replica> replicas = List.of(Replica.empty(1, 0), Replica.empty(2, 0), Replica.empty(3, 0));
        return new PartitionState(
                replicas, isr, List.of(), leader, leaderEpoch, 0, PartitionState.NO_LEADER, PartitionPlan.NONE);
    }

    private void assertBroken(PartitionState next, String message) {
        assertThatThrownBy(() -> change.checkSafe(next, false))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining(message);
    }
}
