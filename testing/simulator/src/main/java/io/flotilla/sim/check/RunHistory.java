package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The history of every partition in a run. It already includes an event when the invariants are checked after it. An
 * invariant that needs the earlier state implements {@link RunObserver}, and is notified before this history.
 */
public final class RunHistory implements RunObserver {
    private final TreeMap<PartitionId, PartitionHistory> partitions = new TreeMap<>();

    /** The partition's history, created if absent. */
    public PartitionHistory of(PartitionId partition) {
        return partitions.computeIfAbsent(partition, id -> new PartitionHistory());
    }

    /**
     * Replaces the partition's history with the leader's log below its high watermark. Used once the partition has
     * recovered from a permitted data loss, which is one that exceeds the {@link LossBudget}.
     */
    public void reset(ReplicaView leader, long highWatermark) {
        PartitionHistory history = new PartitionHistory();
        history.markIncomplete();
        history.mayDelete(of(leader.partition()).logStart());
        history.upload(of(leader.partition()).uploadedEnd());
        history.commit(leader.stored(), highWatermark);
        partitions.put(leader.partition(), history);
    }

    /** A manifest has committed an object that ends at this offset. */
    public void uploaded(PartitionId partition, long end) {
        of(partition).upload(end);
    }

    /** All histories, including those of deleted topics. */
    public NavigableMap<PartitionId, PartitionHistory> all() {
        return Collections.unmodifiableNavigableMap(partitions);
    }

    @Override
    public void acked(PartitionId partition, AckedRecord record) {
        of(partition).acknowledge(record);
    }

    @Override
    public void served(PartitionId partition, int server, long offset, long value, long highWatermark) {
        of(partition).serve(offset, value);
    }

    @Override
    public void committedByDeposedLeader(ReplicaView leader, long to) {
        of(leader.partition()).claim(leader.stored(), to);
    }

    @Override
    public void committed(ReplicaView leader, long from, long to) {
        of(leader.partition()).commit(leader.stored(), to);
    }

    @Override
    public void deleting(PartitionId partition, long below) {
        of(partition).mayDelete(below);
    }

    @Override
    public void deleted(PartitionId partition, long below) {
        of(partition).delete(below);
    }

    @Override
    public void elected(PartitionId partition, Election election) {
        of(partition).elect(election);
    }
}
