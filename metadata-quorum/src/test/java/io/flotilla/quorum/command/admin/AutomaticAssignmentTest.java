package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.PartitionState;
import io.flotilla.proto.v1.Error;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AutomaticAssignmentTest {
    private TestCluster cluster = TestCluster.of(3);

    @Test
    void aFencedBrokerGetsReplicasOutsideTheIsrIfTheOthersAreTooFew() {
        cluster.fence(3);

        create(0);

        assertThat(partitions()).hasSize(6).allSatisfy(state -> {
            assertThat(state.replicaIds()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(state.isr()).containsExactlyInAnyOrder(1, 2);
            assertThat(state.elr()).isEmpty();
            assertThat(state.leader()).isIn(1, 2);
        });
        assertThat(partitions())
                .extracting(state -> state.replicaIds().get(0))
                .containsExactlyInAnyOrder(1, 1, 2, 2, 3, 3);
    }

    @Test
    void partitionsCreatedBelowMinIsrSurviveTheLossOfTheirFirstLeader() {
        cluster.fence(2, 3);
        create(3);
        Operations.run(cluster, Operations.partitions("orders", 7));

        cluster.fence(1);
        cluster.unfence(2);

        assertThat(partitions()).hasSize(7).allSatisfy(state -> {
            assertThat(state.leader()).isEqualTo(2);
            assertThat(state.elr()).containsExactlyInAnyOrder(1, 3);
        });
    }

    @Test
    void fencedReplicasAreNotEligibleIfTheTopicCanCommitWithoutThem() {
        cluster.fence(2, 3);

        cluster.accepted(TestCluster.create(cluster.newTopic("orders")
                .setPartitions(1)
                .setReplicationFactor(3)
                .putConfigs("min.insync.replicas", "1")));
        Operations.run(cluster, Operations.partitions("orders", 2));

        assertThat(partitions()).hasSize(2).allMatch(state -> state.elr().isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"13, 0", "14, 2"})
    void theInitialElrNeedsFeatureLevelFourteen(int level, int eligible) {
        cluster = TestCluster.atLevel(level, 3);
        cluster.fence(2, 3);

        create(3);

        assertThat(partitions()).hasSize(6).allMatch(state -> state.elr().size() == eligible);
    }

    @Test
    void aFencedBrokerGetsNoReplicaIfTheOthersSuffice() {
        cluster.fence(3);

        create(2);

        assertThat(partitions())
                .allSatisfy(state -> assertThat(state.replicaIds()).containsOnly(1, 2));
    }

    @Test
    void everyPartitionUsesAllBrokersInServiceBeforeAFencedOne() {
        cluster = TestCluster.of(5);
        cluster.fence(1, 3, 5);

        create(3);

        assertThat(partitions()).allSatisfy(state -> assertThat(state.isr()).containsExactlyInAnyOrder(2, 4));
    }

    @Test
    void partitionsCanBeAddedWhileABrokerShutsDown() {
        create(3);
        cluster.beginShutdown(3);

        Operations.run(cluster, Operations.partitions("orders", 7));

        assertThat(partitions().get(6).replicaIds()).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(partitions().get(6).isr()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aCordonedBrokerLowersTheDefaultReplicationFactorButNotAnExplicitOne() {
        Operations.run(cluster, Operations.brokerConfig(3, "cordoned.log.dirs", "*"));

        assertThat(create(3).getMessage()).contains("replication factor 3", "2 of 3 registered", "uncordon");
        create(0);

        assertThat(partitions())
                .allSatisfy(state -> assertThat(state.replicaIds()).containsOnly(1, 2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicCreatedDuringACordonGainsItsReplicaWhenTheCordonEnds(boolean brokerIsDown) {
        cordon(3);
        create(0);
        if (brokerIsDown) {
            cluster.fence(3);
        }

        uncordon(3);

        assertThat(partitions())
                .allSatisfy(state -> assertThat(state.plan().target()).containsExactlyInAnyOrder(1, 2, 3));
        assertThat(configs()).doesNotContainKey("add.replicas.on.uncordon");
    }

    @Test
    void uncordoningDoesNotRaiseAnExplicitReplicationFactor() {
        cordon(3);
        create(2);

        uncordon(3);

        assertThat(partitions())
                .allSatisfy(state -> assertThat(state.replicaIds()).containsOnly(1, 2));
    }

    @Test
    void topicKeepsAddReplicasOnUncordonWhileAnotherBrokerIsCordoned() {
        cordon(2);
        cordon(3);
        create(0);

        uncordon(2);

        assertThat(partitions())
                .allSatisfy(state -> assertThat(state.plan().target()).containsExactly(1, 2));
        assertThat(configs()).containsEntry("add.replicas.on.uncordon", "true");
    }

    @Test
    void uncordoningRespectsThePartitionLimit() {
        cordon(3);
        create(0);
        Operations.run(cluster, Operations.brokerConfig(-1, "max.broker.partitions", "4"));

        uncordon(3);

        assertThat(partitions()).filteredOn(state -> state.plan().reassigns()).hasSize(4);
        assertThat(configs()).containsEntry("add.replicas.on.uncordon", "true");
    }

    @Test
    void uncordoningLeavesARunningReassignmentAloneAndKeepsTheConfigForLater() {
        cordon(3);
        create(0);
        cluster.fence(2);
        Operations.reassigned(cluster, "orders", 2);

        uncordon(3);

        assertThat(partitions().get(0).plan().target()).containsExactly(2);
        assertThat(configs()).containsEntry("add.replicas.on.uncordon", "true");
    }

    private void cordon(int broker) {
        Operations.run(cluster, Operations.brokerConfig(broker, "cordoned.log.dirs", "*"));
    }

    private void uncordon(int broker) {
        Operations.run(cluster, Operations.deleting(Operations.brokerConfig(broker, "cordoned.log.dirs", "*")));
    }

    private Map<String, String> configs() {
        return cluster.image().topics().named("orders").orElseThrow().configs();
    }

    @Test
    void topicCreationFailsIfAllBrokersAreFenced() {
        cluster.fence(1, 2, 3);

        assertThat(create(0).getReason()).isEqualTo("INVALID_REPLICATION_FACTOR");
    }

    @Test
    void featureLevelSevenRejectsTheDefaultReplicationFactorIfABrokerIsFencedOrCordoned() {
        cluster = TestCluster.atLevel(7, 3);
        cluster.fence(3);

        assertThat(create(0).getReason()).isEqualTo("INVALID_REPLICATION_FACTOR");
        assertThat(create(0).getMessage()).contains("replication factor 3", "2 of 3 registered", "feature level 8");

        cluster.unfence(3);
        Operations.run(cluster, Operations.brokerConfig(3, "cordoned.log.dirs", "*"));

        assertThat(create(0).getReason()).isEqualTo("INVALID_REPLICATION_FACTOR");
        assertThat(cluster.image().topics().count()).isZero();
    }

    private Error create(int replicationFactor) {
        return cluster.accepted(TestCluster.create(
                        cluster.newTopic("orders").setPartitions(6).setReplicationFactor(replicationFactor)))
                .getCreateTopics()
                .getResponse()
                .getResults(0)
                .getError();
    }

    private List<PartitionState> partitions() {
        return cluster.image().topics().named("orders").orElseThrow().partitions();
    }
}
