package io.flotilla.gateway.consume;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.gateway.stream.ResponseArrays;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.filter.Verdict;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.ConsumedRecordWriter;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.UnreadableRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serializes the records of one response within its size limits, and advances their partitions' positions. */
final class Delivery {
    /** Response bytes reserved for one entry of next_offsets, or for the two delivery ids of a ConsumeResponse. */
    static final int PARTITION_OVERHEAD_BYTES = 24;

    /** Decoded headers take far more heap than wire bytes, so they count extra towards the target size. */
    private static final int HEADER_HEAP_BYTES = 64;

    /** gRPC buffers this much for a stream whatever the size of its responses. */
    private static final int TARGET_BYTES_MIN = 32 << 10;

    /** Takes an event loop for about half a millisecond. Smaller responses cost more CPU per record. */
    private static final int TARGET_BYTES_MAX = 512 << 10;

    /** The loop's other streams run after this much is read or decompressed, even if little of it is delivered. */
    private static final int READ_BYTES_MAX = 1 << 20;

    /** Headers that take more than this in the log are never decoded into objects. */
    static final int DECODED_HEADERS_BYTES_MAX = 256 << 10;

    /** Lower for a stream that decodes, which takes some 30 microseconds of the loop per kilobyte. */
    private static final int DECODING_TARGET_BYTES_MAX = 128 << 10;

    /** A filter lets the loop's other streams run after reading this much, even if it has selected nothing. */
    private static final int FILTERED_BYTES_MAX = 128 << 10;

    /** What a record counts for a filter besides its bytes, so that empty records are not free. */
    private static final int FILTERED_RECORD_BYTES = 32;

    private static final ConsumedRecord TOO_MANY_HEADERS = ConsumedRecord.newBuilder()
            .setDecodeError("a record with over " + DECODED_HEADERS_BYTES_MAX + " bytes of headers is not decoded")
            .build();

    private final ConsumeMemory memory;
    private final @Nullable FeedDecoder decoder;
    private final @Nullable FeedFilter filter;
    private final int recordsMax;
    private final int messageBytesMax;
    private final int targetBytes;
    private final List<Range> ranges = new ArrayList<>();
    private @Nullable Range last;
    private @Nullable EncodedRecord encoded;
    private @Nullable ConsumedRecord large;
    private byte @Nullable [] array;
    private int arrayBytes;
    private int recordCount;
    private long bytes;
    private long readBytes;
    private long filteredBytes;
    private final List<UnreadableRecord> unreadable = new ArrayList<>();
    private int skippedRecords;
    private long skippedBytes;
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
    Delivery(
            ConsumeMemory memory,
            int recordsMax,
            int messageBytesMax,
            long deliveredBytes,
            @Nullable FeedDecoder decoder,
            @Nullable FeedFilter filter) {
        this.filter = filter;
        this.decoder = decoder;
        this.memory = memory;
        this.recordsMax = recordsMax;
        this.messageBytesMax = messageBytesMax;
        long allowance = Math.max(memory.budget().responseAllowance(), deliveredBytes / 4);
        int targetBytesMax = decoder == null ? TARGET_BYTES_MAX : DECODING_TARGET_BYTES_MAX;
        this.targetBytes =
                (int) Math.min(Math.min(messageBytesMax, targetBytesMax), Math.max(TARGET_BYTES_MIN, allowance));
    }

    /**
     * Adds or skips the current record of {@code stored}. Returns false if it has to wait for a later response.
     *
     * @throws FlotillaException if it fits no response
     */
    boolean add(PartitionPosition partition, ConsumedRecordWriter writer, RecordReader stored, int epoch) {
        Verdict verdict = filter == null ? Verdict.SELECTED : filter.test(stored, this);
        if (verdict == null) {
            return false;
        } else if (!verdict.isSelected()) {
            return leaveOut(partition, stored, epoch, verdict.problem());
        }
        boolean manyHeaders = stored.overheadBytes() > DECODED_HEADERS_BYTES_MAX;
        if (manyHeaders && (bytes > 0 || !makeRoom(stored.sizeBytes()))) {
            return false; // before the headers are parsed
        } else if (decoder != null && !manyHeaders) {
            return decoder.addTo(this, partition, stored, epoch);
        }
        int messageBytes = writer.messageBytes(stored);
        int size = ConsumedRecordWriter.fieldBytes(messageBytes) + overheadBytes(partition);
        long offset = stored.offset();
        if (!admit(partition, offset, size)) {
            return false;
        }
        if (manyHeaders) {
            boolean marked = decoder != null && size + TOO_MANY_HEADERS.getSerializedSize() < messageBytesMax;
            encoded = EncodedRecord.of(
                    marked ? TOO_MANY_HEADERS : ConsumedRecord.getDefaultInstance(), writer, stored, messageBytes);
        } else if (size > ResponseArrays.ARRAY_BYTES) {
            large = decode(partition, stored);
        } else {
            arrayBytes = writer.writeField(stored, messageBytes, array(), arrayBytes);
        }
        onAdded(partition, offset, epoch, size, stored.headerCount());
        return true;
    }

