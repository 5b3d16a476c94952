package io.flotilla.quorum.command.admin;

import io.flotilla.model.id.TopicName;
import io.flotilla.proto.v1.TopicPartitions;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Limits the size of an administrative request. Every voter computes its response, again on replay, and the cached
 * response is sent to every node, so a small request must not produce a huge one.
 */
final class RequestBounds {
    /** The most topics, partitions or resources in one request. */
    static final int ITEMS_MAX = 10_000;

    private RequestBounds() {}

    /** @throws IllegalArgumentException if the request has too many items */
    static void check(int named) {
        check(named, ITEMS_MAX);
    }

    static void check(int named, int limit) {
        if (named > limit) {
            throw new IllegalArgumentException("the request has " + named + " items, over the limit of " + limit
                    + "; send the rest in another request");
        }
    }

    /**
     * @throws IllegalArgumentException if there are too many partitions, or a topic is repeated or its name too long
     */
    static void check(List<TopicPartitions> topics) {
        check(topics.stream()
                .mapToInt(topic -> Math.max(1, topic.getPartitionsCount()))
                .sum());
        for (TopicPartitions topic : topics) {
            if (topic.getTopic().length() > TopicName.LENGTH_MAX) {
                throw new IllegalArgumentException(
                        TopicName.validate(topic.getTopic()).orElseThrow());
            }
        }
        checkDistinct(topics.stream()
                .filter(topic -> topic.getPartitionsCount() == 0) // means all partitions
                .map(TopicPartitions::getTopic)
                .toList());
    }

    /** @throws IllegalArgumentException if a name is repeated */
    static void checkDistinct(Collection<String> names) {
        Set<String> seen = new TreeSet<>();
        for (String name : names) {
            if (!seen.add(name)) {
                throw new IllegalArgumentException("the request names '" + name + "' twice");
            }
        }
    }
}
