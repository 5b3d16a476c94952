package io.flotilla.model.record.mirror;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchFields;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import java.nio.ByteBuffer;

/**
 * Writes the entries of one append to a mirrored or restored partition. They keep the source's offsets, with fillers
 * for those that have no record. They have no producer, because this cluster allocates the same ids. Owned by one
 * thread.
 */
public final class MirrorBatchWriter {
    /** An append goes into one segment, whose index holds 32-bit relative offsets. */
    public static final long OFFSETS_MAX = 1L << 31;

    /** A gap takes a segment per {@link #OFFSETS_MAX} offsets. */
    private static final long GAP_OFFSETS_MAX = 1L << 44;

    private static final int KEPT_ATTRIBUTES =
            BatchLayout.CODEC_MASK | BatchLayout.APPEND_TIMESTAMPS | BatchLayout.DELETE_HORIZON;

    private final long offsetLimit;
    private ByteBuffer entries;
    private long records;

    /** The offsets from here to {@link #nextOffset} await their filler. */
    private long writtenEnd;

    private long nextOffset;
    private long fillerTimestampMs;

    public MirrorBatchWriter(long baseOffset, int expectedBytes) {
        this.offsetLimit = baseOffset + OFFSETS_MAX;
        this.entries = ByteBuffer.allocate(expectedBytes);
        this.writtenEnd = baseOffset;
        this.nextOffset = baseOffset;
    }

    /** Whether this append has room for the offsets below this one. */
    public boolean canReach(long endOffset) {
        return endOffset <= offsetLimit;
    }

    /**
     * Leaves the offsets below this one without records, as far as this append has room.
     *
     * @param timestampMs of the source's batch there, or -1. A filler without one is dated by its append, and among old
     *     records would roll the segment.
     * @throws CorruptBatchException if the gap is too large
     */
    public void skipTo(long offset, long timestampMs) {
        if (offset - nextOffset > GAP_OFFSETS_MAX) {
            throw CorruptBatchException.records("the source has no records from offset " + nextOffset + " to " + offset
                    + ", and a mirror skips at most " + GAP_OFFSETS_MAX + " offsets");
        }
        if (offset > nextOffset) {
            nextOffset = Math.min(offset, offsetLimit);
            fillerTimestampMs = timestampMs;
        }
    }

    /** Copies a Kafka batch that starts at {@link #nextOffset}. */
    public void add(ByteBuffer batch, KafkaBatchValidator.Valid valid) {
        writeFiller();
        int length = batch.limit();
        int prefix = KafkaBatch.prefixBytes(length);
        int at = reserve(prefix + length);
        ByteBuffer copy = entries.slice(at + prefix, length).put(0, batch, 0, length);
        clearProducer(copy, KEPT_ATTRIBUTES);
        if ((copy.getShort(KafkaBatch.ATTRIBUTES) & BatchLayout.APPEND_TIMESTAMPS) == 0) {
            copy.putLong(KafkaBatch.MAX_TIMESTAMP_MS, valid.maxTimestampMs());
        }
        KafkaBatch.updateCrc(copy);
        KafkaBatch.wrapInPlace(entries, at + prefix, length, valid.uncompressedSize());
        onWritten(at);
    }

