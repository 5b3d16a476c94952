package io.flotilla.broker.coordinator.share.core;

import io.flotilla.broker.coordinator.group.core.request.TopicPartitions;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka consumer in a share group.
 *
 * @param previousEpoch still accepted, since the member may have missed a response
 * @param topics the subscription, sorted and without duplicates
 * @param preexisting the topics that already existed when it subscribed to their names
 * @param deadlineNanos when its session expires
 */
public record ShareMember(
        String group,
        String id,
        int epoch,
        int previousEpoch,
        @Nullable String rack,
        String clientId,
        String host,
        List<String> topics,
        Set<TopicId> preexisting,
        List<AssignedTopic> assigned,
        long deadlineNanos) {
    /** Heap estimates, besides the characters of strings. */
    private static final int MEMBER_BYTES = 512;

    private static final int TOPIC_BYTES = 136;

    /** All partitions of a topic. */
    public record AssignedTopic(String name, TopicId id, int partitionCount) {}

    public List<TopicPartitions> assignment() {
        return assigned.stream()
                .map(topic -> new TopicPartitions(
                        topic.name(),
                        topic.id(),
                        IntStream.range(0, topic.partitionCount()).boxed().toList()))
                .toList();
    }

    /** Whether it subscribed to the topic's name before the topic was created or its restore was complete. */
    boolean awaited(TopicImage topic) {
        return Collections.binarySearch(topics, topic.name()) >= 0 && !preexisting.contains(topic.id());
    }

    long heapBytes() {
        long chars = Stream.concat(Stream.of(group, id, Objects.toString(rack, ""), clientId, host), topics.stream())
                .mapToLong(String::length)
                .sum();
        return MEMBER_BYTES + (long) TOPIC_BYTES * topics.size() + Character.BYTES * chars;
    }
}
