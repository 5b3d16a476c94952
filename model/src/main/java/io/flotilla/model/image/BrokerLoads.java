package io.flotilla.model.image;

import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * Partition counts by broker. {@link TopicsImage} updates them with each change, so that reading them needs no scan.
 */
public record BrokerLoads(PMap<Integer, Load> byBroker) {
    static final BrokerLoads EMPTY = new BrokerLoads(TreePMap.empty());

    /**
     * One broker's partitions.
     *
     * @param underReplicated the leaderships whose ISR is smaller than the replication factor
     * @param preferred the partitions whose first replica it has
     * @param displaced those of its preferred partitions that another broker leads
     */
    public record Load(int replicas, int leaderships, int underReplicated, int preferred, int displaced) {
        private static final Load NONE = new Load(0, 0, 0, 0, 0);

        private Load plus(Load other) {
            return new Load(
                    replicas + other.replicas,
                    leaderships + other.leaderships,
                    underReplicated + other.underReplicated,
                    preferred + other.preferred,
                    displaced + other.displaced);
        }
    }

    /** The leaderless partitions count as leaderships of {@link PartitionState#NO_LEADER}. */
    public Load of(int broker) {
        return byBroker.getOrDefault(broker, Load.NONE);
    }

    public Load total() {
        return byBroker.values().stream().reduce(Load.NONE, Load::plus);
    }

    public int leaderless() {
        return of(PartitionState.NO_LEADER).leaderships();
    }

    BrokerLoads replace(Collection<PartitionState> removed, Collection<PartitionState> added) {
        Map<Integer, Load> changes = new TreeMap<>();
        removed.forEach(state -> count(state, -1, changes));
        added.forEach(state -> count(state, 1, changes));
        PMap<Integer, Load> next = byBroker;
        for (Map.Entry<Integer, Load> change : changes.entrySet()) {
            if (!change.getValue().equals(Load.NONE)) {
                Load load = of(change.getKey()).plus(change.getValue());
                next = load.equals(Load.NONE) ? next.minus(change.getKey()) : next.plus(change.getKey(), load);
            }
        }
        return new BrokerLoads(next);
    }

    private static void count(PartitionState state, int sign, Map<Integer, Load> changes) {
        int preferred = sign;
        for (Replica replica : state.replicas()) {
            int displaced = state.hasLeader() && state.leader() != replica.brokerId() ? preferred : 0;
            changes.merge(replica.brokerId(), new Load(sign, 0, 0, preferred, displaced), Load::plus);
            preferred = 0;
        }
        int underReplicated = state.isr().size() < state.replicationFactor() ? sign : 0;
        changes.merge(state.leader(), new Load(0, sign, underReplicated, 0, 0), Load::plus);
    }
}