    /**
     * Re-encodes the records from {@link #nextOffset} on, of a Kafka batch that is irregular or starts earlier.
     *
     * @param plain the batch's records, decompressed
     * @throws CorruptBatchException if they are invalid or too large; nothing is added then
     */
    public void addConverted(ByteBuffer batch, Codec codec, ByteBuffer plain, int batchBytesMax) {
        int length = KafkaBatch.HEADER_BYTES + plain.remaining();
        int prefix = KafkaBatch.prefixBytes(length);
        ByteBuffer copy = ByteBuffer.allocate(prefix + length)
                .put(prefix, batch, 0, KafkaBatch.HEADER_BYTES)
                .put(prefix + KafkaBatch.HEADER_BYTES, plain, plain.position(), plain.remaining());
        clearProducer(copy.slice(prefix, length), KEPT_ATTRIBUTES & ~BatchLayout.CODEC_MASK);
        BatchView source = BatchView.at(KafkaBatch.wrapInPlace(copy, prefix, length, plain.remaining()), 0);
        BatchPatch.assignFields(source, batch.getLong(KafkaBatch.BASE_OFFSET), 0, 0);
        ByteBuffer entry = BatchRewrite.suffix(source, codec, nextOffset);
        if (entry == null) {
            skipTo(source.nextOffset(), source.maxTimestampMs());
            return;
        }
        BatchDefect defect = entry.limit() > batchBytesMax
                ? BatchValidator.batchTooLarge(entry.limit(), batchBytesMax)
                : BatchCheck.storedRegion(entry);
        if (defect != null) {
            throw new CorruptBatchException(defect);
        }
        writeFiller();
        int at = reserve(entry.limit());
        entries.put(at, entry, 0, entry.limit());
        onWritten(at);
    }

    /** Copies a stored batch of committed records that starts at {@link #nextOffset}, and keeps its append time. */
    public void addStored(BatchView batch) {
        writeFiller();
        int at = reserve(batch.sizeBytes());
        BatchView copy = BatchView.at(entries.put(at, batch.buffer(), batch.position(), batch.sizeBytes()), at);
        if (copy.isTransactional()) {
            BatchPatch.transactional(copy, false);
        }
        if (copy.isKafkaEncoded()) {
            BatchPatch.kafkaProducer(
                    copy, BatchLayout.NO_PRODUCER_ID, BatchLayout.NO_PRODUCER_EPOCH, BatchLayout.NO_SEQUENCE);
        } else {
            BatchPatch.producer(
                    copy, BatchLayout.NO_PRODUCER_ID, BatchLayout.NO_PRODUCER_EPOCH, BatchLayout.NO_SEQUENCE);
        }
        onWritten(at);
        BatchPatch.assign(copy, batch.baseOffset(), 0, batch.appendTimeMs());
    }

    private static void clearProducer(ByteBuffer batch, int keptAttributes) {
        batch.putShort(KafkaBatch.ATTRIBUTES, (short) (batch.getShort(KafkaBatch.ATTRIBUTES) & keptAttributes))
                .putLong(KafkaBatch.PRODUCER_ID, BatchLayout.NO_PRODUCER_ID)
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) BatchLayout.NO_PRODUCER_EPOCH)
                .putInt(KafkaBatch.BASE_SEQUENCE, BatchLayout.NO_SEQUENCE);
    }

    private void writeFiller() {
        if (writtenEnd < nextOffset) {
            int at = reserve(KafkaBatch.prefixBytes(0));
            new BatchFields()
                    .counts((int) (nextOffset - writtenEnd - 1), 0, 0)
                    .timestamps(BatchRewrite.NO_TIMESTAMP, fillerTimestampMs)
                    .writeAround(entries.array(), at, 0);
            onWritten(at);
        }
    }

    /** Returns the position of the reserved bytes. May replace {@link #entries}. */
    private int reserve(int bytes) {
        int at = entries.position();
        if (entries.remaining() < bytes) {
            entries = ByteBuffer.allocate(at + at / 2 + bytes).put(entries.flip());
        }
        entries.position(at + bytes);
        return at;
    }

    private void onWritten(int position) {
        BatchView entry = BatchView.at(entries, position);
        BatchPatch.assignFields(entry, writtenEnd, 0, 0);
        records += entry.recordCount();
        writtenEnd = entry.nextOffset();
        nextOffset = writtenEnd;
    }

    public long nextOffset() {
        return nextOffset;
    }

    /** Of the entries so far, without a filler after them. */
    public int sizeBytes() {
        return entries.position();
    }

    public long records() {
        return records;
    }

    /** Returns the entries. Their checksums are valid once the log has called {@link BatchPatch#assign}. */
    public ByteBuffer finish() {
        writeFiller();
        return entries.flip();
    }
}
