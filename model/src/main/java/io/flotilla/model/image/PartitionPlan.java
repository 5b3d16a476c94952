package io.flotilla.model.image;

import java.util.List;

/**
 * A partition's pending reassignment and planned leader change.
 *
 * @param target the final replicas, in order of preference; empty without a reassignment
 * @param adding the replicas that the current reassignment added, including those since dropped from its target
 * @param nextLeader the broker that takes over once the leader has finished its pending writes (R14), or
 *     {@link PartitionState#NO_LEADER}
 */
public record PartitionPlan(List<Integer> target, List<Integer> adding, int nextLeader) {
    /** Nothing is planned. */
    public static final PartitionPlan NONE = new PartitionPlan(List.of(), List.of(), PartitionState.NO_LEADER);

    public PartitionPlan {
        target = List.copyOf(target);
        adding = List.copyOf(adding);
    }

    /** Whether a reassignment is in progress. */
    public boolean reassigns() {
        return !target.isEmpty();
    }

    /** Whether a leader change is planned. */
    public boolean movesLeader() {
        return nextLeader != PartitionState.NO_LEADER;
    }

    public PartitionPlan withNextLeader(int broker) {
        return new PartitionPlan(target, adding, broker);
    }
}
