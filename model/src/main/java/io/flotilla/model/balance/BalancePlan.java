package io.flotilla.model.balance;

import java.util.List;

/**
 * The result of planning. Both lists are in the order of the input.
 *
 * @param moves the partitions that change; each keeps its replication factor
 * @param stranded the partitions that keep a replica on a leaving broker, because there are too few other brokers
 */
public record BalancePlan(List<Move> moves, List<Assignment> stranded) {
    /** @param target the new replicas, the preferred leader first */
    public record Move(Assignment from, List<Integer> target) {}
}
