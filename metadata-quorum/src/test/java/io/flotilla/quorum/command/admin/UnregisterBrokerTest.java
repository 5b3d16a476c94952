package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.BrokerMark;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UnregisterBrokerTest {
    private final TestCluster cluster = TestCluster.of(4);
    private final TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);

    @Test
    void theBrokerAndItsConfigsAreRemoved() {
        Operations.run(cluster, Operations.brokerConfig(4, "cordoned.log.dirs", "*"));

        Operations.run(cluster, Operations.unregister(4));

        assertThat(cluster.image().brokers().byId()).containsOnlyKeys(1, 2, 3);
        assertThat(cluster.image().brokerConfigs().of(4)).isEmpty();
        cluster.refused(ErrorCode.BROKER_ID_NOT_REGISTERED, Operations.command(Operations.unregister(4)));
    }

    @Test
    void itsRemainingReplicasStayAssignedButCountAsLost() {
        Operations.run(cluster, Operations.unregister(1));

        PartitionState state = cluster.partition(topic);
        assertThat(state.replicaIds()).containsExactly(1, 2, 3);
        assertThat(state.isr()).containsExactly(2, 3);
        assertThat(state.leader()).isEqualTo(2);
        assertThat(state.replica(1).orElseThrow().lost()).isTrue();
    }

    @Test
    void aReassignmentCanReplaceOrKeepThem() {
        Operations.run(cluster, Operations.unregister(1));

        assertThat(Operations.reassigned(cluster, "orders", 4, 2, 3)).isEmpty();
        assertThat(Operations.reassigned(cluster, "orders"))
                .as("the cancellation")
                .isEmpty();
    }

    @Test
    void theLastCompleteReplicaIsRefusedEvenIfItsBrokerIsDown() {
        cluster.topic("single", Map.of(), 4);
        cluster.refused(ErrorCode.POLICY_VIOLATION, Operations.command(Operations.unregister(4)));
        cluster.fence(4);

        assertThat(cluster.run(Operations.command(Operations.unregister(4)))
                        .getError()
                        .getMessage())
                .contains("last complete replica of single-0");
    }

    @Test
    void theLastReplicaInSyncIsRefusedAlthoughAnotherIsEligible() {
        cluster.fence(3);
        cluster.fence(2);
        assertThat(cluster.partition(topic).elr()).containsExactly(2);

        cluster.refused(ErrorCode.POLICY_VIOLATION, Operations.command(Operations.unregister(1)));
    }

    @Test
    void allButTheLastEligibleReplicaOfALeaderlessPartitionMayGo() {
        cluster.fence(1, 2, 3);

        Operations.run(cluster, Operations.unregister(1));
        Operations.run(cluster, Operations.unregister(2));

        cluster.refused(ErrorCode.POLICY_VIOLATION, Operations.command(Operations.unregister(3)));
    }

    @Test
    void withoutAnEligibleReplicaTheLastKnownLeaderIsRefused() {
        cluster.topic("metrics", Map.of("durability", "replicated"), 4, 1);
        cluster.restart(1, false);
        cluster.restart(4, false);

        cluster.refused(ErrorCode.POLICY_VIOLATION, Operations.command(Operations.unregister(4)));
        Operations.run(cluster, Operations.unregister(1));
    }

    @Test
    void theMarksOfTheBrokerAreRemoved() {
        Operations.run(cluster, Operations.brokerConfig(-1, "auto.balance.enable", "true"));
        cluster.accepted(TestCluster.register(cluster.newIncarnation(5, true).setHeapBytes(1 << 30)));
        Operations.run(cluster, Operations.rebalance(5));
        var marks = List.of(BrokerMark.JOINED, BrokerMark.HEAP, BrokerMark.DRAINING);
        assertThat(marks).allMatch(mark -> mark.of(cluster.image(), 5).isPresent());

        Operations.run(cluster, Operations.unregister(5));

        assertThat(marks).allMatch(mark -> mark.of(cluster.image(), 5).isEmpty());
    }

    @Test
    void aRequestWithoutAnIdDoesNotMeanBrokerZero() {
        var request = Operations.unregister(0);
        request.getUnregisterBrokerBuilder().clearBrokerId();

        cluster.refused(ErrorCode.INVALID_REQUEST, Operations.command(request));
    }

    @Test
    void itsProcessGetsNoMoreProducerIds() {
        Command.Builder allocation = Command.newBuilder();
        allocation.getAllocateProducerIdsBuilder().setBrokerId(4).setBrokerEpoch(cluster.epoch(4));

        Operations.run(cluster, Operations.unregister(4));

        cluster.refused(ErrorCode.STALE_BROKER_EPOCH, allocation);
    }

    @Test
    void theBrokerCanRegisterAgainWithItsOldDisks() {
        long epoch = cluster.epoch(4);
        Operations.run(cluster, Operations.unregister(4));

        cluster.accepted(TestCluster.register(cluster.newIncarnation(4, true).setPreviousBrokerEpoch(epoch)));

        assertThat(cluster.epoch(4)).isGreaterThan(epoch);
        assertThat(BrokerMark.UNREGISTERED.all(cluster.image())).isEmpty();
    }

    @Test
    void anOldBrokerBlocksTheUpgradeOnlyUntilItIsFencedCordonedAndEmpty() {
        TestCluster old = TestCluster.atLevel(7, 2);
        old.accepted(TestCluster.register(old.newIncarnation(3, true).setFeatureLevelMax(7)));
        old.refused(ErrorCode.UNSUPPORTED_VERSION, Operations.command(Operations.unregister(3)));
        Operations.run(old, Operations.upgrade(old).setSkipRetiredBrokers(true));
        assertThat(old.image().featureLevel()).as("not cordoned").isEqualTo(7);

        Operations.run(old, Operations.brokerConfig(3, "cordoned.log.dirs", "*"));
        Operations.run(old, Operations.upgrade(old));
        assertThat(old.image().featureLevel()).as("a command of an older log").isEqualTo(7);

        Operations.run(old, Operations.upgrade(old).setSkipRetiredBrokers(true));
        assertThat(old.image().featureLevel()).isEqualTo(FeatureRange.CURRENT.max());
        Command.Builder unfence = Command.newBuilder();
        unfence.getUnfenceBrokerBuilder().setBrokerId(3).setBrokerEpoch(old.epoch(3));
        old.refused(ErrorCode.UNSUPPORTED_VERSION, unfence);
    }
}
