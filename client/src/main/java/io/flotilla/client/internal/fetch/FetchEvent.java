package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import java.nio.ByteBuffer;

/** A partition event from the loop to the application thread. Ignored if its generation predates the last seek. */
public sealed interface FetchEvent {
    PartitionName partition();

    long generation();

    /**
     * The batches of one fetch response.
     *
     * @param topic the topic id that they were read from; the topic may since have been re-created
     * @param batches whole entries, from position to limit
     * @param checked whether every batch has passed {@code BatchCheck.stored}
     */
    record Region(
            PartitionName partition,
            long generation,
            TopicId topic,
            ByteBuffer batches,
            long endOffset,
            boolean checked)
            implements FetchEvent {
        public int sizeBytes() {
            return batches.remaining();
        }
    }

    /** The position was resolved or moved. {@code lastEpoch} is the preceding record's leader epoch, or -1. */
    record Positioned(PartitionName partition, long generation, long offset, int lastEpoch) implements FetchEvent {}

    /** The partition has failed. No more events follow until it is restarted by a seek or a retry. */
    record Failed(PartitionName partition, long generation, Failure failure) implements FetchEvent {}

    /**
     * The cause of a partition's failure.
     *
     * @param truncatedTo the offset to which the log was truncated, if that is the cause; otherwise -1
     */
    record Failure(FlotillaError error, long truncatedTo) {
        static final long NOT_TRUNCATED = -1;
    }
}
