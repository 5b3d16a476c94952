package io.flotilla.client.internal.routing;

import java.util.List;

/**
 * A partition in the client's metadata.
 *
 * @param leader the leader's broker id, or -1 if none
 * @param partitionEpoch incremented by every change to the partition
 * @param elr replicas outside the ISR that hold every committed record
 */
public record PartitionView(
        int leader, int leaderEpoch, int partitionEpoch, List<Integer> replicas, List<Integer> isr, List<Integer> elr) {
    public static final int NO_LEADER = -1;

    public PartitionView {
        replicas = List.copyOf(replicas);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
    }

    public boolean hasLeader() {
        return leader != NO_LEADER;
    }

    boolean newerThan(PartitionView other) {
        return leaderEpoch != other.leaderEpoch
                ? leaderEpoch > other.leaderEpoch
                : partitionEpoch > other.partitionEpoch;
    }

    PartitionView ledBy(int newLeader, int newEpoch) {
        return new PartitionView(newLeader, newEpoch, partitionEpoch, replicas, isr, elr);
    }
}
