package io.flotilla.cli.reassign;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.TopicPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Plans replica placement with few moves. A replica that must move goes to the broker with the fewest replicas,
 * preferring racks that its partition does not use yet. Use a new instance for each plan.
 */
final class ReplicaPlan {
    /** The rack of each eligible broker. A broker without a rack counts as a rack of its own. */
    private final Map<Integer, String> racks;

    private final Map<Integer, Integer> replicas = new TreeMap<>();
    private final Map<Integer, Integer> leaders = new TreeMap<>();

    /** @param racks the rack of each eligible broker; empty if it has none */
    ReplicaPlan(Map<Integer, String> racks) {
        this.racks = new TreeMap<>();
        racks.forEach((broker, rack) -> this.racks.put(broker, rack.isEmpty() ? "\0" + broker : rack));
        racks.keySet().forEach(broker -> {
            replicas.put(broker, 0);
            leaders.put(broker, 0);
        });
    }

    /**
     * Balances replicas and preferred leaders across the brokers, without reducing any partition's number of racks.
     *
     * @param present the replicas of each partition, preferred leader first
     * @return the target replicas of every partition, including unchanged ones
     */
    Map<TopicPartition, List<Integer>> spread(Map<TopicPartition, List<Integer>> present) throws CommandFailure {
        present.values().forEach(all -> all.forEach(this::count));
        Map<TopicPartition, List<Integer>> plan = new TreeMap<>();
        for (Map.Entry<TopicPartition, List<Integer>> partition : new TreeMap<>(present).entrySet()) {
            List<Integer> before = partition.getValue();
            List<Integer> staying = before.stream().filter(racks::containsKey).toList();
            plan.put(partition.getKey(), complete(partition.getKey(), before, staying));
        }
        evenReplicas(plan);
        evenLeaders(plan);
        return plan;
    }

    private void count(int broker) {
        replicas.computeIfPresent(broker, (id, count) -> count + 1);
    }

    /** Moves one replica at a time until the brokers' counts differ by at most one, or the racks allow no move. */
    private void evenReplicas(Map<TopicPartition, List<Integer>> plan) {
        while (true) {
            Move best = null;
            for (int from : replicas.keySet()) {
                for (int to : replicas.keySet()) {
                    int gap = load(replicas, from) - load(replicas, to);
                    if (gap > 1 && (best == null || gap > best.gap())) {
                        best = move(plan, from, to, gap).orElse(best);
                    }
                }
            }
            if (best == null) {
                return;
            }
            List<Integer> brokers = new ArrayList<>(Objects.requireNonNull(plan.get(best.partition())));
            brokers.set(brokers.indexOf(best.from()), best.to());
            plan.put(best.partition(), brokers);
            replicas.merge(best.from(), -1, Integer::sum);
            replicas.merge(best.to(), 1, Integer::sum);
        }
    }

    private record Move(TopicPartition partition, int from, int to, int gap) {}

    /** Finds a replica that can move between these brokers, preferring one that is not a preferred leader. */
    private Optional<Move> move(Map<TopicPartition, List<Integer>> plan, int from, int to, int gap) {
        return plan.entrySet().stream()
                .filter(partition -> partition.getValue().contains(from)
                        && !partition.getValue().contains(to)
                        && keepsRacks(partition.getValue(), from, to))
                .max(Comparator.comparingInt((Map.Entry<TopicPartition, List<Integer>> partition) ->
                                partition.getValue().indexOf(from))
                        .thenComparing(Map.Entry.<TopicPartition, List<Integer>>comparingByKey()
                                .reversed()))
                .map(partition -> new Move(partition.getKey(), from, to, gap));
    }

    private boolean keepsRacks(List<Integer> brokers, int from, int to) {
        Set<String> before = new TreeSet<>();
        Set<String> after = new TreeSet<>();
        for (int broker : brokers) {
            before.add(rack(broker));
            after.add(rack(broker == from ? to : broker));
        }
        return after.size() >= before.size();
    }

    /** Changes preferred leaders until none leads at least two more partitions than another replica's broker does. */
    private void evenLeaders(Map<TopicPartition, List<Integer>> plan) {
        plan.values().forEach(brokers -> leaders.computeIfPresent(brokers.get(0), (id, count) -> count + 1));
        boolean moved = true;
        while (moved) {
            moved = false;
            for (Map.Entry<TopicPartition, List<Integer>> partition : plan.entrySet()) {
                List<Integer> brokers = partition.getValue();
                int first = brokers.get(0);
                int least = brokers.stream()
                        .min(Comparator.comparingInt((Integer broker) -> load(leaders, broker)))
                        .orElse(first);
                if (load(leaders, first) - load(leaders, least) > 1) {
                    List<Integer> ordered = new ArrayList<>(brokers);
                    ordered.remove(Integer.valueOf(least));
                    ordered.add(0, least);
                    partition.setValue(ordered);
                    leaders.merge(first, -1, Integer::sum);
                    leaders.merge(least, 1, Integer::sum);
                    moved = true;
                }
            }
        }
    }

    /**
     * Moves all replicas off a broker.
     *
     * @param present the replicas of all partitions; those on other brokers stay and count as load
     * @return only the partitions that change
     */
    Map<TopicPartition, List<Integer>> drain(int broker, Map<TopicPartition, List<Integer>> present)
            throws CommandFailure {
        present.values().forEach(all -> all.forEach(this::count));
        Map<TopicPartition, List<Integer>> plan = new TreeMap<>();
        for (Map.Entry<TopicPartition, List<Integer>> partition : new TreeMap<>(present).entrySet()) {
            List<Integer> before = partition.getValue();
            if (before.contains(broker)) {
                List<Integer> staying =
                        before.stream().filter(id -> id != broker).toList();
                plan.put(partition.getKey(), complete(partition.getKey(), before, staying));
            }
        }
        return plan;
    }

    /** Replaces each departing replica in place, so that the remaining ones keep their positions. */
    private List<Integer> complete(TopicPartition partition, List<Integer> before, List<Integer> staying)
            throws CommandFailure {
        Set<Integer> taken = new TreeSet<>(staying);
        Set<String> used = new TreeSet<>();
        staying.forEach(broker -> used.add(rack(broker)));
        List<Integer> complete = new ArrayList<>();
        for (int broker : before) {
            if (staying.contains(broker)) {
                complete.add(broker);
                continue;
            }
            int next = racks.keySet().stream()
                    .filter(candidate -> !taken.contains(candidate))
                    .min(Comparator.<Integer, Boolean>comparing(candidate -> used.contains(rack(candidate)))
                            .thenComparing(candidate -> load(replicas, candidate))
                            .thenComparing(candidate -> candidate != broker))
                    .orElseThrow(() -> new CommandFailure("partition " + partition + " has " + before.size()
                            + " replicas, but only " + racks.size() + " brokers are eligible: " + racks.keySet()
                            + "; specify more brokers"));
            taken.add(next);
            used.add(rack(next));
            replicas.merge(next, 1, Integer::sum);
            complete.add(next);
        }
        return complete;
    }

    private String rack(int broker) {
        return racks.getOrDefault(broker, "\0" + broker);
    }

    private static int load(Map<Integer, Integer> counts, int broker) {
        return counts.getOrDefault(broker, 0);
    }
}
