package io.flotilla.client.internal.batch;

import io.flotilla.model.image.TopicConfigKey;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the size limit of a partition's next batch. Owned by the producer's loop.
 *
 * <p>A partition may have only a few batches in flight (R20), so the producer needs larger batches to drain a backlog.
 * But a batch waits for the batches that are in flight before it, and it times out if the broker takes longer than
 * request.timeout.ms for those. The limit therefore grows only as far as the partition's throughput is known, or must
 * be, high enough.
 */
final class BatchSizer {
    /** A consumer's default max.partition.fetch.bytes. Larger batches save a broker little. */
    private static final int FILLED_BYTES_MAX = 1 << 20;

    private static final int BATCHES_PER_BACKLOG_MIN = 16;
    private static final int BATCHES_AHEAD_MIN = 4;
    private static final int WINDOWS_PER_REQUEST_TIMEOUT = 8;

    /** How many batches can be in flight before a given batch, and at least {@link #BATCHES_AHEAD_MIN}. */
    private final long batchesAhead;
    /** Into how many batches a backlog is divided: batchesAhead * delivery.timeout.ms / request.timeout.ms. */
    private final long batchesPerBacklog;

    private final long windowNanos;

    /**
     * The number of the current time window. The two fields below count the bytes acknowledged in it and in the
     * previous one.
     */
    private long window;

    private long windowBytes;
    private long previousWindowBytes;

    /**
     * A topic's batch sizes, in bytes before compression.
     *
     * @param initial the limit without a backlog
     * @param grown the most that a backlog allows
     * @param filled the most that the acknowledgement rate allows
     */
    record Limits(int initial, int grown, int filled) {
        static Limits of(ProducerSettings.Batching settings, Map<String, String> topicConfigs) {
            String limit = topicConfigs.get(TopicConfigKey.MAX_MESSAGE_BYTES.key());
            if (limit == null || !limit.matches("\\d{1,9}")) {
                return new Limits(settings.batchBytes(), 0, 0);
            }
            int topicBytes = Integer.parseInt(limit);
            // A batch can grow when the leader applies the topic's compression.type.
            int grown = Math.min(settings.backlogBatchBytes(), topicBytes / 16 * 15);
            // A queue's leader reads a whole batch to deliver any of its records.
            boolean queue = !topicConfigs
                    .getOrDefault(TopicConfigKey.RETENTION_SHARE_GROUPS.key(), "")
                    .isEmpty();
            return new Limits(Math.min(settings.batchBytes(), topicBytes), grown, queue ? 0 : FILLED_BYTES_MAX);
        }

        int max() {
            return Math.max(initial, grown);
        }
    }

    BatchSizer(ProducerSettings.Delivery settings) {
        ProducerSettings.Timing timing = settings.timing();
        long ahead = Math.max(1, settings.inFlightMax() - 1);
        this.batchesAhead = Math.max(BATCHES_AHEAD_MIN, ahead);
        this.batchesPerBacklog =
                Math.max(BATCHES_PER_BACKLOG_MIN, ahead * timing.deliveryTimeoutMs() / timing.requestTimeoutMs());
        this.windowNanos = TimeUnit.MILLISECONDS.toNanos(timing.requestTimeoutMs()) / WINDOWS_PER_REQUEST_TIMEOUT;
    }

    /**
     * Moves to the time window that contains this time, and forgets the bytes acknowledged before the previous window.
     */
    void advance(long nowNanos) {
        long current = Math.floorDiv(nowNanos, windowNanos);
        if (current != window) {
            previousWindowBytes = current == window + 1 ? windowBytes : 0;
            windowBytes = 0;
            window = current;
        }
    }

    void acknowledged(int bytes) {
        windowBytes += bytes;
    }

    /**
     * Returns the larger of two safe batch sizes, within the topic's limits.
     *
     * <p>The assumed size needs no measurement. The backlog expires unless the broker takes backlogBytes per
     * delivery.timeout.ms, and at that rate the batches in flight take less than request.timeout.ms.
     *
     * <p>The measured size keeps the batches in flight below the bytes that the broker acknowledged in the last two
     * windows, which are a quarter of request.timeout.ms.
     */
    int nextBatchBytes(long backlogBytes, Limits limits) {
        long assumed = backlogBytes / batchesPerBacklog;
        long measured = Math.min(backlogBytes, previousWindowBytes + windowBytes) / batchesAhead;
        long bytes = BatchBuffers.roundDown(Math.max(assumed, Math.min(limits.filled(), measured)));
        return (int) Math.max(limits.initial(), Math.min(limits.grown(), bytes));
    }
}
