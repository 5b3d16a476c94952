package io.flotilla.sim.node;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.world.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Presents a replica to the invariant checks, and detects its changes by comparing with its previous state. */
final class Replica implements ReplicaView {
    private record State(
            PartitionStatus status, long logEnd, long durableEnd, List<Integer> maximalIsr, List<Long> reported) {}

    private final Node node;
    private final PartitionId id;
    private @Nullable Partition lastPartition;
    private @Nullable State last;
    private long notifiedCommitted = -1;

    Replica(Node node, PartitionId id) {
        this.node = node;
        this.id = id;
    }

    private Optional<Partition> partition(Node of) {
        NodeWiring run = of.run();
        return run == null ? Optional.empty() : run.partition(id);
    }

    /** Reports what has changed since the last call. */
    void reportChanges() {
        Partition partition = partition(node).orElse(null);
        if (partition == null) {
            return;
        }
        PartitionStatus status = partition.status();
        PartitionLog log = partition.log();
        State before = lastPartition == partition ? last : null;
        State now = new State(
                status,
                log.logEnd(),
                log.durableEnd(),
                partition.leaderState().map(LeaderState::maximalIsr).orElse(List.of()),
                partition.leaderState().map(this::reported).orElse(List.of()));
        if (now.equals(before)) {
            return;
        }
        lastPartition = partition;
        last = now;
        LogCorruption corruption = log.corruption();
        if (corruption != null && !node.mayLoseLogs()) {
            node.reportViolation(NodeWiring.SOUND_DISK, id + " is reported as corrupt on healthy disks: " + corruption);
        }
        notifyObserver(before, now);
        node.env().watch().changeCollector().replica(this);
    }

    private List<Long> reported(LeaderState leader) {
        List<Long> offsets = new ArrayList<>();
        leader.committed().replicas().forEach(replica -> {
            offsets.add(leader.reportedBy(replica.brokerId()));
            offsets.add(leader.followerBrokerEpoch(replica.brokerId()));
        });
        offsets.add((long) leader.committed().partitionEpoch());
        return offsets;
    }

    private void notifyObserver(@Nullable State before, State now) {
        RunObserver observer = node.env().watch().observer();
        Trace trace = node.env().world().trace();
        PartitionStatus status = now.status();
        if (before == null
                || before.status().role() != status.role()
                || before.status().leaderEpoch() != status.leaderEpoch()) {
            notifiedCommitted = -1;
            trace.say(
                    "node " + node.id(),
                    "%s: %s in epoch %d, log from %d to %d, durable to %d, committed to %d",
                    id,
                    status.role(),
                    status.leaderEpoch(),
                    status.logStart(),
                    now.logEnd(),
                    now.durableEnd(),
                    status.highWatermark());
        }
        if (status.role() == PartitionStatus.Role.OFFLINE && !node.mayLoseLogs()) {
            node.reportViolation(NodeWiring.SOUND_DISK, id + " is offline on healthy disks");
        }
        if (before != null && now.logEnd() < before.logEnd()) {
            trace.say("node " + node.id(), "%s: truncated from %d to %d", id, before.logEnd(), now.logEnd());
            long watermark = before.status().highWatermark();
            boolean heldCommitted = before.status().logStart() < watermark;
            observer.truncated(this, before.logEnd(), now.logEnd(), heldCommitted ? watermark : now.logEnd());
        }
        long committed = status.highWatermark();
        if (status.role() == PartitionStatus.Role.LEADER && committed > notifiedCommitted && leadsByController()) {
            observer.committed(this, Math.max(0, notifiedCommitted), committed);
            notifiedCommitted = committed;
        } else if (before != null
                && before.status().role() == PartitionStatus.Role.LEADER
                && committed > before.status().highWatermark()) {
            observer.committedByDeposedLeader(this, committed);
        }
    }

    /** Whether the node runs this replica or has files of it. */
    boolean exists() {
        return partition(node).isPresent()
                || node.drives().stream().anyMatch(drive -> drive.partitions().contains(id));
    }

    @Override
    public NodeView node() {
        return node;
    }

    @Override
    public PartitionId partition() {
        return id;
    }

    private MetadataImage committedImage() {
        return node.env().metadata().history().image();
    }

    @Override
    public Durability durability() {
        return committedImage()
                .topics()
                .withId(id.topic())
                .map(topic -> topic.settings().durability())
                .orElse(Durability.SYNCED);
    }

    @Override
    public Optional<PartitionStatus> status() {
        return partition(node).map(Partition::status);
    }

    @Override
    public Optional<LeaderState> leadership() {
        return partition(node).flatMap(Partition::leaderState);
    }

    @Override
    public boolean leadsByController() {
        PartitionState state = committedImage().topics().partition(id).orElse(null);
        return state != null
                && state.leader() == node.id()
                && committedImage()
                        .brokers()
                        .broker(node.id())
                        .filter(broker -> broker.epoch() == node.brokerEpoch())
                        .isPresent()
                && leadership()
                        .filter(leader -> leader.leaderEpoch() == state.leaderEpoch())
                        .isPresent();
    }

    @Override
    public Optional<PartitionLog> log() {
        return partition(node).map(Partition::log);
    }

    @Override
    public StoredLog stored() {
        return read(false);
    }

    @Override
    public StoredLog surviving() {
        return read(true);
    }

    @Override
    public OptionalLong recoveryPoint() {
        return node.drives().stream()
                .flatMapToLong(drive -> drive.recoveryPoint(id).stream())
                .findFirst();
    }

    private StoredLog read(boolean certain) {
        for (Drive drive : node.drives()) {
            Optional<StoredLog> log = drive.log(id, certain);
            if (log.isPresent()) {
                return log.get();
            }
        }
        return StoredLog.EMPTY;
    }

    @Override
    public String toString() {
        return id + " on node " + node.id();
    }
}
