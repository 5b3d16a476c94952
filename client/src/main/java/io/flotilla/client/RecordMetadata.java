package io.flotilla.client;

import io.flotilla.model.image.Durability;
import org.jspecify.annotations.Nullable;

/**
 * The position and metadata of an acknowledged record.
 *
 * @param offset -1 with acks=0, which waits for no response
 * @param timestampMs milliseconds since the Unix epoch, from the record or, with LogAppendTime, from the leader
 * @param leaderEpoch the epoch of the acknowledging leader; -1 with acks=0
 * @param durability the durability of the acknowledgement; null with acks=0
 */
public record RecordMetadata(
        TopicPartition topicPartition,
        long offset,
        long timestampMs,
        int leaderEpoch,
        @Nullable Durability durability) {
    public String topic() {
        return topicPartition.topic();
    }

    public int partition() {
        return topicPartition.partition();
    }
}
