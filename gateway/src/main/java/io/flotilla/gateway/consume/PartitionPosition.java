package io.flotilla.gateway.consume;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;

/** A stream's delivery position in one partition. Confined to the loop. */
final class PartitionPosition {
    static final int UNKNOWN = -1;

    final PartitionName name;
    final TopicId topic;

    /** The next offset to deliver. */
    long offset = UNKNOWN;

    /** The leader epoch of the record before {@link #offset}, or a later one in which the position was validated. */
    int epoch = UNKNOWN;

    /** The leader epoch in which the start offset was validated. */
    int validatedEpoch = UNKNOWN;

    /** Delivery stops before this offset. */
    long endOffset = Long.MAX_VALUE;
    /** On a transactional stream, the group's committed offset once every ack token so far has been committed. */
    long tokenOffset = UNKNOWN;
    /** The bytes that the partition can add to a response's ack token; 0 if the stream is not transactional. */
    int tokenBytes;

    PartitionPosition(PartitionName name, TopicId topic) {
        this.name = name;
        this.topic = topic;
    }

    PartitionId id() {
        return new PartitionId(topic, name.partition());
    }

    boolean isAtEnd() {
        return offset >= endOffset;
    }
}
