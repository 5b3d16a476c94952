package io.flotilla.quorum.placement;

import io.flotilla.model.image.BrokerRegistration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Places the replicas of a new topic. Leaders are assigned round-robin, alternating racks. Each follower goes to the
 * broker with the fewest replicas among the racks that the partition does not use yet. So leader counts differ by at
 * most one, and no rack holds two replicas of a partition while another holds none.
 */
public final class ReplicaPlacement {
    private ReplicaPlacement() {}

    /**
     * Replicas by partition, the preferred leader first.
     *
     * @param brokers the candidates, at least {@code replicationFactor}
     * @param seed shuffles the brokers; java.util.Random specifies its algorithm, so every node gets the same result
     */
    public static List<List<Integer>> place(
            List<BrokerRegistration> brokers, int partitions, int replicationFactor, long seed) {
        if (replicationFactor < 1 || replicationFactor > brokers.size()) {
            throw new IllegalArgumentException(
                    replicationFactor + " replicas cannot be placed on " + brokers.size() + " brokers");
        }
        List<Candidate> ring = rackAfterRack(brokers, new Random(seed));
        List<List<Integer>> placed = new ArrayList<>(partitions);
        for (int partition = 0; partition < partitions; partition++) {
            placed.add(placeOne(ring, partition, replicationFactor));
        }
        return placed;
    }

    /**
     * Chooses {@code count} of the candidates to join the present brokers, preferring racks that are not used yet.
     *
     * @param candidates at least {@code count}, none of them present
     * @param rotation breaks ties; consecutive values pick different ones among equally good candidates
     */
    public static List<BrokerRegistration> extend(
            List<BrokerRegistration> present, List<BrokerRegistration> candidates, int count, long rotation) {
        Set<String> racks = new TreeSet<>();
        present.forEach(broker -> racks.add(rackOf(broker)));
        List<BrokerRegistration> remaining = new ArrayList<>(candidates);
        Collections.rotate(remaining, Math.floorMod(rotation, remaining.size()));
        List<BrokerRegistration> chosen = new ArrayList<>(count);
        while (chosen.size() < count) {
            BrokerRegistration next = remaining.stream()
                    .filter(broker -> !racks.contains(rackOf(broker)))
                    .findFirst()
                    .orElse(remaining.get(0));
            remaining.remove(next);
            racks.add(rackOf(next));
            chosen.add(next);
        }
        return chosen;
    }

    /** A broker and the number of replicas assigned to it so far. */
    private static final class Candidate {
        private final int brokerId;
        private final int rack;
        private int replicas;

        /** @param rack the lowest id among the brokers of its rack */
        Candidate(BrokerRegistration broker, int rack) {
            this.brokerId = broker.brokerId();
            this.rack = rack;
        }
    }

    private static List<Integer> placeOne(List<Candidate> ring, int partition, int replicationFactor) {
        int first = partition % ring.size();
        // Shifts each round, so that a leader does not always get the same followers.
        int turn = partition / ring.size();
        List<Candidate> chosen = new ArrayList<>(replicationFactor);
        take(ring.get(first), chosen);
        List<Candidate> others = new ArrayList<>(ring.size() - 1);
        for (int step = 0; step < ring.size() - 1; step++) {
            others.add(ring.get((first + 1 + (step + turn) % (ring.size() - 1)) % ring.size()));
        }
        while (chosen.size() < replicationFactor) {
            take(best(others, chosen), chosen);
        }
        List<Integer> ids = new ArrayList<>(replicationFactor);
        for (Candidate candidate : chosen) {
            ids.add(candidate.brokerId);
        }
        return ids;
    }

    /** Returns the first candidate with the fewest replicas, preferring racks that the partition does not use. */
    private static Candidate best(List<Candidate> others, List<Candidate> chosen) {
        Candidate best = null;
        boolean bestNear = false;
        for (Candidate candidate : others) {
            boolean near = sharesRack(candidate, chosen);
            if ((best == null || (near == bestNear ? candidate.replicas < best.replicas : !near))
                    && !chosen.contains(candidate)) {
                best = candidate;
                bestNear = near;
            }
        }
        return Objects.requireNonNull(best);
    }

    private static boolean sharesRack(Candidate candidate, List<Candidate> chosen) {
        for (Candidate other : chosen) { // no stream: this runs for every broker and new replica
            if (other.rack == candidate.rack) {
                return true;
            }
        }
        return false;
    }

    private static void take(Candidate candidate, List<Candidate> chosen) {
        candidate.replicas++;
        chosen.add(candidate);
    }

    /** Shuffles the brokers into a ring that alternates racks as far as possible. */
    private static List<Candidate> rackAfterRack(List<BrokerRegistration> brokers, Random random) {
        Map<String, List<Candidate>> byRack = new TreeMap<>();
        brokers.stream()
                .sorted(Comparator.comparingInt(BrokerRegistration::brokerId))
                .forEach(broker -> {
                    List<Candidate> members = byRack.computeIfAbsent(rackOf(broker), rack -> new ArrayList<>());
                    members.add(new Candidate(broker, members.isEmpty() ? broker.brokerId() : members.get(0).rack));
                });
        List<Deque<Candidate>> racks = new ArrayList<>();
        byRack.values().forEach(members -> {
            Collections.shuffle(members, random);
            racks.add(new ArrayDeque<>(members));
        });
        Collections.shuffle(racks, random);
        List<Candidate> ring = new ArrayList<>(brokers.size());
        while (ring.size() < brokers.size()) {
            for (Deque<Candidate> rack : racks) {
                if (!rack.isEmpty()) {
                    ring.add(rack.removeFirst());
                }
            }
        }
        return ring;
    }

    private static String rackOf(BrokerRegistration broker) {
        // A broker without a rack is its own failure domain; '\0' cannot collide with a configured name.
        return broker.rack().orElseGet(() -> "\0" + broker.brokerId());
    }
}
