package io.flotilla.client;

import java.util.Optional;

/**
 * Identifies a consumer to its group's coordinator in {@link Producer#sendOffsetsToTransaction}, so that a member that
 * has lost its partitions cannot commit offsets for them.
 *
 * @param generationId the member epoch; -1 if the consumer is not a member now
 * @param memberId empty for a consumer without a subscription, whose offsets are not fenced
 */
public record ConsumerGroupMetadata(
        String groupId, int generationId, String memberId, Optional<String> groupInstanceId) {
    /** For a client that is not a member of the group. */
    public ConsumerGroupMetadata(String groupId) {
        this(groupId, -1, "", Optional.empty());
    }
}
