package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the record batches of one append. The records of one operation share a batch, so that a crash keeps all or
 * none of them, unless they alone exceed the size limit. Not thread-safe.
 */
final class RecordBatches {
    /** Half of max.message.bytes, because a batch is closed only after a record takes it past this size. */
    private static final int SPLIT_BYTES = InternalTopic.BATCH_BYTES_MAX / 2;

    private static final int INITIAL_BUFFER_BYTES = 1 << 10;

    private final int batchBytes;
    private final List<ByteBuffer> closed = new ArrayList<>();
    private int closedBytes;
    private @Nullable RecordBatchBuilder open;

    /** @param batchBytes a batch of this size is closed after the current operation */
    RecordBatches(int batchBytes) {
        this.batchBytes = batchBytes;
    }

    boolean isEmpty() {
        return open == null && closed.isEmpty();
    }

    int sizeBytes() {
        return closedBytes + (open == null ? 0 : open.uncompressedBytes());
    }

    /** Adds the records of one operation, with the given timestamp. */
    void add(List<CoordinatorRecord> records, long wallMs) {
        for (CoordinatorRecord record : records) {
            RecordBatchBuilder batch = open;
            if (batch == null) {
                batch = new RecordBatchBuilder(Codec.NONE, INITIAL_BUFFER_BYTES);
                open = batch;
            }
            batch.add(wallMs, record.key(), record.value());
            if (batch.uncompressedBytes() >= SPLIT_BYTES) {
                close();
            }
        }
        if (open != null && open.uncompressedBytes() >= batchBytes) {
            close();
        }
    }

    /** Returns all batches in one buffer. Call it once. */
    ByteBuffer build() {
        close();
        if (closed.size() == 1) {
            return closed.get(0);
        }
        ByteBuffer all = ByteBuffer.allocate(closedBytes);
        closed.forEach(all::put);
        return all.flip();
    }

    private void close() {
        if (open != null) {
            ByteBuffer batch = open.build();
            closedBytes += batch.remaining();
            closed.add(batch);
            open = null;
        }
    }
}
