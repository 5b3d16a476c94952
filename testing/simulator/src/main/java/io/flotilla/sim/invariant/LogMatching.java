package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Two replicas with a batch of the same epoch at the same offset have equal logs up to it. Their logs are also equal
 * below both high watermarks.
 */
public final class LogMatching implements Predicate {
    /**
     * The prefix over which two logs are known to match; it stays valid while they only grow.
     *
     * @param ones number of matching batches of the first log
     * @param others number of matching batches of the second log
     */
    private record Agreed(Object lineage, Object otherLineage, int ones, int others) {}

    private final Map<ReplicaView, Map<ReplicaView, Agreed>> seen = new HashMap<>();

    @Override
    public void wholeLogs(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            if (cluster.losses().mustKeep(partition)) {
                List<ReplicaView> replicas = cluster.replicas(partition);
                for (int i = 0; i < replicas.size(); i++) {
                    for (int j = i + 1; j < replicas.size(); j++) {
                        compare(replicas.get(i), replicas.get(j));
                    }
                }
            }
        }
    }

    private void compare(ReplicaView one, ReplicaView other) {
        StoredLog ones = one.stored();
        StoredLog others = other.stored();
        Agreed agreed = agreed(one, ones, other, others);
        long end = Math.min(ones.end(), others.end()); // a corrupt file is read only up to the corruption
        long committed = Math.min(end, Math.min(highWatermark(one), highWatermark(other)));
        boolean shared = false;
        int i = Math.min(ones.indexOf(end), ones.size() - 1);
        int j = Math.min(others.indexOf(end), others.size() - 1);
        while (i >= 0 && j >= 0 && (i >= agreed.ones() || j >= agreed.others())) {
            StoredBatch left = ones.get(i);
            StoredBatch right = others.get(j);
            shared |= left.baseOffset() == right.baseOffset() && left.leaderEpoch() == right.leaderEpoch();
            boolean mustAgree = shared || Math.max(left.nextOffset(), right.nextOffset()) <= committed;
            check(
                    !mustAgree || agree(left, right),
                    "brokers %d and %d hold %s and %s of %s, although a later batch matches or both are committed",
                    one.node().id(),
                    other.node().id(),
                    left,
                    right,
                    one.partition());
            boolean leftIsLater = left.baseOffset() >= right.baseOffset();
            boolean rightIsLater = right.baseOffset() >= left.baseOffset();
            i -= leftIsLater ? 1 : 0;
            j -= rightIsLater ? 1 : 0;
        }
    }

    /** Extends the matching prefix, from the first offset that both logs hold or from the previous check. */
    private Agreed agreed(ReplicaView one, StoredLog ones, ReplicaView other, StoredLog others) {
        Map<ReplicaView, Agreed> known = seen.computeIfAbsent(one, first -> new HashMap<>());
        Agreed last = known.get(other);
        if (last == null || last.lineage() != ones.lineage() || last.otherLineage() != others.lineage()) {
            long start = Math.max(ones.logStart(), others.logStart());
            last = new Agreed(ones.lineage(), others.lineage(), ones.indexOf(start), others.indexOf(start));
        }
        int i = last.ones();
        int j = last.others();
        while (i < ones.size() && j < others.size() && agree(ones.get(i), others.get(j))) {
            long left = ones.get(i).nextOffset();
            long right = others.get(j).nextOffset();
            i += left <= right ? 1 : 0;
            j += right <= left ? 1 : 0;
        }
        Agreed now = new Agreed(ones.lineage(), others.lineage(), i, j);
        known.put(other, now);
        return now;
    }

    private static boolean agree(StoredBatch left, StoredBatch right) {
        boolean sameRange = left.baseOffset() == right.baseOffset() && left.nextOffset() == right.nextOffset();
        return (sameRange && left.hash() == right.hash()) || agreeWhereBothHold(left, right);
    }

    /** Compares only the offsets that both batches hold, because compaction may have run on only one of the logs. */
    private static boolean agreeWhereBothHold(StoredBatch left, StoredBatch right) {
        long from = Math.max(left.baseOffset(), right.baseOffset());
        long to = Math.min(left.nextOffset(), right.nextOffset());
        boolean agree = (!left.isWhole() || !right.isWhole() || left.differsByCleaning(right))
                && (from >= to || left.leaderEpoch() == right.leaderEpoch());
        for (long offset = from; offset < to && agree; offset++) {
            var one = left.recordAt(offset);
            var other = right.recordAt(offset);
            agree = one.isEmpty() || other.isEmpty() || one.equals(other);
        }
        return agree;
    }

    /** Negative for a replica that neither leads nor follows, whose high watermark is not known yet. */
    private static long highWatermark(ReplicaView replica) {
        return ActiveRole.of(replica).isPresent()
                ? replica.status().map(PartitionStatus::highWatermark).orElse(-1L)
                : -1;
    }
}
