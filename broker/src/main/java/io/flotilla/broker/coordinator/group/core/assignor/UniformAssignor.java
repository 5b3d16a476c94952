package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.model.id.TopicId;
import java.util.Map;
import java.util.SortedSet;

/**
 * The default assignor, which balances partition counts over all topics. Its goals, by priority: every subscribed
 * partition has one owner; loads are as equal as subscriptions allow, and differ by at most one among members with
 * equal subscriptions; few partitions move (the minimum, if all subscriptions are equal); partitions that move go to
 * members in a replica's rack where possible. Stateless.
 */
public final class UniformAssignor implements Assignor {
    @Override
    public String name() {
        return "uniform";
    }

    @Override
    public Map<String, Map<TopicId, SortedSet<Integer>>> assign(AssignmentRequest request) {
        AssignmentIndex index = new AssignmentIndex(request);
        GreedyAssignment.apply(index);
        LoadBalancing.apply(index);
        int[] owners = Placement.of(index);
        RackExchange.apply(index, owners);
        return index.assignment(owners);
    }
}
