package io.flotilla.gateway.consume;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.gateway.stream.ResponseArrays;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.ConsumedRecordWriter;
import io.flotilla.model.record.payload.RecordReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive offsets of a partition, verified and serialized as the {@code records} field of a response. A delivery
 * can take any range of its entries. An entry is a record, or a gap that ends a batch whose last offset has no record.
 *
 * <p>The result of {@link #encode} belongs to its thread, which reuses it at the next call. A {@link #copyFrom copy} is
 * never modified, so any thread may read it.
 */
final class RecordChunk {
    /** Encoding stops after the batch that reaches this size, so that the bytes stay in the processor's cache. */
    static final int TARGET_BYTES = 128 << 10;

    /** Decompressing more would take an event loop for over a millisecond. */
    static final int DECOMPRESSED_BYTES_MAX = 256 << 10;

    private static final int BYTES_MAX = ResponseArrays.ARRAY_BYTES;
    private static final int GAP = -1;

    /** Heap estimates. */
    private static final int CHUNK_OVERHEAD_BYTES = 256;

    private static final int ENTRY_BYTES = Long.BYTES + 3 * Integer.BYTES;

    private static final ThreadLocal<RecordChunk> SCRATCH =
            ThreadLocal.withInitial(() -> new RecordChunk(new byte[BYTES_MAX], 1_024));

    private final byte[] bytes;

    // For each entry: its offset, the position after its bytes, its leader epoch, and its header count or GAP.
    private long[] offsets;
    private int[] ends;
    private int[] epochs;
    private int[] headerCounts;

    private int count;

    /** At most the offset of the first entry. The offsets between them have no records. */
    private long startOffset;

    private int storedBytes;

    private RecordChunk(byte[] bytes, int capacity) {
        this.bytes = bytes;
        this.offsets = new long[capacity];
        this.ends = new int[capacity];
        this.epochs = new int[capacity];
        this.headerCounts = new int[capacity];
    }

    /**
     * Encodes the leading batches of a slice, from an offset in the first. It stops before a batch that is corrupt, and
     * before one that is too large or malformed, which only {@link FetchedBatches} handles.
     *
     * @param readBytes how much to read; the batch that crosses this is completed
     * @return has no entries if it stopped before the first batch
     * @throws CorruptLogException if the first batch is corrupt
     */
    static RecordChunk encode(LogSlice slice, long fromOffset, int readBytes, ConsumedRecordWriter writer) {
        RecordChunk chunk = SCRATCH.get();
        chunk.count = 0;
        chunk.storedBytes = 0;
        chunk.startOffset = fromOffset;
        var cursor = new SliceCursor(slice);
        cursor.readAhead(readBytes);
        try {
            while (chunk.storedBytes < readBytes && chunk.sizeBytes() < TARGET_BYTES) {
                BatchView batch = nextBatch(cursor);
                if (batch == null || !chunk.add(batch, slice.aborted().contains(batch), writer)) {
                    break;
                }
                chunk.storedBytes = cursor.end();
            }
        } catch (CorruptLogException e) {
            if (chunk.count == 0) {
                throw e;
            }
        }
        return chunk;
    }

    /** Null at the end of the slice, and for a batch that is too large. */
    private static @Nullable BatchView nextBatch(SliceCursor cursor) {
        BatchView batch = cursor.nextVerified(BYTES_MAX);
        if (batch != null) {
            return batch;
        }
        BatchView header = cursor.next();
        cursor.readAhead(0);
        return header == null || header.sizeBytes() > BYTES_MAX ? null : cursor.readBatch();
    }

    /** Adds the whole batch and returns true, or adds nothing. */
    private boolean add(BatchView batch, boolean aborted, ConsumedRecordWriter writer) {
        int before = count;
        if (!aborted && !batch.isControl() && !addRecords(batch, writer)) {
            count = before;
            return false;
        }
        if (count == 0 || endOffset() < batch.nextOffset()) {
            addEntry(batch.lastOffset(), sizeBytes(), batch.leaderEpoch(), GAP);
        }
        return true;
    }

    private boolean addRecords(BatchView batch, ConsumedRecordWriter writer) {
        if (batch.codec() != Codec.NONE && batch.uncompressedSize() > DECOMPRESSED_BYTES_MAX) {
            return false;
        }
        int epoch = batch.leaderEpoch();
        int end = sizeBytes();
        try {
            for (RecordReader record = RecordReader.of(batch); record.next(); ) {
                if (record.offset() < startOffset) {
                    continue;
                } else if (record.overheadBytes() > Delivery.DECODED_HEADERS_BYTES_MAX) {
                    return false;
                }
                int messageBytes = writer.messageBytes(record);
                if (ConsumedRecordWriter.fieldBytes(messageBytes) > BYTES_MAX - end) {
                    return false;
                }
                end = writer.writeField(record, messageBytes, bytes, end);
                addEntry(record.offset(), end, epoch, record.headerCount());
            }
            return true;
        } catch (CorruptBatchException malformed) {
            return false;
        }
    }

    private void addEntry(long offset, int end, int epoch, int headerCount) {
        if (count == offsets.length) {
            offsets = Arrays.copyOf(offsets, 2 * count);
            ends = Arrays.copyOf(ends, 2 * count);
            epochs = Arrays.copyOf(epochs, 2 * count);
            headerCounts = Arrays.copyOf(headerCounts, 2 * count);
        }
        offsets[count] = offset;
        ends[count] = end;
        epochs[count] = epoch;
        headerCounts[count++] = headerCount;
    }

    /** A chunk with the entries from an offset on, which is before {@link #endOffset}. */
    RecordChunk copyFrom(long offset) {
        int first = indexOf(offset);
        int start = start(first);
        var copy = new RecordChunk(Arrays.copyOfRange(bytes, start, sizeBytes()), count - first);
        for (int i = first; i < count; i++) {
            copy.addEntry(offsets[i], ends[i] - start, epochs[i], headerCounts[i]);
        }
        copy.startOffset = offset;
        copy.storedBytes = storedBytes;
        return copy;
    }

    /** The heap that {@link #copyFrom} takes. */
    long heapBytesFrom(long offset) {
        int first = indexOf(offset);
        return CHUNK_OVERHEAD_BYTES + sizeBytes() - start(first) + (long) ENTRY_BYTES * (count - first);
    }

    /** The first entry at or after the offset. */
    int indexOf(long offset) {
        int found = Arrays.binarySearch(offsets, 0, count, offset);
        return found >= 0 ? found : -found - 1;
    }

    /**
     * Copies the bytes of the entries from {@code first} to before {@code end}, and returns the position after them.
     */
    int copyTo(int first, int end, byte[] target, int position) {
        int length = start(end) - start(first);
        System.arraycopy(bytes, start(first), target, position, length);
        return position + length;
    }

    private int start(int entry) {
        return entry == 0 ? 0 : ends[entry - 1];
    }

    int count() {
        return count;
    }

    int sizeBytes() {
        return start(count);
    }

    /** The size in the log of the batches that were encoded. */
    int storedBytes() {
        return storedBytes;
    }

    long startOffset() {
        return startOffset;
    }

    /** The offset after the last batch. */
    long endOffset() {
        return offsets[count - 1] + 1;
    }

    long offset(int entry) {
        return offsets[entry];
    }

    boolean isGap(int entry) {
        return headerCounts[entry] == GAP;
    }

    int fieldBytes(int entry) {
        return ends[entry] - start(entry);
    }

    int epoch(int entry) {
        return epochs[entry];
    }

    int headerCount(int entry) {
        return headerCounts[entry];
    }
}
