package io.flotilla.cli.reassign;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Chooses the replicas to add to a partition or to remove from it, and moves no other. Use one for each plan. */
final class ReplicaCountPlanner {
    private final Map<Integer, String> racks;
    private final Set<Integer> eligible;

    /** The replicas of each broker, including this plan's changes. */
    private final Map<Integer, Integer> loads = new TreeMap<>();

    /**
     * @param racks by broker id; a broker that is missing or has an empty name is a rack of its own
     * @param eligible the brokers that may get replicas
     * @param assignments the replicas of all partitions of the cluster
     */
    ReplicaCountPlanner(Map<Integer, String> racks, Set<Integer> eligible, Collection<List<Integer>> assignments) {
        this.racks = racks;
        this.eligible = eligible;
        assignments.forEach(replicas -> replicas.forEach(broker -> loads.merge(broker, 1, Integer::sum)));
    }

    /** The new replicas, in the order of the old ones. Fewer than {@code count} if too few brokers are eligible. */
    List<Integer> resize(List<Integer> replicas, List<Integer> isr, int leader, int count) {
        List<Integer> target = new ArrayList<>(replicas);
        List<Integer> candidates = new ArrayList<>(eligible);
        candidates.removeAll(replicas);
        while (target.size() < count && !candidates.isEmpty()) {
            candidates.sort(Comparator.comparing((Integer broker) -> rackMates(broker, target))
                    .thenComparing(this::load)
                    .thenComparing(Comparator.naturalOrder()));
            loads.merge(candidates.get(0), 1, Integer::sum);
            target.add(candidates.remove(0));
        }
        while (target.size() > count) {
            Integer removed = target.stream()
                    .min(Comparator.<Integer, Boolean>comparing(isr::contains)
                            .thenComparing(eligible::contains)
                            .thenComparing(broker -> -rackMates(broker, target))
                            .thenComparing(broker -> broker.equals(replicas.get(0)))
                            .thenComparing(broker -> broker == leader)
                            .thenComparing(broker -> -load(broker)))
                    .orElseThrow();
            loads.merge(removed, -1, Integer::sum);
            target.remove(removed);
        }
        return target;
    }

    private int load(int broker) {
        return loads.getOrDefault(broker, 0);
    }

    /** How many other replicas are in this broker's rack. */
    private long rackMates(int broker, List<Integer> replicas) {
        String rack = racks.getOrDefault(broker, "");
        return replicas.stream()
                .filter(other -> other != broker && !rack.isEmpty() && rack.equals(racks.get(other)))
                .count();
    }
}
