package io.flotilla.sim.run;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.Election;
import io.flotilla.sim.check.LeaderAck;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Forwards each event to all observers, in order. */
final class RunObservers implements RunObserver {
    private final List<RunObserver> all = new ArrayList<>();

    void add(RunObserver observer) {
        all.add(observer);
    }

    private void broadcast(Consumer<RunObserver> what) {
        all.forEach(what);
    }

    @Override
    public void acked(PartitionId partition, AckedRecord record) {
        broadcast(observer -> observer.acked(partition, record));
    }

    @Override
    public void ackedByLeader(PartitionId partition, LeaderAck ack) {
        broadcast(observer -> observer.ackedByLeader(partition, ack));
    }

    @Override
    public void paused(int node, long untilNanos) {
        broadcast(observer -> observer.paused(node, untilNanos));
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        broadcast(observer -> observer.served(partition, server, offset, value, highWatermark));
    }

    @Override
    public void skipped(PartitionId partition, int server, long from, long to) {
        broadcast(observer -> observer.skipped(partition, server, from, to));
    }

    @Override
    public void outOfRange(PartitionId partition, int server, long position) {
        broadcast(observer -> observer.outOfRange(partition, server, position));
    }

    @Override
    public void reported(NodeView node, PartitionId partition, int leaderEpoch, long offset) {
        broadcast(observer -> observer.reported(node, partition, leaderEpoch, offset));
    }

    @Override
    public void latestOffsetReturned(PartitionId partition, int server, long end, long ackedEnd) {
        broadcast(observer -> observer.latestOffsetReturned(partition, server, end, ackedEnd));
    }

    @Override
    public void deleting(PartitionId partition, long below) {
        broadcast(observer -> observer.deleting(partition, below));
    }

    @Override
    public void deleted(PartitionId partition, long below) {
        broadcast(observer -> observer.deleted(partition, below));
    }

    @Override
    public void committedByDeposedLeader(ReplicaView leader, long to) {
        broadcast(observer -> observer.committedByDeposedLeader(leader, to));
    }

    @Override
    public void committed(ReplicaView leader, long from, long to) {
        broadcast(observer -> observer.committed(leader, from, to));
    }

    @Override
    public void truncated(ReplicaView replica, long from, long to, long watermark) {
        broadcast(observer -> observer.truncated(replica, from, to, watermark));
    }

    @Override
    public void droppedCommitted(NodeView node, PartitionId partition, long from, long watermark) {
        broadcast(observer -> observer.droppedCommitted(node, partition, from, watermark));
    }

    @Override
    public void elected(PartitionId partition, Election election) {
        broadcast(observer -> observer.elected(partition, election));
    }

    @Override
    public void ending(NodeView node) {
        broadcast(observer -> observer.ending(node));
    }

    @Override
    public void ended(NodeView node, boolean powerLost) {
        broadcast(observer -> observer.ended(node, powerLost));
    }

    @Override
    public void directoryFailed(NodeView node, List<PartitionId> partitions) {
        broadcast(observer -> observer.directoryFailed(node, partitions));
    }
}
