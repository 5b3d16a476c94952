package io.flotilla.broker.request.api.metadata;

import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Set;

/**
 * What happened to the partitions that existed at an earlier metadata revision.
 *
 * @param revision the last revision that is covered
 * @param all any partition may have changed, and the other fields are incomplete
 * @param brokers whether a broker changed
 */
public record PartitionChanges(long revision, boolean all, boolean brokers, List<OfTopic> topics) {
    /** @param partitions the changed or deleted ones */
    public record OfTopic(String name, TopicId id, Set<Integer> partitions) {}
}