    /** As the other {@code add}, for a record that has passed the decoder. */
    boolean add(PartitionPosition partition, ConsumedRecord record, int epoch) {
        int fieldBytes = ConsumedRecordWriter.fieldBytes(record.getSerializedSize());
        int size = fieldBytes + overheadBytes(partition);
        long offset = record.getOffset();
        if (!admit(partition, offset, size)) {
            return false;
        } else if (size > ResponseArrays.ARRAY_BYTES) {
            large = record;
        } else {
            try {
                CodedOutputStream.newInstance(array(), arrayBytes, fieldBytes)
                        .writeMessage(ReadResponse.RECORDS_FIELD_NUMBER, record);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            arrayBytes += fieldBytes;
        }
        onAdded(partition, offset, epoch, size, record.getHeadersCount());
        return true;
    }

    /** As the other {@code add}, for the entries of a chunk from the partition's position on. */
    boolean add(PartitionPosition partition, RecordChunk chunk) {
        int first = chunk.indexOf(partition.offset);
        int end = first;
        int recordsBefore = recordCount;
        while (end < chunk.count() && chunk.offset(end) < partition.endOffset && addEntry(partition, chunk, end)) {
            end++;
        }
        if (recordCount > recordsBefore) {
            arrayBytes = chunk.copyTo(first, end, array(), arrayBytes);
        }
        return end == chunk.count()
                || (chunk.offset(end) >= partition.endOffset
                        && skipTo(partition, partition.endOffset, chunk.epoch(end)));
    }

    private boolean addEntry(PartitionPosition partition, RecordChunk chunk, int entry) {
        long offset = chunk.offset(entry);
        if (chunk.isGap(entry)) {
            return skipTo(partition, offset + 1, chunk.epoch(entry));
        }
        int size = chunk.fieldBytes(entry) + overheadBytes(partition);
        if (isFull() || !admit(partition, offset, size)) {
            return false;
        }
        onAdded(partition, offset, chunk.epoch(entry), size, chunk.headerCount(entry));
        return true;
    }

    /** Whether a record of this size may be added now. */
    private boolean admit(PartitionPosition partition, long offset, int size) {
        if (bytes > 0 && bytes + size > targetBytes) {
            return false;
        } else if (size > messageBytesMax) {
            throw Limits.tooLarge("the record at offset " + offset + " of " + partition.name, size, messageBytesMax);
        }
        return recordCount > 0 || makeRoom(size);
    }

    private void onAdded(PartitionPosition partition, long offset, int epoch, int size, int headerCount) {
        recordCount++;
        bytes += size + (long) headerCount * HEADER_HEAP_BYTES;
        advance(partition, offset, offset + 1, epoch);
    }

    private byte[] array() {
        if (array == null) {
            array = memory.responses().take();
        }
        return array;
    }

    /** The size of the partition's largest record that fits a response of its own. */
    int recordBytesMax(PartitionPosition partition) {
        int tagAndLengthBytes = 1 + CodedOutputStream.computeUInt32SizeNoTag(messageBytesMax);
        return messageBytesMax - tagAndLengthBytes - PARTITION_OVERHEAD_BYTES - partition.tokenBytes;
    }

    /** Shares the memory of the batch, because serializing the record would take up to 64 MiB that are not leased. */
    static ConsumedRecord decode(PartitionPosition partition, RecordReader stored) {
        ConsumedRecord.Builder record = ConsumedRecord.newBuilder()
                .setTopic(partition.name.topic())
                .setPartition(partition.name.partition())
                .setOffset(stored.offset())
                .setTimestampMs(stored.timestampMs());
        share(stored.key(), record::setKey);
        share(stored.value(), record::setValue);
        for (RecordHeader header : stored.headers()) {
            Header.Builder decoded = Header.newBuilder().setKey(header.key());
            share(header.value(), decoded::setValue);
            record.addHeaders(decoded);
        }
        return record.build();
    }

    /**
     * Direct memory is copied: it is pooled, and may be reused before the response is sent. So is a small field, which
     * would keep a far larger batch alive.
     */
    private static void share(@Nullable ByteBuffer bytes, Consumer<ByteString> field) {
        if (bytes != null) {
            boolean copied = bytes.isDirect() || bytes.remaining() <= ResponseArrays.ARRAY_BYTES;
            field.accept(copied ? ByteString.copyFrom(bytes) : UnsafeByteOperations.unsafeWrap(bytes));
        }
    }

    private int overheadBytes(PartitionPosition partition) {
        boolean inToken = last != null && last.partition == partition && last.end > last.start;
        return PARTITION_OVERHEAD_BYTES + (inToken ? 0 : partition.tokenBytes);
    }

    private boolean makeRoom(int size) {
        outOfMemory = !memory.budget().makeRoom(Math.max(size, targetBytes));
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

    /** @param problem why the filter cannot read the record; null if it has skipped it */
    private boolean leaveOut(PartitionPosition partition, RecordReader stored, int epoch, @Nullable String problem) {
        UnreadableRecord report = problem == null
                ? null
                : UnreadableRecord.newBuilder()
                        .setPartition(partition.name.partition())
                        .setOffset(stored.offset())
                        .setReason(problem)
                        .build();
        int size = report == null ? 0 : ConsumedRecordWriter.fieldBytes(report.getSerializedSize());
        if (report != null && bytes > 0 && bytes + size + PARTITION_OVERHEAD_BYTES > targetBytes) {
            return false;
        } else if (last != null && last.partition == partition) {
            partition.offset = stored.offset() + 1;
            partition.epoch = epoch;
        } else if (!skipTo(partition, stored.offset() + 1, epoch)) {
            return false;
        }
        if (report == null) {
            skippedRecords++;
        } else {
            unreadable.add(report);
        }
        bytes += size;
        skippedBytes += stored.sizeBytes() + FILTERED_RECORD_BYTES;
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

    void onRead(long batchBytes) {
        readBytes += batchBytes;
    }

    void onFiltered(long readBytes) {
        filteredBytes += readBytes + FILTERED_RECORD_BYTES;
    }

    boolean isFull() {
        return encoded != null
                || recordCount == recordsMax
                || bytes >= targetBytes
                || filteredBytes >= FILTERED_BYTES_MAX
                || readBytes > READ_BYTES_MAX;
    }

    int roomRecords() {
        return recordsMax - recordCount;
    }

    long roomBytes() {
        return targetBytes - bytes;
    }

    /** Whether the node has no room for another response now. */
    boolean isOutOfMemory() {
        return outOfMemory;
    }

    long bytes() {
        return bytes;
    }

    int recordCount() {
        return recordCount;
    }

    int skippedRecords() {
        return skippedRecords;
    }

    List<UnreadableRecord> unreadable() {
        return unreadable;
    }

    /** Includes the unreadable records. */
    long skippedBytes() {
        return skippedBytes;
    }

    /** The serialized records; none if there is a {@link #largeRecord} or an {@link #encodedRecord}. */
    RegionBytes takeRecords() {
        RegionBytes records =
                array == null ? RegionBytes.NONE : memory.responses().region(array, arrayBytes);
        array = null;
        return records;
    }

    /** The only record if it is too large for a recycled array; otherwise empty. */
    List<ConsumedRecord> largeRecord() {
        return large == null ? List.of() : List.of(large);
    }

    /** The {@link EncodedRecord} as unknown fields to set on the response; empty if there is none. */
    UnknownFieldSet encodedRecord() {
        return encoded == null ? UnknownFieldSet.getDefaultInstance() : encoded.asRecordsField();
    }

    List<Range> ranges() {
        return ranges;
    }
}
