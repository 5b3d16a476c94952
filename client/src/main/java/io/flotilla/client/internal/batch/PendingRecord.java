package io.flotilla.client.internal.batch;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A record between send and its completion. Created on the application thread, then owned by the producer's loop. */
public final class PendingRecord {
    /** Lets the producer choose the partition. */
    public static final int ANY_PARTITION = -1;

    private static final int HEADER_BYTES_MAX = 13;

    private final String topic;
    private final int partition;
    private final long timestampMs;
    private final int sizeBytes;
    private final Listener listener;
    private @Nullable Content content;
    private long enqueuedNanos;
    private FlushPhases.@Nullable Phase phase;

    /** The arrays must not change until the record completes. */
    public record Content(byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        /** An upper bound on the record's size in an uncompressed batch. */
        int sizeBytes() {
            int size = RecordBatchBuilder.recordBytesMax(key, value);
            for (RecordHeader header : headers) {
                int valueBytes = header.value() == null ? 0 : header.value().remaining();
                size += HEADER_BYTES_MAX + header.key().getBytes(StandardCharsets.UTF_8).length + valueBytes;
            }
            return size;
        }
    }

    /** The record's destination and timestamp. */
    public record Target(String topic, int partition, long timestampMs) {}

    /** Receives the record's result on the producer's loop. Exactly one method is called, once. */
    public interface Listener {
        void acknowledged(Acknowledgement acknowledgement);

        void failed(FlotillaError error);
    }

    /**
     * The position of a written record.
     *
     * @param offset -1 with acks=0
     * @param timestampMs the record's timestamp or, with LogAppendTime, the leader's
     * @param response the response to its batch; null with acks=0
     */
    public record Acknowledgement(
            int partition,
            long offset,
            long timestampMs,
            @Nullable ProduceResult response) {}

    public PendingRecord(Target target, Content content, Listener listener) {
        this.topic = target.topic();
        this.partition = target.partition();
        this.timestampMs = target.timestampMs();
        this.content = content;
        this.sizeBytes = content.sizeBytes();
        this.listener = listener;
    }

    public String topic() {
        return topic;
    }

    int partition() {
        return partition;
    }

    public long timestampMs() {
        return timestampMs;
    }

    /** An upper bound on the record's size in an uncompressed batch. */
    public int sizeBytes() {
        return sizeBytes;
    }

    Listener listener() {
        return listener;
    }

    long enqueuedNanos() {
        return enqueuedNanos;
    }

    /** Sets the time from which linger and timeouts are measured. Call once, before queueing the record. */
    public void enqueuedAt(long nanos) {
        enqueuedNanos = nanos;
    }

    /** Null if the record has no key or is already in a batch. */
    public byte @Nullable [] key() {
        return content == null ? null : content.key();
    }

    /** Null once the record is in a batch. */
    public @Nullable Content content() {
        return content;
    }

    /** Appends the record to a batch and releases its content. */
    void writeTo(RecordBatchBuilder batch) {
        Content written = content;
        if (written == null) {
            throw new IllegalStateException("the record was already appended to a batch");
        }
        batch.add(timestampMs, written.key(), written.value(), written.headers());
        content = null;
    }

    /** Takes its content back from a batch, so that it can be appended to another. */
    void restore(RecordReader record) {
        content = new Content(record.keyBytes(), record.valueBytes(), record.headers());
    }

    void join(FlushPhases.Phase joined) {
        phase = joined;
    }

    FlushPhases.@Nullable Phase phase() {
        return phase;
    }
}
