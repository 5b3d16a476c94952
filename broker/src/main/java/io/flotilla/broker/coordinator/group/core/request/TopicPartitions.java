package io.flotilla.broker.coordinator.group.core.request;

import io.flotilla.model.id.TopicId;
import java.util.List;

/** Partitions of one topic in ascending order, with the topic's name and id. */
public record TopicPartitions(String topic, TopicId id, List<Integer> partitions) {
    public TopicPartitions {
        partitions = List.copyOf(partitions);
    }
}
