package io.flotilla.broker.coordinator.group.core.request;

import io.flotilla.model.id.TopicId;
import java.util.OptionalInt;

/**
 * A committed offset.
 *
 * @param topic the topic's name
 * @param offset the next offset to read; negative only in the result of Kafka's OffsetFetch
 * @param leaderEpoch the epoch of the last record that was read
 * @param commitTimeMs milliseconds since the Unix epoch
 * @param copied whether a mirror stored it
 */
public record FetchedOffset(
        String topic,
        TopicId id,
        int partition,
        long offset,
        OptionalInt leaderEpoch,
        String metadata,
        long commitTimeMs,
        boolean copied) {
    private static final long UNSTABLE = Long.MIN_VALUE;

    /** Stands for the offset of a partition for which an open transaction has committed another one (KIP-447). */
    public static FetchedOffset unstable(String topic, TopicId id, int partition) {
        return new FetchedOffset(topic, id, partition, -1, OptionalInt.empty(), "", UNSTABLE, false);
    }

    public boolean isUnstable() {
        return commitTimeMs == UNSTABLE;
    }
}
