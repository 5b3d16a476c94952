package io.flotilla.kafka.record;

import io.flotilla.broker.coordinator.share.AcquireResult;
import io.flotilla.broker.coordinator.share.ShareLogReader;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.jspecify.annotations.Nullable;

/**
 * Reads the batches that hold the locked records of one ShareFetch response, up to its size limit. The client skips
 * their other records. They are copied to the heap, since redelivered records can be anywhere in the log. They lose
 * their delay header, which would delay a result that copies it. Used by one thread, which it blocks.
 */
public final class AcquiredBatchReader {
    private final SliceReader.Options options;
    private final int bytesMax;
    private final SliceReader.Step step;
    private int bytes;

    /**
     * @param nextOffset the locked records from this offset on are not in the batches
     * @param failure why, unless the response is full
     */
    public record Batches(
            MemoryRecords records,
            long nextOffset,
            @Nullable FlotillaError failure) {}

    /** @param bytesMax at least 1; the response's first batch may exceed it */
    public AcquiredBatchReader(boolean recompress, int bytesMax, long nowNanos) {
        this.options = new SliceReader.Options(recompress, /* zstdAllowed= */ true, /* omitsDelays= */ true);
        this.bytesMax = bytesMax;
        this.step = new SliceReader.Step(Long.MAX_VALUE, false, nowNanos);
    }

    /** Reads the next partition of the response. */
    public Batches read(AcquireResult.Locked locked) {
        List<Acquisition.Delivery> records = locked.acquisition().records();
        List<ByteBuffer> parts = new ArrayList<>();
        long nextOffset = 0;
        FlotillaError failure = null;
        for (int i = 0; i < records.size() && bytes < bytesMax && failure == null; i++) {
            long first = records.get(i).offset();
            if (first < nextOffset
                    || (i > 0 && first >= locked.reader().log().view().logEnd())) { // of a remote chunk
                continue;
            }
            try (LogSlice slice = slice(locked.reader(), first, runEnd(records, i))) {
                var read = new HeapRecords();
                var reader = new SliceReader(slice, read, options);
                int left = bytesMax - bytes;
                reader.read(
                        new SliceReader.Limit(bytes == 0 ? Integer.MAX_VALUE : left, left),
                        SliceReader.Limit.NONE,
                        step);
                reader.finish();
                failure = reader.failure();
                if (read.sizeInBytes() == 0) {
                    break;
                }
                parts.add(read.batches());
                bytes += read.sizeInBytes();
                nextOffset = reader.nextOffset();
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                failure = FlotillaError.notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be read: " + e.getMessage());
            } catch (FlotillaException e) {
                failure = e.error();
            }
        }
        return new Batches(MemoryRecords.readableRecords(join(parts)), nextOffset, failure);
    }

    /** The offset after the consecutive records that start at this index. */
    private static long runEnd(List<Acquisition.Delivery> records, int from) {
        long end = records.get(from).offset();
        for (int i = from; i < records.size() && records.get(i).offset() == end; i++) {
            end++;
        }
        return end;
    }

    /** The whole batches below the end, or else the one batch that spans it. */
    private LogSlice slice(ShareLogReader log, long first, long end) {
        LogSlice whole = log.slice(first, bytesMax - bytes, end);
        if (!whole.isEmpty()) {
            return whole;
        }
        whole.close();
        return log.slice(first, 0, log.readableEnd());
    }

    private static ByteBuffer join(List<ByteBuffer> parts) {
        if (parts.size() == 1) {
            return parts.get(0);
        }
        ByteBuffer joined = ByteBuffer.allocate(
                parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(joined::put);
        return joined.flip();
    }

    private static final class HeapRecords implements StoredRecords {
        private ByteBuffer buffer = ByteBuffer.allocate(0);
        private int size;

        @Override
        public void addCopy(ByteBuffer source, int position, int length, int expectedBytes) {
            if (size + length > buffer.capacity()) {
                buffer = ByteBuffer.allocate(size + Math.max(size / 2, Math.max(length, expectedBytes)))
                        .put(0, buffer, 0, size);
            }
            buffer.put(size, source, position, length);
            size += length;
        }

        @Override
        public int memoryBytes() {
            return buffer.capacity();
        }

        ByteBuffer batches() {
            return buffer.slice(0, size);
        }

        @Override
        public int sizeInBytes() {
            return size;
        }

        @Override
        public RecordsSend<? extends BaseRecords> toSend() {
            return MemoryRecords.readableRecords(batches()).toSend();
        }

        @Override
        public void close() {}
    }
}
