package io.flotilla.gateway.consume;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.RecordReader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the records of one response within its size limits, and advances their partitions' positions. */
final class Delivery {
    /** Response bytes reserved for one entry of next_offsets, or for the two delivery ids of a ConsumeResponse. */
    private static final int PARTITION_OVERHEAD_BYTES = 24;

    /** Headers take far more heap than wire bytes, so they count extra towards the target size. */
    private static final int HEADER_HEAP_BYTES = 64;

    /** gRPC buffers this much for a stream whatever the size of its responses. */
    private static final int TARGET_BYTES_MIN = 32 << 10;

    private static final int TARGET_BYTES_MAX = 1 << 20;

    private final MemoryBudget budget;
    private final int recordsMax;
    private final int messageBytesMax;
    private final int targetBytes;
    private final List<ConsumedRecord> records = new ArrayList<>();
    private final List<Range> ranges = new ArrayList<>();
    private @Nullable Range last;
    private @Nullable EncodedRecord encoded;
    private long bytes;
    private long retainedBytes;
    private boolean outOfMemory;

    /** Records with consecutive offsets from {@code start} to before {@code end}. Empty if it only skips a gap. */
    static final class Range {
        final PartitionPosition partition;
        final int epoch;
        long start;
        long end;

        Range(PartitionPosition partition, long start, int epoch) {
            this.partition = partition;
            this.epoch = epoch;
            this.start = start;
            this.end = start;
        }
    }

    /**
     * @param deliveredBytes the bytes that the client has read so far; more allow larger responses when memory is short
     */
    Delivery(MemoryBudget budget, int recordsMax, int messageBytesMax, long deliveredBytes) {
        this.budget = budget;
        this.recordsMax = recordsMax;
        this.messageBytesMax = messageBytesMax;
        long allowance = Math.max(budget.responseAllowance(), deliveredBytes / 4);
        this.targetBytes =
                (int) Math.min(Math.min(messageBytesMax, TARGET_BYTES_MAX), Math.max(TARGET_BYTES_MIN, allowance));
    }

    /**
     * Returns false if the record has to wait for a later response.
     *
     * @throws FlotillaException if it fits no response
     */
    boolean add(PartitionPosition partition, ConsumedRecord record, int epoch) {
        int size = CodedOutputStream.computeMessageSize(ReadResponse.RECORDS_FIELD_NUMBER, record)
                + overheadBytes(partition);
        if (bytes > 0 && bytes + size > targetBytes) {
            return false;
        }
        checkSize(partition, record, size);
        if (records.isEmpty() && !makeRoom(size)) {
            return false;
        }
        records.add(record);
        bytes += size + (long) record.getHeadersCount() * HEADER_HEAP_BYTES;
        advance(partition, record.getOffset(), record.getOffset() + 1, epoch);
        return true;
    }

    /**
     * Like {@link #add}, for a record that gets a response of its own as an {@link EncodedRecord}.
     *
     * @param fields the record without its headers, which are read from the current record of {@code stored}
     */
    boolean addEncoded(PartitionPosition partition, ConsumedRecord fields, RecordReader stored, int epoch) {
        if (bytes > 0 || !makeRoom(stored.sizeBytes())) {
            return false;
        }
        EncodedRecord record = EncodedRecord.of(fields, stored);
        int size = CodedOutputStream.computeUInt32Size(ReadResponse.RECORDS_FIELD_NUMBER, record.sizeBytes())
                + record.sizeBytes()
                + overheadBytes(partition);
        checkSize(partition, fields, size);
        encoded = record;
        bytes += size;
        advance(partition, fields.getOffset(), fields.getOffset() + 1, epoch);
        return true;
    }

    private int overheadBytes(PartitionPosition partition) {
        boolean inToken = last != null && last.partition == partition && last.end > last.start;
        return PARTITION_OVERHEAD_BYTES + (inToken ? 0 : partition.tokenBytes);
    }

    private void checkSize(PartitionPosition partition, ConsumedRecord record, int size) {
        if (size > messageBytesMax) {
            throw Limits.tooLarge(
                    "the record at offset " + record.getOffset() + " of " + partition.name, size, messageBytesMax);
        }
    }

    private boolean makeRoom(int size) {
        outOfMemory = !budget.makeRoom(Math.max(size, targetBytes));
        return !outOfMemory;
    }

    /** Moves over offsets without records; returns false if that has to wait for a later response. */
    boolean skipTo(PartitionPosition partition, long offset, int epoch) {
        if (offset > partition.offset) {
            if (bytes + PARTITION_OVERHEAD_BYTES > targetBytes) {
                return false;
            }
            bytes += PARTITION_OVERHEAD_BYTES;
            advance(partition, offset, offset, epoch);
        }
        return true;
    }

    private void advance(PartitionPosition partition, long start, long end, int epoch) {
        if (last == null || last.partition != partition || last.end != start || last.epoch != epoch) {
            last = new Range(partition, start, epoch);
            ranges.add(last);
        }
        last.end = end;
        partition.offset = end;
        partition.epoch = epoch;
    }

    /** Counts a decompressed batch whose lease is released but which this response's records still reference. */
    void retain(long batchBytes) {
        retainedBytes += batchBytes;
    }

    boolean isFull() {
        return encoded != null
                || records.size() == recordsMax
                || bytes >= targetBytes
                || retainedBytes > TARGET_BYTES_MAX;
    }

    /** Whether the node has no room for another response now. */
    boolean isOutOfMemory() {
        return outOfMemory;
    }

    long bytes() {
        return bytes;
    }

    int recordCount() {
        return encoded == null ? records.size() : 1;
    }

    /** Excludes {@link #encodedRecord}. */
    List<ConsumedRecord> records() {
        return records;
    }

    /** The {@link EncodedRecord} as unknown fields to set on the response; empty if there is none. */
    UnknownFieldSet encodedRecord() {
        return encoded == null ? UnknownFieldSet.getDefaultInstance() : encoded.asRecordsField();
    }

    List<Range> ranges() {
        return ranges;
    }
}
