package io.flotilla.broker.replication.isr;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of comparing digests of a committed offset range across replicas whose checksums are valid (R19).
 * Committed records never differ (LogMatching), so a mismatch is corruption, and only a majority of all replicas can
 * tell which replica is corrupt.
 *
 * @param mismatched brokers that differ from the majority, ascending; without a majority, all that were compared
 * @param hasMajority whether a majority of all replicas agrees
 */
public record DigestComparison(List<Integer> mismatched, boolean hasMajority) {
    public DigestComparison {
        mismatched = List.copyOf(mismatched);
    }

    /**
     * Compares the digests that could be read.
     *
     * @param replicas the replication factor, which includes unreachable replicas
     * @param copies digests by broker
     */
    public static DigestComparison of(int replicas, SortedMap<Integer, String> copies) {
        Map<String, List<Integer>> brokersByDigest = new TreeMap<>();
        copies.forEach((broker, copy) -> brokersByDigest
                .computeIfAbsent(copy, bytes -> new ArrayList<>())
                .add(broker));
        List<Integer> majority = brokersByDigest.values().stream()
                .filter(brokers -> brokers.size() > replicas / 2)
                .findFirst()
                .orElse(List.of());
        List<Integer> mismatched = brokersByDigest.size() < 2
                ? List.of()
                : copies.keySet().stream()
                        .filter(broker -> !majority.contains(broker))
                        .toList();
        return new DigestComparison(mismatched, !majority.isEmpty());
    }

    public boolean allMatch() {
        return mismatched.isEmpty();
    }

    /** Whether the broker must fetch its log again. If the leader is corrupt too, followers wait for a new one. */
    public boolean mustRefetch(int broker, int leader) {
        return hasMajority && mismatched.contains(broker) && (broker == leader || !mismatched.contains(leader));
    }
}
