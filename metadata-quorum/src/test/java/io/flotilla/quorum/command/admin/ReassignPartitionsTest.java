package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reassignment (KIP-455): new replicas are added, and the old ones are removed once the new ones are in sync. */
class ReassignPartitionsTest {
    private final TestCluster cluster = TestCluster.of(5);
    private final TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);

    @Test
    void newReplicasAreAddedAtOnceAndOldOnesRemovedWhenTheyAreInSync() {
        assertThat(Operations.reassigned(cluster, "orders", 1, 4, 5)).isEmpty();
        assertThat(state().replicaIds()).containsExactly(1, 2, 3, 4, 5);
        assertThat(state().plan().adding()).containsExactly(4, 5);
        assertThat(state().removing()).containsExactly(2, 3);
        assertThat(state().isr()).containsExactly(1, 2, 3);

        cluster.shrinkOrExpand(topic, 1, 2, 3, 4);
        assertThat(state().plan().reassigns()).isTrue();

        cluster.shrinkOrExpand(topic, 1, 2, 3, 4, 5);
        assertThat(state().replicaIds()).containsExactly(1, 4, 5);
        assertThat(state().isr()).containsExactly(1, 4, 5);
        assertThat(state().plan()).isEqualTo(PartitionPlan.NONE);
        assertThat(state().leader()).isEqualTo(1);
        assertThat(state().leaderEpoch()).as("the leader is unchanged").isZero();
    }

    @Test
    void eachReplicaKeepsItsAssignmentRevision() {
        long came = state().replica(1).map(Replica::assignmentRevision).orElseThrow();
        Operations.reassigned(cluster, "orders", 1, 2, 4);
        long moved = cluster.image().revision();
        cluster.shrinkOrExpand(topic, 1, 2, 3, 4);
        assertThat(state().replicas())
                .containsExactly(new Replica(1, came), new Replica(2, came), new Replica(4, moved));

        Operations.reassigned(cluster, "orders", 1, 2, 3);
        long back = cluster.image().revision();
        assertThat(state().replica(3)).contains(Replica.empty(3, back));
    }

    @Test
    void newEmptyReplicaIsNotElectedEvenUncleanly() {
        Map<String, String> unclean = Map.of("min.insync.replicas", "1", "unclean.leader.election.enable", "true");
        TopicId single = cluster.topic("single", unclean, 1);
        Operations.reassigned(cluster, "single", 4);

        cluster.restart(1, false);

        assertThat(cluster.partition(single).hasLeader()).isFalse();
        cluster.unfence(1);
        assertThat(cluster.partition(single).leader()).isEqualTo(1);
    }

    @Test
    void leaderOutsideTheTargetDrainsBeforeItIsRemoved() {
        Operations.reassigned(cluster, "orders", 4, 5);
        cluster.shrinkOrExpand(topic, 1, 2, 3, 4, 5);
        assertThat(state().replicaIds()).containsExactly(1, 2, 3, 4, 5);
        assertThat(state().leader()).isEqualTo(1);
        assertThat(state().plan().nextLeader()).isEqualTo(4);

        resign();
        assertThat(state().leader()).isEqualTo(4);
        assertThat(state().leaderEpoch()).isEqualTo(1);
        assertThat(state().replicaIds()).containsExactly(4, 5);
        assertThat(state().plan()).isEqualTo(PartitionPlan.NONE);
    }

    @Test
    void plannedLeaderIsDroppedWhenFencedAndPlannedAgainWhenInSync() {
        Operations.reassigned(cluster, "orders", 4, 5);
        cluster.shrinkOrExpand(topic, 1, 2, 3, 4, 5);

        cluster.fence(4);
        assertThat(state().plan().nextLeader())
                .as("not every new replica is in sync any more")
                .isEqualTo(PartitionState.NO_LEADER);
        assertThat(state().leader()).isEqualTo(1);
        cluster.unfence(4);
        cluster.shrinkOrExpand(topic, 1, 2, 3, 4, 5);
        assertThat(state().plan().nextLeader()).isEqualTo(4);
    }

    /** Broker 2 leads, and is about to hand over to broker 1. */
    @ParameterizedTest
    @CsvSource({"1, 2, 1", "3, 1, 1", "3, 2, -1", "3, , 3"})
    void plannedLeaderStaysOnlyIfItIsInTheTarget(int first, @Nullable Integer second, int nextLeader) {
        resign();
        Operations.run(cluster, Operations.elect(ElectionType.ELECTION_TYPE_PREFERRED, "orders"));

        Operations.run(
                cluster, Operations.reassign("orders", 0, second == null ? List.of(first) : List.of(first, second)));

        assertThat(state().plan().nextLeader()).isEqualTo(nextLeader);
    }

    @Test
    void cancellationRestoresTheOriginalReplicasInOrder() {
        Operations.reassigned(cluster, "orders", 4, 2, 5);
        cluster.shrinkOrExpand(topic, 1, 2, 3, 4);

        assertThat(Operations.reassigned(cluster, "orders")).isEmpty();

        assertThat(state().replicaIds()).containsExactly(1, 2, 3);
        assertThat(state().isr()).containsExactly(1, 2, 3);
        assertThat(state().plan()).isEqualTo(PartitionPlan.NONE);
        assertThat(Operations.reassigned(cluster, "orders")).isEqualTo("NO_REASSIGNMENT_IN_PROGRESS");
    }

    @Test
    void cancellationKeepsNewReplicasUntilTheOriginalOnesReachMinIsr() {
        Operations.reassigned(cluster, "orders", 4, 5);
        cluster.shrinkOrExpand(topic, 1, 4);

        assertThat(Operations.reassigned(cluster, "orders")).isEmpty();
        assertThat(state().isr()).as("acknowledged records stay on two brokers").containsExactly(1, 4);

        cluster.shrinkOrExpand(topic, 1, 2, 4);
        assertThat(state().replicaIds()).containsExactly(1, 2, 3);
        assertThat(state().isr()).containsExactly(1, 2);
    }

    @Test
    void cancellationDoesNotCompleteWhenTheIsrShrinks() {
        Operations.reassigned(cluster, "orders", 4, 5);
        cluster.shrinkOrExpand(topic, 1, 4);
        Operations.reassigned(cluster, "orders");

        cluster.fence(4);

        assertThat(state().isr()).containsExactly(1);
        assertThat(state().elr())
                .as("broker 4 holds the second copy of acknowledged records")
                .containsExactly(4);
        assertThat(state().replicaIds()).contains(4);
    }

    @Test
    void reassignmentToFewerReplicasDoesNotCompleteWhenTheIsrShrinks() {
        cluster.fence(2);
        Operations.reassigned(cluster, "orders", 1, 2);
        assertThat(state().isr()).containsExactly(1, 3);

        cluster.fence(3);

        assertThat(state().isr()).containsExactly(1);
        assertThat(state().elr()).containsExactly(3);
        assertThat(state().replicaIds()).containsExactly(1, 2, 3);
    }

    @Test
    void minIsrIsUnchangedUntilAReassignmentToFewerReplicasCompletes() {
        Operations.reassigned(cluster, "orders", 4);
        cluster.fence(2, 3);

        assertThat(state().replicationFactor()).isEqualTo(3);
        assertThat(state().isr()).containsExactly(1);
        assertThat(state().elr()).as("one copy is below the minimum of two").containsExactly(2, 3);
    }

    @Test
    void reassignmentToFewerReplicasKeepsTheElr() {
        cluster.shrinkOrExpand(topic, 1);
        assertThat(state().elr()).containsExactly(2, 3);

        Operations.reassigned(cluster, "orders", 4);

        assertThat(state().elr()).containsExactly(2, 3);
    }

    @Test
    void targetCanChangeDuringAReassignment() {
        Operations.reassigned(cluster, "orders", 1, 2, 4);
        assertThat(Operations.reassigned(cluster, "orders", 1, 2, 5)).isEmpty();
        assertThat(state().replicaIds()).containsExactly(1, 2, 3, 4, 5);
        assertThat(state().originalReplicas()).containsExactly(1, 2, 3);

        cluster.shrinkOrExpand(topic, 1, 2, 3, 5);
        assertThat(state().replicaIds()).containsExactly(1, 2, 5);
    }

    @Test
    void minIsrRisesOnlyWhenAReassignmentToMoreReplicasCompletes() {
        TopicId single = cluster.topic("single", Map.of("min.insync.replicas", "2"), 1);

        Operations.reassigned(cluster, "single", 1, 2);
        PartitionState moving = cluster.partition(single);
        assertThat(moving.replicationFactor()).isEqualTo(1);
        assertThat(moving.isr()).containsExactly(1);

        cluster.shrinkOrExpand(single, 1, 2);
        assertThat(cluster.partition(single).replicationFactor()).isEqualTo(2);
    }

    @Test
    void removingOrReorderingInSyncReplicasCompletesAtOnce() {
        Operations.reassigned(cluster, "orders", 2, 1);

        assertThat(state().replicaIds()).containsExactly(2, 1);
        assertThat(state().isr()).containsExactly(2, 1);
        assertThat(state().plan()).isEqualTo(PartitionPlan.NONE);
        assertThat(state().leader()).as("the order is only a preference").isEqualTo(1);
    }

    @Test
    void aDeadReplicaIsReplaced() {
        cluster.fence(3);
        Operations.reassigned(cluster, "orders", 1, 2, 4);
        cluster.shrinkOrExpand(topic, 1, 2, 4);

        assertThat(state().replicaIds()).containsExactly(1, 2, 4);
    }

    @Test
    void reassignmentContinuesAfterALeaderFailover() {
        Operations.reassigned(cluster, "orders", 1, 4, 5);
        cluster.shrinkOrExpand(topic, 1, 2, 3, 4);

        cluster.fence(1);
        assertThat(state().leader()).as("the original replicas are preferred").isEqualTo(2);
        assertThat(state().plan().reassigns()).isTrue();

        cluster.shrinkOrExpand(topic, 2, 3, 4, 5);
        assertThat(state().plan().nextLeader()).isEqualTo(4);
        resign();
        assertThat(state().replicaIds()).containsExactly(1, 4, 5);
        assertThat(state().isr()).containsExactly(4, 5);
    }

    @Test
    void invalidTargetsAreRejected() {
        assertThat(Operations.reassigned(cluster, "orders", 1, 1)).isEqualTo("INVALID_REPLICA_ASSIGNMENT");
        assertThat(Operations.reassigned(cluster, "orders", 1, 9)).isEqualTo("INVALID_REPLICA_ASSIGNMENT");
        assertThat(Operations.reassigned(cluster, "nowhere", 1, 2)).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
        assertThat(state().plan()).isEqualTo(PartitionPlan.NONE);
    }

    @Test
    void cordonedBrokerKeepsItsReplicasButGetsNoNewOnes() {
        Operations.run(cluster, Operations.brokerConfig(4, "cordoned.log.dirs", "*"));
        Operations.run(cluster, Operations.brokerConfig(3, "cordoned.log.dirs", "*"));

        assertThat(Operations.reassigned(cluster, "orders", 1, 2, 4)).isEqualTo("INVALID_REPLICA_ASSIGNMENT");
        assertThat(Operations.reassigned(cluster, "orders", 1, 3, 5)).isEmpty();
    }

    private PartitionState state() {
        return cluster.partition(topic);
    }

    private void resign() {
        List<Integer> isr = state().isr();
        cluster.accepted(cluster.alter(
                state().leader(),
                cluster.proposal(topic, isr.toArray(Integer[]::new)).setResign(true)));
    }
}
