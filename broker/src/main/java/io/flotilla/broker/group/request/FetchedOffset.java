package io.flotilla.broker.group.request;

import io.flotilla.model.id.TopicId;
import java.util.OptionalInt;

/**
 * A committed offset.
 *
 * @param topic the topic's name
 * @param offset the next offset to read; negative only in the result of Kafka's OffsetFetch
 * @param leaderEpoch the epoch of the last record that was read
 * @param commitTimeMs milliseconds since the Unix epoch
 */
public record FetchedOffset(
        String topic,
        TopicId id,
        int partition,
        long offset,
        OptionalInt leaderEpoch,
        String metadata,
        long commitTimeMs) {}
