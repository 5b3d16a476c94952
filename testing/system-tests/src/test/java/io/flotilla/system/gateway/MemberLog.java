package io.flotilla.system.gateway;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks the events that member.py and member.cjs append to one file. Each line starts with a stream's name, followed
 * by {@code assigned PARTITIONS}, {@code received DELIVERY KEY=VALUE...}, {@code acked DELIVERY} or {@code committed
 * DELIVERY}. Values are unique, and were published in increasing order.
 */
final class MemberLog {
    private record Delivery(String stream, long id) {}

    private final Map<String, Long> acked = new HashMap<>();
    private final Map<String, Long> committed = new HashMap<>();
    private final Map<Integer, Delivery> lastDelivery = new HashMap<>();
    /** For order checks: the last value per key (first deliveries only), and per stream and key (all deliveries). */
    private final Map<String, Integer> lastValue = new HashMap<>();
    /** For each repeated record, its previous delivery. */
    private final List<Delivery> repeated = new ArrayList<>();

    private final Set<String> violations = new TreeSet<>();

    MemberLog(List<String> lines) {
        for (String line : lines) {
            List<String> words = List.of(line.split(" ", -1));
            String stream = words.get(0);
            long id = Long.parseLong(words.get(2));
            switch (words.get(1)) {
                case "assigned" -> {}
                case "acked" -> acked.put(stream, id);
                case "committed" -> committed.merge(stream, id, Math::max);
                case "received" -> words.stream().skip(3).forEach(record -> receive(new Delivery(stream, id), record));
                default -> throw new AssertionError("unknown event: " + line);
            }
        }
        for (Delivery delivery : repeated) {
            if (delivery.id() <= committed.getOrDefault(delivery.stream(), 0L)) {
                violations.add(delivery + " was confirmed and repeated");
            }
        }
    }

    private void receive(Delivery delivery, String record) {
        String[] keyAndValue = record.split("=", 2);
        int value = Integer.parseInt(keyAndValue[1]);
        checkOrder("key " + keyAndValue[0] + " on " + delivery.stream(), value);
        Delivery previous = lastDelivery.put(value, delivery);
        if (previous == null) {
            checkOrder("key " + keyAndValue[0], value);
        } else {
            repeated.add(previous);
        }
    }

    private void checkOrder(String key, int value) {
        Integer previous = lastValue.put(key, value);
        if (previous != null && previous >= value) {
            violations.add(key + " is out of order");
        }
    }

    Set<Integer> values() {
        return lastDelivery.keySet();
    }

    Set<String> violations() {
        return violations;
    }

    /** The number of repeated records, by the stream that had received them before. */
    Map<String, Integer> repeats() {
        Map<String, Integer> counts = new TreeMap<>();
        repeated.forEach(delivery -> counts.merge(delivery.stream(), 1, Integer::sum));
        return counts;
    }

    /** The number of repeated records for which a member had sent an acknowledgement. */
    long repeatsAfterAck() {
        return repeated.stream()
                .filter(delivery -> delivery.id() <= acked.getOrDefault(delivery.stream(), 0L))
                .count();
    }
}
