package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The history of every partition in a run. It is updated before the invariants are checked, so it includes the current
 * event. An invariant that needs the earlier state implements {@link Witness}, and is notified first.
 */
public final class Ghosts implements Witness {
    private final TreeMap<PartitionId, PartitionGhost> partitions = new TreeMap<>();

    /** The partition's history, created if absent. */
    public PartitionGhost of(PartitionId partition) {
        return partitions.computeIfAbsent(partition, id -> new PartitionGhost());
    }

    /**
     * Replaces the partition's history, after a permitted data loss, with the leader's log below its high watermark.
     */
    public void beginAnew(ReplicaView leader, long highWatermark) {
        PartitionGhost ghost = new PartitionGhost();
        ghost.mayDelete(of(leader.partition()).logStart());
        ghost.commit(leader.stored(), highWatermark);
        partitions.put(leader.partition(), ghost);
    }

    /** All histories, including those of deleted topics. */
    public NavigableMap<PartitionId, PartitionGhost> all() {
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
    public void committedUnheard(ReplicaView leader, long to) {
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
