package io.flotilla.broker.replication.replica;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.ReplicaView;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.TieringConfig;
import io.flotilla.broker.replication.partition.follower.FollowerAssignment;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.BrokersImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Replica;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.model.record.compress.CodecLevel;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a partition that has a replica on this broker.
 *
 * @param topic the topic name
 * @param compression null if batches keep their producer's codec
 * @param tiering null unless the topic is tiered
 * @param brokerEpochs the broker epoch of each replica, in replica order; -1 for an unregistered broker
 */
public record LocalPartition(
        PartitionId id,
        String topic,
        TopicSettings settings,
        @Nullable CodecLevel compression,
        boolean mirrored,
        @Nullable TieringConfig tiering,
        PartitionState state,
        List<Long> brokerEpochs) {
    private static final long NOT_REGISTERED = -1;

    public LocalPartition {
        brokerEpochs = List.copyOf(brokerEpochs);
    }

    static LocalPartition of(
            PartitionId id,
            String topic,
            TopicSettings settings,
            @Nullable CodecLevel compression,
            boolean mirrored,
            @Nullable TieringConfig tiering,
            PartitionState state,
            BrokersImage brokers) {
        List<Long> epochs = new ArrayList<>(state.replicas().size());
        for (Replica replica : state.replicas()) {
            epochs.add(brokers.broker(replica.brokerId())
                    .map(BrokerRegistration::epoch)
                    .orElse(NOT_REGISTERED));
        }
        return new LocalPartition(id, topic, settings, compression, mirrored, tiering, state, epochs);
    }

    /** The state passed to the leader. */
    CommittedPartition committed() {
        List<Replica> replicas = state.replicas();
        List<ReplicaView> views = new ArrayList<>(replicas.size());
        for (int i = 0; i < replicas.size(); i++) {
            Replica replica = replicas.get(i);
            views.add(new ReplicaView(replica.brokerId(), replica.logRevision(), brokerEpochs.get(i)));
        }
        return new CommittedPartition(
                state.leaderEpoch(),
                state.partitionEpoch(),
                views,
                state.isr(),
                settings.minInsyncReplicas(state.replicationFactor()));
    }

    /** The state passed to a follower. */
    FollowerAssignment assignment(int brokerId) {
        return assignment(brokerId, state.leader());
    }

    /** The state passed to a replica that has no leader to follow. */
    FollowerAssignment leaderlessAssignment(int brokerId) {
        return assignment(brokerId, PartitionState.NO_LEADER);
    }

    private FollowerAssignment assignment(int brokerId, int leader) {
        return new FollowerAssignment(leader, state.leaderEpoch(), state.partitionEpoch(), logRevision(brokerId));
    }

    /** The metadata revision since which the broker's current log is valid. */
    long logRevision(int brokerId) {
        return state.replica(brokerId).map(Replica::logRevision).orElse(0L);
    }

    /** Whether the log of this broker was lost, and its replica has not been in sync since. */
    boolean hasLostLog(int brokerId) {
        return state.replica(brokerId).filter(Replica::lost).isPresent();
    }

    PartitionTopicConfig bounds() {
        return new PartitionTopicConfig(
                settings.durability(),
                settings.maxMessageBytes(),
                settings.log(),
                compression,
                mirrored,
                tiering,
                settings.schemas());
    }

    /** Whether a leader election may still rely on the broker's log. */
    boolean isElectionCandidate(int brokerId) {
        return state.isr().contains(brokerId)
                || state.elr().contains(brokerId)
                || (!state.hasLeader() && state.lastKnownLeader() == brokerId);
    }
}
