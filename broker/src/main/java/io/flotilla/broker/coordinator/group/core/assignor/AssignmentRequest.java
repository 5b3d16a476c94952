package io.flotilla.broker.coordinator.group.core.assignor;

import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The input of an {@link Assignor}.
 *
 * @param members by member id; not empty
 * @param topics every existing topic that a member subscribes to; may also contain topics without subscribers
 */
public record AssignmentRequest(SortedMap<String, MemberSpec> members, SortedMap<TopicId, TopicSpec> topics) {
    /**
     * @param instanceId null unless the member is static
     * @param rack null if the member sent none
     * @param subscribed only existing topics
     * @param target its previous target assignment, which may contain deleted topics and partitions
     */
    public record MemberSpec(
            @Nullable String instanceId,
            @Nullable String rack,
            SortedSet<TopicId> subscribed,
            Map<TopicId, SortedSet<Integer>> target) {}

    /**
     * @param partitions the partition count; at least 1
     * @param racks for each partition, the known racks of its replicas
     */
    public record TopicSpec(int partitions, List<SortedSet<String>> racks) {}
}
