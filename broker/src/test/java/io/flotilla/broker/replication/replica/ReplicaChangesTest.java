package io.flotilla.broker.replication.replica;

import static io.flotilla.broker.membership.metadata.Cluster.ORDERS;
import static io.flotilla.broker.membership.metadata.Cluster.ORDERS_0;
import static io.flotilla.broker.membership.metadata.Cluster.broker;
import static io.flotilla.broker.membership.metadata.Cluster.change;
import static io.flotilla.broker.membership.metadata.Cluster.led;
import static io.flotilla.broker.membership.metadata.Cluster.node;
import static io.flotilla.broker.membership.metadata.Cluster.orders;
import static io.flotilla.broker.membership.metadata.Cluster.run;
import static io.flotilla.broker.membership.metadata.Cluster.threeBrokers;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.replica.ReplicaChange.Abandon;
import io.flotilla.broker.replication.replica.ReplicaChange.AwaitLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeFollower;
import io.flotilla.broker.replication.replica.ReplicaChange.BecomeLeader;
import io.flotilla.broker.replication.replica.ReplicaChange.Remove;
import io.flotilla.broker.replication.replica.ReplicaChange.Role;
import io.flotilla.broker.replication.replica.ReplicaChange.Update;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.MetadataRecord.BrokerSet;
import io.flotilla.model.delta.MetadataRecord.PartitionSet;
import io.flotilla.model.delta.MetadataRecord.TopicConfigSet;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionPlan;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.compress.CodecLevel;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReplicaChangesTest {
    private static final TopicSettings DEFAULTS = TopicSettings.of(Map.of());

    private final ReplicaChanges broker1 = new ReplicaChanges(1, run(1));
    private final ReplicaChanges broker2 = new ReplicaChanges(2, run(2));

    @Test
    void aNewTopicGivesTheLeaderAndItsFollowersTheirRoles() {
        MetadataChange created = change(threeBrokers(), orders(led(1, 0, 0), led(2, 0, 0)));

        assertThat(changes(broker1, created))
                .containsExactly(
                        new BecomeLeader(local(0, led(1, 0, 0))),
                        new BecomeFollower(local(1, led(2, 0, 0)), leader(2, 2)));
        assertThat(changes(broker2, created))
                .containsExactly(
                        new BecomeFollower(local(0, led(1, 0, 0)), leader(1, 1)),
                        new BecomeLeader(local(1, led(2, 0, 0))));
    }

    @Test
    void aSnapshotGivesTheSameRolesAsTheDeltasThatLedToIt() {
        MetadataImage after =
                change(threeBrokers(), orders(led(1, 0, 0), led(2, 0, 0))).after();

        assertThat(changes(broker1, new MetadataChange(MetadataImage.EMPTY, after, Optional.empty())))
                .containsExactly(
                        new BecomeLeader(local(0, led(1, 0, 0))),
                        new BecomeFollower(local(1, led(2, 0, 0)), leader(2, 2)));
    }

    @Test
    void newLeaderEpochChangesTheRoleAndANewPartitionEpochOnlyUpdates() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker2, change(before, set(led(3, 6, 10)))))
                .containsExactly(new BecomeFollower(local(0, led(3, 6, 10)), leader(3, 3)));
        assertThat(changes(broker2, change(before, set(led(2, 6, 10)))))
                .containsExactly(new BecomeLeader(local(0, led(2, 6, 10))));
        assertThat(changes(broker2, change(before, set(led(1, 5, 10)))))
                .containsExactly(new Update(local(0, led(1, 5, 10))));
        assertThat(changes(broker1, change(before, set(led(1, 5, 10)))))
                .containsExactly(new Update(local(0, led(1, 5, 10))));
    }

    @Test
    void partitionChangeUpdatesOnePartitionAndConfigChangeUpdatesAll() {
        MetadataImage before =
                change(threeBrokers(), orders(led(1, 5, 9), led(2, 3, 4))).after();

        assertThat(changes(broker2, change(before, set(led(1, 5, 10)))))
                .containsExactly(new Update(local(0, led(1, 5, 10))));
        assertThat(changes(broker2, change(before, new TopicConfigSet(ORDERS, "retention.ms", Optional.of("7")))))
                .hasSize(2);
    }

    @Test
    void theLeadersNextEpochIsANewLeadershipEvenForTheSameBroker() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker1, change(before, set(led(1, 6, 10)))))
                .containsExactly(new BecomeLeader(local(0, led(1, 6, 10))));
    }

    @Test
    void followerOfARestartedLeaderGetsItsNewBrokerEpoch() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker2, change(before, new BrokerSet(broker(1, 40)))))
                .containsExactly(new BecomeFollower(withEpochs(led(1, 5, 9), 40L, 2L, 3L), leader(1, 40)));
    }

    @Test
    void leaderGetsTheNewBrokerEpochOfARestartedFollower() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker1, change(before, new BrokerSet(broker(3, 40)))))
                .containsExactly(new Update(withEpochs(led(1, 5, 9), 1L, 2L, 40L)));
    }

    @Test
    void fencingABrokerChangesNoRoleByItself() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker2, change(before, new BrokerSet(broker(1, 1).withFenced(true)))))
                .isEmpty();
    }

    @Test
    void withoutALeaderTheReplicaWaits() {
        MetadataImage before = withOrders(led(1, 5, 9));
        PartitionState leaderless = led(PartitionState.NO_LEADER, 6, 10);

        assertThat(changes(broker2, change(before, set(leaderless))))
                .containsExactly(new AwaitLeader(local(0, leaderless)));
    }

    @Test
    void unregisteredIncarnationDoesNotInheritLeaderships() {
        ReplicaChanges secondRun = new ReplicaChanges(1, run(50));
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(secondRun, new MetadataChange(MetadataImage.EMPTY, before, Optional.empty())))
                .containsExactly(new AwaitLeader(local(0, led(1, 5, 9))));
        assertThat(changes(secondRun, change(before, new BrokerSet(broker(1, 50)), set(led(2, 6, 10)))))
                .containsExactly(new BecomeFollower(withEpochs(led(2, 6, 10), 50L, 2L, 3L), leader(2, 2)));
    }

    @Test
    void incarnationReplacedByANewerRegistrationDoesNotLead() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker1, change(before, new BrokerSet(broker(1, 50)), set(led(1, 6, 10)))))
                .containsExactly(new AwaitLeader(withEpochs(led(1, 6, 10), 50L, 2L, 3L)));
    }

    @Test
    void deletedTopicIsRemovedByADeltaOrASnapshot() {
        MetadataImage before = withOrders(led(1, 5, 9));

        assertThat(changes(broker1, change(before, new TopicRemoved(ORDERS)))).containsExactly(new Remove(ORDERS_0));
        assertThat(changes(broker1, new MetadataChange(before, threeBrokers().withRevision(9), Optional.empty())))
                .containsExactly(new Remove(ORDERS_0));
    }

    @Test
    void topicMissingAfterAMetadataRecoveryIsStoppedButKeepsItsLog() {
        MetadataImage before = withOrders(led(1, 5, 9));
        MetadataImage recovered = threeBrokers().withCluster("c1", "h2").withRevision(1L << 32);

        assertThat(changes(broker1, new MetadataChange(before, recovered, Optional.empty())))
                .containsExactly(new Abandon(ORDERS_0));
    }

    @Test
    void newAssignmentRevisionAfterAMetadataRecoveryKeepsTheLog() {
        MetadataImage before = withOrders(led(1, 5, 9));
        PartitionState readded = replicas(new Replica(1, 4), new Replica(2, 8), new Replica(3, 4));
        MetadataImage after = change(before, set(readded)).after().withCluster("c1", "h2");

        assertThat(changes(broker2, new MetadataChange(before, after, Optional.empty())))
                .noneMatch(Remove.class::isInstance);
    }

    @Test
    void aReplicaThatMovedAwayIsRemoved() {
        MetadataImage before = withOrders(led(1, 5, 9));
        PartitionState without2 = replicas(new Replica(1, 4), new Replica(3, 4));

        assertThat(changes(broker2, change(before, set(without2)))).containsExactly(new Remove(ORDERS_0));
    }

    @Test
    void replicaReaddedBetweenTwoImagesIsRemovedAndRecreated() {
        MetadataImage before = withOrders(led(1, 5, 9));
        PartitionState readded = replicas(new Replica(1, 4), new Replica(2, 8), new Replica(3, 4));
        MetadataImage after = change(before, set(readded)).after();

        assertThat(changes(broker2, new MetadataChange(before, after, Optional.empty())))
                .containsExactly(new Remove(ORDERS_0), new BecomeFollower(local(0, readded), leader(1, 1)));
    }

    @Test
    void aTopicsNewSettingsUpdateItsReplicas() {
        MetadataImage before = withOrders(led(1, 5, 9));

        List<ReplicaChange> changes =
                changes(broker1, change(before, new TopicConfigSet(ORDERS, "min.insync.replicas", Optional.of("1"))));

        assertThat(changes)
                .containsExactly(new Update(new LocalPartition(
                        ORDERS_0,
                        "orders",
                        TopicSettings.of(Map.of("min.insync.replicas", "1")),
                        null,
                        false,
                        null,
                        led(1, 5, 9),
                        List.of(1L, 2L, 3L))));
    }

    @Test
    void changesToOtherBrokersPartitionsAreIgnored() {
        MetadataImage before = withOrders(led(1, 5, 9));
        TopicId elsewhere = new TopicId(new UUID(1, 2));

        assertThat(changes(
                        broker1,
                        change(
                                before,
                                new MetadataRecord.TopicCreated("elsewhere", elsewhere),
                                new PartitionSet(elsewhere, 0, replicasOn(2, new Replica(2, 4), new Replica(3, 4))))))
                .isEmpty();
    }

    @Test
    void aStoredCompressionTypeTakesEffectAtLevel15() {
        MetadataChange stored = change(
                withOrders(led(1, 5, 9)),
                new MetadataRecord.FeatureLevelSet(14),
                new MetadataRecord.TopicConfigSet(ORDERS, "compression.type", Optional.of("zstd")));
        assertThat(changes(broker1, stored)).isEmpty();

        assertThat(changes(broker1, change(stored.after(), new MetadataRecord.FeatureLevelSet(15))))
                .map(update -> ((Update) update).partition().bounds().compression())
                .containsExactly(new CodecLevel(Codec.ZSTD, 3));
    }

    private static MetadataImage withOrders(PartitionState state) {
        return change(threeBrokers(), orders(state)).after();
    }

    private static MetadataRecord set(PartitionState state) {
        return new PartitionSet(ORDERS, 0, state);
    }

    private static PartitionState replicas(Replica... replicas) {
        return replicasOn(1, replicas);
    }

    private static PartitionState replicasOn(int leader, Replica... replicas) {
        return new PartitionState(
                List.of(replicas), List.of(leader), List.of(), leader, 5, 10, leader, PartitionPlan.NONE);
    }

    private static LocalPartition local(int partition, PartitionState state) {
        return new LocalPartition(
                new PartitionId(ORDERS, partition),
                "orders",
                DEFAULTS,
                null,
                false,
                null,
                state,
                state.replicaIds().stream().map(Integer::longValue).toList());
    }

    private static LocalPartition withEpochs(PartitionState state, Long... epochs) {
        return new LocalPartition(ORDERS_0, "orders", DEFAULTS, null, false, null, state, List.of(epochs));
    }

    private static LeaderAddress leader(int id, long epoch) {
        return new LeaderAddress(id, epoch, node(id));
    }

    private static List<ReplicaChange> changes(ReplicaChanges broker, MetadataChange change) {
        NavigableMap<PartitionId, Role> replicas = new TreeMap<>();
        broker.of(new MetadataChange(MetadataImage.EMPTY, change.before(), Optional.empty()), replicas)
                .forEach(role -> replicas.put(role.id(), (Role) role));
        return broker.of(change, replicas);
    }
}
