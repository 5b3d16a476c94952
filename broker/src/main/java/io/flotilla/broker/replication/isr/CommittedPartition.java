package io.flotilla.broker.replication.isr;

import io.flotilla.model.error.Invariant;
import java.util.Arrays;
import java.util.List;

/**
 * A partition's state in this broker's applied metadata.
 *
 * @param leaderEpoch increases with every election
 * @param partitionEpoch increases with every change; an ISR proposal must match it
 * @param replicas all replicas, including the leader
 * @param isr the committed in-sync replicas, ascending
 * @param minIsr min.insync.replicas of the topic, at least 1
 */
public record CommittedPartition(
        int leaderEpoch, int partitionEpoch, List<ReplicaView> replicas, List<Integer> isr, int minIsr) {
    public CommittedPartition {
        Invariant.check(minIsr >= 1, "minIsr %d must be at least 1", minIsr);
        replicas = List.copyOf(replicas);
        isr = ascending(isr);
    }

    private static List<Integer> ascending(List<Integer> ids) {
        Integer[] sorted = ids.toArray(Integer[]::new);
        Arrays.sort(sorted);
        return List.of(sorted);
    }

    /** The ISR size that the high watermark needs to advance: min ISR, capped at the replication factor. */
    public int isrSizeMin() {
        return Math.min(minIsr, replicas.size());
    }

    /** Below min ISR the high watermark is frozen and acks=all is rejected. */
    public boolean belowMinIsr() {
        return isr.size() < isrSizeMin();
    }
}
