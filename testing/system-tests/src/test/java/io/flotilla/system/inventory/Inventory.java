package io.flotilla.system.inventory;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What users can see of a cluster, as named facts: "offset billing orders-0" is "12 note". It leaves out what changes
 * in a cluster that is left alone, such as leaders and ages.
 */
public record Inventory(SortedMap<String, String> facts) {
    static final String ABSENT = "absent";

    /** Reads the cluster through its public APIs. No client may be writing. */
    public static Inventory take(Bootstrap cluster) throws Exception {
        SortedMap<String, String> facts = new TreeMap<>();
        KafkaFacts.read(cluster, facts);
        if (cluster.has(Bootstrap.Features.FLOTILLA)) {
            FlotillaFacts.read(cluster, facts);
        }
        return new Inventory(Collections.unmodifiableSortedMap(facts));
    }

    public String get(String fact) {
        return facts.getOrDefault(fact, ABSENT);
    }

    /** A record is named by its content, so one that moves or is stored twice changes its fact. */
    static String recordFact(String topic, @Nullable String key, @Nullable String value) {
        return "record " + topic + " " + key + "=" + value;
    }

    /** Matches the fact of a record without headers that is stored once, at this offset. */
    static String storedAt(int partition, long offset) {
        return partition + "@" + offset + " \\w+=\\d+ \\[]";
    }
}
