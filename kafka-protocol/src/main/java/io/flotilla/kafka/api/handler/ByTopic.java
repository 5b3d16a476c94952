package io.flotilla.kafka.api.handler;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Kafka's responses nest partitions in topics; the request layer returns flat lists. */
public final class ByTopic {
    private ByTopic() {}

    /** Keeps the order of the entries. */
    public static <T> Map<String, List<T>> of(List<T> entries, Function<T, String> topic) {
        return entries.stream().collect(Collectors.groupingBy(topic, LinkedHashMap::new, Collectors.toList()));
    }
}
