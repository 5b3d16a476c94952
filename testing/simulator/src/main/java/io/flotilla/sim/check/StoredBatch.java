package io.flotilla.sim.check;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One batch as stored in a segment file. Immutable. */
public final class StoredBatch {
    /** The value of a record that is missing, or that no simulated producer wrote. */
    public static final long NO_VALUE = -1;

    private final BatchView view;
    private final long baseOffset;
    private final long nextOffset;
    private final int leaderEpoch;
    private final long hash;
    private @Nullable List<StoredRecord> records;

    StoredBatch(BatchView view) {
        this.view = view;
        this.baseOffset = view.baseOffset();
        this.nextOffset = view.nextOffset();
        this.leaderEpoch = view.leaderEpoch();
        this.hash = (long) view.crc() << 32 | view.headerCrc() & 0xffff_ffffL;
    }

    /** The batch's bytes, in a copy of the segment file. */
    public BatchView view() {
        return view;
    }

    public long baseOffset() {
        return baseOffset;
    }

    /** Offset after its last record. */
    public long nextOffset() {
        return nextOffset;
    }

    public int leaderEpoch() {
        return leaderEpoch;
    }

    public int sizeBytes() {
        return view.sizeBytes();
    }

    public boolean isMarker() {
        return view.isControl();
    }

    /** Reads a batch for which {@link #isMarker} holds. */
    public TransactionMarker marker() {
        return TransactionMarker.of(view);
    }

    /** Whether it holds records whose outcome depends on a marker. */
    public boolean isTransactional() {
        return view.isTransactional() && !isMarker();
    }

    /** -1 for a producer that is not idempotent. */
    public long producerId() {
        return view.producerId();
    }

    public int producerEpoch() {
        return view.producerEpoch();
    }

    public int baseSequence() {
        return view.baseSequence();
    }

    public int lastSequence() {
        return view.lastSequence();
    }

    /** A hash of the base offset, leader epoch, append time and records. */
    public long hash() {
        return hash;
    }

    /** The records in offset order; compaction may have removed some. */
    public List<StoredRecord> records() {
        List<StoredRecord> known = records;
        if (known == null) {
            known = new ArrayList<>();
            RecordReader reader = RecordReader.of(view);
            while (reader.next()) {
                known.add(
                        isMarker()
                                ? new StoredRecord(reader.offset(), StoredRecord.NO_KEY, NO_VALUE)
                                : new StoredRecord(reader.offset(), key(reader.key()), number(reader.value())));
            }
            records = known;
        }
        return known;
    }

    /** Whether compaction has removed none of its records. */
    public boolean isWhole() {
        return records().size() == nextOffset - baseOffset;
    }

    /**
     * Whether the two have the same records, and the cleaner has cleared one's transactional bit or set its horizon.
     */
    public boolean differsByCleaning(StoredBatch other) {
        return (isTransactional() != other.isTransactional() || view.deleteHorizonMs() != other.view.deleteHorizonMs())
                && producerId() == other.producerId()
                && records().equals(other.records());
    }

    /** The record at an offset within the batch; empty if compaction removed it. */
    public Optional<StoredRecord> recordAt(long offset) {
        return isWhole()
                ? Optional.of(records().get((int) (offset - baseOffset)))
                : records().stream().filter(record -> record.offset() == offset).findFirst();
    }

    /** The value at an offset within the batch, or {@link #NO_VALUE}. */
    public long valueAt(long offset) {
        return recordAt(offset).map(StoredRecord::value).orElse(NO_VALUE);
    }

    private static int key(@Nullable ByteBuffer key) {
        if (key == null) {
            return StoredRecord.NO_KEY;
        }
        return key.remaining() == Integer.BYTES ? key.getInt(key.position()) : key.hashCode() & Integer.MAX_VALUE;
    }

    private static long number(@Nullable ByteBuffer value) {
        return value == null || value.remaining() < Long.BYTES ? NO_VALUE : value.getLong(value.position());
    }

    @Override
    public String toString() {
        return "[" + baseOffset + ".." + (nextOffset - 1) + "] epoch " + leaderEpoch + " hash " + Long.toHexString(hash)
                + (isMarker() ? " " + marker() : isTransactional() ? " (transactional)" : "");
    }
}
