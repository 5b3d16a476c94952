package io.flotilla.kafka.record;

import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.record.payload.RecordReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Converts stored batches of one partition to Kafka's format, one batch to one batch. It copies those that
 * {@link #passesThrough} unchanged. Not thread-safe.
 */
public final class FetchConverter {
    /** The size of an abort marker; an empty batch is smaller. */
    static final int PLACEHOLDER_BYTES_MAX = 78;

    /** A record's length, attributes, timestamp, offset and key length. */
    private static final int RECORD_PREFIX_BYTES_MAX = 26;

    /** Holds the batch that is being converted, to avoid allocating an array per batch. */
    private static final ThreadLocal<ByteBuffer> HEAP_COPY =
            ThreadLocal.withInitial(() -> ByteBuffer.allocate((1 << 20) - 64));

    private final boolean recompress;
    private final boolean zstdAllowed;
    private final ByteBufferOutputStream batches;
    private final ByteBuffer scratch = ByteBuffer.allocate(RECORD_PREFIX_BYTES_MAX);

    /** The end of the last complete batch. */
    private int sizeBytes;

    private int headerBytes;
    private int headerCount;

    /**
     * @param recompress whether a converted batch keeps its codec instead of being sent uncompressed
     * @param zstdAllowed whether the client can read zstd
     */
    public FetchConverter(boolean recompress, boolean zstdAllowed, int expectedBytes) {
        this.recompress = recompress;
        this.zstdAllowed = zstdAllowed;
        this.batches = new ByteBufferOutputStream(expectedBytes + expectedBytes / 16);
    }

    /** Whether the client can take the batch's payload as it is stored. Needs only the bytes before the payload. */
    static boolean passesThrough(BatchView batch, boolean zstdAllowed) {
        return batch.isKafkaEncoded() && (zstdAllowed || batch.codec() != Codec.ZSTD);
    }

    /** About how many bytes {@link #add} appends for this batch. */
    public int estimate(BatchView batch) {
        if (passesThrough(batch, zstdAllowed)) {
            return batch.end() - batch.payloadPosition();
        }
        return compression(batch) == CompressionType.NONE
                ? DefaultRecordBatch.RECORD_BATCH_OVERHEAD + batch.uncompressedSize()
                : batch.sizeBytes();
    }

    /**
     * A batch that expands to megabytes stays compressed, or a few of them would exhaust the heap. So does one whose
     * {@link #estimate} is its stored size.
     */
    private CompressionType compression(BatchView batch) {
        if (!recompress
                && !passesThrough(batch, zstdAllowed)
                && batch.uncompressedSize() <= DecompressionLimit.SMALL_BYTES_MAX) {
            return CompressionType.NONE;
        }
        CompressionType stored = CompressionType.forId(batch.attributes() & BatchLayout.CODEC_MASK);
        return stored == CompressionType.ZSTD && !zstdAllowed ? CompressionType.GZIP : stored;
    }

    /**
     * Appends a checked batch. One without records keeps its offsets, so consumers move past it. May block.
     *
     * @throws CorruptBatchException if its payload is invalid; earlier batches stay, and no more may be added
     */
    public void add(BatchView batch) {
        add(batch, /* omitsDelays= */ false);
    }

    void add(BatchView batch, boolean omitsDelays) {
        if (batches.remaining() < estimate(batch)) { // by itself the stream grows by only a tenth
            batches.ensureRemaining(Math.max(estimate(batch), sizeBytes));
        }
        if (passesThrough(batch, zstdAllowed) && !(omitsDelays && hasDelay(onHeap(batch)))) {
            batches.write(batch.payload());
            sizeBytes = batches.position();
        } else {
            convert(onHeap(batch), omitsDelays);
        }
    }

    private static boolean hasDelay(BatchView batch) {
        return DecompressionLimit.run(batch, () -> {
            for (RecordReader record = RecordReader.of(batch); record.next(); ) {
                if (RecordDelay.of(record) != RecordDelay.NONE) {
                    return true;
                }
            }
            return false;
        });
    }

    /**
     * Ends the batches with an empty one in place of this empty or aborted batch. If there are no others, an aborted
     * batch becomes an abort marker instead, as does a mirror's filler: after a lone empty batch, kafka-go rewinds and
     * kafkajs does not advance.
     *
     * @param batch needs only the bytes before the payload
     */
    void addPlaceholder(BatchView batch, boolean followsOthers) {
        if (followsOthers || (batch.recordCount() == 0 && !batch.isMirrorFiller())) {
            add(BatchView.at(BatchRewrite.filler(batch, batch.lastOffset()), 0));
            return;
        }
        batches.write(MemoryRecords.withEndTransactionMarker(
                        batch.lastOffset(),
                        Math.max(0, batch.maxTimestampMs()),
                        batch.leaderEpoch(),
                        Math.max(0, batch.producerId()),
                        (short) Math.max(0, batch.producerEpoch()),
                        new EndTransactionMarker(ControlRecordType.ABORT, 0))
                .buffer());
        sizeBytes = batches.position();
    }

    /** Copies a direct batch to the heap, because the codecs need arrays. */
    private static BatchView onHeap(BatchView batch) {
        if (batch.buffer().hasArray()) {
            return batch;
        }
        ByteBuffer reused = HEAP_COPY.get().clear();
        ByteBuffer copy = batch.sizeBytes() <= reused.capacity() ? reused : ByteBuffer.allocate(batch.sizeBytes());
        return BatchView.at(copy.put(batch.entry()).flip(), 0);
    }

    private void convert(BatchView batch, boolean omitsDelays) {
        CompressionType compression = compression(batch);
        batches.position(sizeBytes + DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        int count = DecompressionLimit.run(batch, () -> writeRecords(batch, compression, omitsDelays));
        int size = batches.position() - sizeBytes;
        DefaultRecordBatch.writeHeader(
                batches.buffer().slice(sizeBytes, size),
                batch.baseOffset(),
                batch.lastOffsetDelta(),
                size,
                RecordBatch.MAGIC_VALUE_V2,
                compression,
                batch.hasAppendTimestamps() ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
                baseTimestampMs(batch),
                batch.maxTimestampMs(),
                batch.producerId(),
                (short) batch.producerEpoch(),
                batch.baseSequence(),
                batch.isTransactional(),
                false,
                false,
                batch.leaderEpoch(),
                count);
        sizeBytes += size;
    }

    /** Kafka rejects a base timestamp below -1. The deltas are recomputed, so record timestamps do not change. */
    private static long baseTimestampMs(BatchView batch) {
        return Math.max(RecordBatch.NO_TIMESTAMP, batch.baseTimestampMs());
    }

    private int writeRecords(BatchView batch, CompressionType compression, boolean omitsDelays) {
        try (OutputStream output =
                Compression.of(compression).build().wrapForOutput(batches, RecordBatch.MAGIC_VALUE_V2)) {
            RecordReader record = RecordReader.of(batch);
            while (record.next()) {
                writeRecord(
                        record,
                        (int) (record.offset() - batch.baseOffset()),
                        record.timestampMs() - baseTimestampMs(batch),
                        omitsDelays,
                        output);
            }
            return batch.recordCount();
        } catch (IOException e) {
            throw new UncheckedIOException("compression in memory failed", e);
        }
    }

    private void writeRecord(
            RecordReader record, int offsetDelta, long timestampDeltaMs, boolean omitsDelays, OutputStream output) {
        ByteBuffer key = record.key();
        ByteBuffer value = record.value();
        headerBytes = 0;
        headerCount = 0;
        record.forEachHeader((name, content) -> {
            if (!(omitsDelays && RecordDelay.isKey(name))) {
                headerBytes += sizeOf(name) + sizeOf(content);
                headerCount++;
            }
        });
        int length = 1
                + ByteUtils.sizeOfVarlong(timestampDeltaMs)
                + ByteUtils.sizeOfVarint(offsetDelta)
                + sizeOf(key)
                + sizeOf(value)
                + ByteUtils.sizeOfVarint(headerCount)
                + headerBytes;
        ByteUtils.writeVarint(length, scratch);
        scratch.put((byte) 0); // attributes
        ByteUtils.writeVarlong(timestampDeltaMs, scratch);
        ByteUtils.writeVarint(offsetDelta, scratch);
        write(lengthOf(key), key, output);
        write(lengthOf(value), value, output);
        write(headerCount, null, output);
        record.forEachHeader((name, content) -> {
            if (!(omitsDelays && RecordDelay.isKey(name))) {
                write(lengthOf(name), name, output);
                write(lengthOf(content), content, output);
            }
        });
    }

    /** Writes what is in the scratch buffer, a varint, then the bytes. */
    private void write(int varint, @Nullable ByteBuffer bytes, OutputStream output) {
        try {
            ByteUtils.writeVarint(varint, scratch);
            output.write(scratch.array(), 0, scratch.position());
            scratch.clear();
            if (bytes != null) {
                output.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("compression in memory failed", e);
        }
    }

    private static int lengthOf(@Nullable ByteBuffer bytes) {
        return bytes == null ? -1 : bytes.remaining();
    }

    private static int sizeOf(@Nullable ByteBuffer bytes) {
        return ByteUtils.sizeOfVarint(lengthOf(bytes)) + Math.max(0, lengthOf(bytes));
    }

    /** Drops the batches, and keeps their memory for the next. */
    void clear() {
        sizeBytes = 0;
        batches.position(0);
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    /** The complete batches. */
    public MemoryRecords records() {
        return MemoryRecords.readableRecords(buffer());
    }

    /** The bytes of {@link #records}. */
    public ByteBuffer buffer() {
        return batches.buffer().slice(0, sizeBytes);
    }
}
