package io.flotilla.broker.coordinator.group.core.request;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Partitions of one topic, as named in a request. */
public record NamedPartitions(NamedTopic topic, List<Integer> partitions) {
    public NamedPartitions {
        partitions = List.copyOf(partitions);
    }

    public static List<NamedPartitions> of(Map<String, List<Integer>> byTopicName) {
        return byTopicName.entrySet().stream()
                .map(topic -> new NamedPartitions(new NamedTopic(topic.getKey(), Optional.empty()), topic.getValue()))
                .toList();
    }
}
