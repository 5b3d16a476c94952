package io.flotilla.client.internal.fetch;

import io.flotilla.client.internal.routing.Location;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchLayout;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends the consumer's fetch and offset requests. Called by the client's loop, which also runs the listeners. */
public interface FetchTransport {
    /** The message size limit: large enough for a response that contains the largest allowed batch. */
    int MESSAGE_BYTES_MAX = BatchLayout.MAX_ENTRY_BYTES + (64 << 10);

    /** Opens a stream. All failures, including a failure to connect, go to the listener. */
    FetchStream open(Endpoint broker, StreamListener listener);

    /**
     * Looks up offsets of one leader's partitions in a single request. Exactly one method of each listener is called.
     */
    void findOffsets(Endpoint leader, List<OffsetCall> queries, long timeoutMs);

    /** Requests the end offset of a leader epoch. Exactly one listener method is called. */
    void endOfEpoch(Location where, int epoch, long timeoutMs, EpochListener listener);

    /**
     * One fetch. {@code bytesMax} limits the response except for its first batch, which fails with MESSAGE_TOO_LARGE if
     * it exceeds {@code messageBytesMax}. With an empty {@code rack}, only the leader serves it.
     *
     * @param announceNextOffset lets the broker cause a call of {@link StreamListener#onNextOffset}
     */
    record FetchCommand(
            long correlationId,
            Location where,
            long offset,
            int bytesMax,
            MaxWait maxWait,
            int messageBytesMax,
            String rack,
            boolean announceNextOffset) {}

    /** The broker waits up to {@code waitMsMax} for {@code bytesMin} to be available. */
    record MaxWait(int bytesMin, int waitMsMax) {
        /** The broker responds immediately, even without data. */
        static final MaxWait NONE = new MaxWait(0, 0);
    }

    /**
     * The response to a fetch.
     *
     * @param batches whole entries, from position to limit; the receiver owns them
     * @param endOffset the last stable offset with read_committed, otherwise the high watermark
     * @param error set on failure
     * @param checked whether every batch has passed {@code BatchCheck.stored}
     * @param preferredReadReplica the follower to fetch from instead, or -1
     */
    record FetchResult(
            long correlationId,
            ByteBuffer batches,
            long endOffset,
            @Nullable FlotillaError error,
            boolean checked,
            int preferredReadReplica) {
        public FetchResult(long correlationId, ByteBuffer batches, long endOffset, @Nullable FlotillaError error) {
            this(correlationId, batches, endOffset, error, false, -1);
        }
    }

    /** The offset to look up. The timestamp is used only by {@link OffsetSpec#TIMESTAMP}. */
    record OffsetQuestion(OffsetSpec spec, long timestampMs) {}

    /** One partition's lookup and its listener. */
    record OffsetCall(Location where, OffsetQuestion query, OffsetListener listener) {}

    /** The kinds of offset lookup. */
    enum OffsetSpec {
        EARLIEST,
        LATEST,
        TIMESTAMP,
        MAX_TIMESTAMP
    }

    /** A lookup result. The offset is -1 if no record matches; timestamp and epoch are -1 if unknown. */
    record FoundOffset(long offset, long timestampMs, int leaderEpoch) {}

    /** An open stream to one broker. */
    interface FetchStream {
        void send(FetchCommand command);

        /** Closes the stream. The listener is not called again. */
        void close();
    }

    /** Receives a stream's responses. */
    interface StreamListener {
        /** A response that has yet to arrive is expected to end at this offset, and more records follow it. */
        default void onNextOffset(long correlationId, long nextOffset) {}

        void onResponse(FetchResult response);

        void broken(FlotillaError error);
    }

    /** Receives the result of an offset lookup. */
    interface OffsetListener {
        /** Whether the result is no longer needed, so that {@link OffsetLookup} stops retrying. */
        default boolean isAbandoned() {
            return false;
        }

        void found(FoundOffset offset);

        /** Called by {@link OffsetLookup}, which knows the id that the topic name resolved to. */
        default void foundIn(TopicId topic, FoundOffset offset) {
            found(offset);
        }

        void failed(FlotillaError error);
    }

    /** Receives the result of {@link #endOfEpoch}. */
    interface EpochListener {
        /** @param endOffset the end of the largest epoch not above the requested one; -1 if the leader has none */
        void ended(long endOffset);

        void failed(FlotillaError error);
    }
}
