package io.flotilla.kafka.record;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.VerifiedSlice;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/**
 * Turns one log slice into the records of a fetch response, in the cheapest of three ways:
 *
 * <ol>
 *   <li>Large Kafka-encoded batches are sent from the file. Of a trusted slice only their headers are read; any other
 *       is verified first.
 *   <li>Other Kafka-encoded batches are read into a pooled buffer, verified, and sent from there.
 *   <li>If any batch needs conversion, or is left out because it was aborted or has no records, the verified batches go
 *       through a {@link FetchConverter}.
 * </ol>
 *
 * <p>Used by one thread at a time. The caller closes it, and the slice.
 */
public final class SliceReader implements AutoCloseable {
    /** Below this average batch size, a header read and a sendfile per batch cost more than copying the batch. */
    static final int REGION_BYTES_MIN = 16 << 10;

    /** Smaller batches are copied together, which costs less than a separate buffer each in a gathering write. */
    private static final int GATHER_BYTES_MIN = 8 << 10;

    private final LogSlice slice;
    private final Options options;
    private final long nowNanos;

    /** The batches to send from the file, headers only; empty if the slice has to be read. */
    private final List<Header> headers = new ArrayList<>(0);

    /** The pinned file or the loaded buffer, until {@link #read} hands it over. */
    private @Nullable StoredRecords stored;

    private boolean scanned;
    private boolean loaded;

    /** The slice holds valid batches up to here. */
    private int verifiedBytes;

    private boolean needsConversion;

    /** Why the batch after the last readable one cannot be sent. */
    private @Nullable FlotillaError failure;

    private long nextOffset;
    private boolean hasRecords;

    /**
     * How one client receives batches.
     *
     * @param recompress whether converted batches keep their codec
     * @param zstdAllowed whether the client can read zstd
     */
    public record Options(StoredRecords.Factory factory, boolean recompress, boolean zstdAllowed) {}

    private record Header(int payloadPosition, int payloadBytes, long nextOffset) {}

    public SliceReader(LogSlice slice, Options options, long nowNanos) {
        this.slice = slice;
        this.options = options;
        this.nowNanos = nowNanos;
        this.nextOffset = slice.baseOffset();
    }

    /** Whether the slice was written or verified so recently that it should still be in the page cache. */
    public boolean isCached() {
        return slice.isRecentlyVerified(nowNanos);
    }

    /** How many bytes of the slice must be checksummed even if it is sent from the file. */
    public int untrustedBytes() {
        return slice.isTrusted(nowNanos) ? 0 : slice.length();
    }

    /**
     * The size of the buffer that {@link #load} takes; 0 if the batches are sent from the file. May read headers, which
     * blocks unless the slice {@link #isCached}.
     */
    public int bufferBytes() {
        if (!scanned) {
            scanned = true;
            if (slice.length() >= REGION_BYTES_MIN && options.factory().supportsFiles() && scanHeaders()) {
                stored = options.factory().inFile(slice);
            }
            if (stored == null) {
                headers.clear();
            }
        }
        return headers.isEmpty() ? slice.length() : 0;
    }

    /** Whether every batch can be sent from the file. On corruption, returns false; {@link #load} reports it. */
    private boolean scanHeaders() {
        ByteBuffer prefix = ByteBuffer.allocate(BatchLayout.MAX_PREFIX_BYTES);
        long offset = slice.baseOffset();
        int position = 0;
        // Tolerates two small batches, and gives up early on a slice that has many.
        while (position < slice.length() && position >= (headers.size() - 2L) * REGION_BYTES_MIN) {
            int read;
            try {
                read = slice.read(position, prefix.clear());
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                return false;
            }
            if (BatchCheck.prefix(prefix, 0, read, slice.length() - position) != null) {
                return false;
            }
            BatchView batch = BatchView.at(prefix, 0);
            if (!batch.headerCrcMatches() || batch.baseOffset() != offset || !passesThrough(batch)) {
                return false;
            }
            offset = batch.nextOffset();
            headers.add(new Header(position + batch.payloadPosition(), batch.end() - batch.payloadPosition(), offset));
            position += batch.sizeBytes();
        }
        return position == slice.length() && position / headers.size() >= REGION_BYTES_MIN;
    }

    /**
     * Reads and verifies the slice unless it is trusted and sent from the file, and reports corruption to its log.
     * Blocks unless it {@link #isCached}.
     *
     * @return whether {@link #read} will need no conversion, and so cannot block
     */
    public boolean load() {
        if (!loaded) {
            loaded = true;
            try {
                if (bufferBytes() > 0) {
                    loadBuffer();
                } else if (untrustedBytes() > 0) {
                    verifiedBytes = VerifiedSlice.of(slice).sizeBytes();
                    slice.markVerified(verifiedBytes, nowNanos);
                } else {
                    verifiedBytes = slice.length();
                }
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                fail(ErrorCode.KAFKA_STORAGE_ERROR, e);
            }
        }
        return !needsConversion;
    }

    private boolean passesThrough(BatchView batch) {
        return FetchConverter.passesThrough(batch, options.zstdAllowed())
                && !slice.aborted().contains(batch);
    }

    private void loadBuffer() {
        stored = options.factory().inBuffer(slice.length());
        ByteBuffer bytes = stored.buffer();
        slice.read(0, bytes);
        verify(bytes.flip());
        slice.markVerified(verifiedBytes, nowNanos);
    }

    /** R19: not every Kafka consumer checks CRCs, and conversion computes a new one, which would hide corruption. */
    private void verify(ByteBuffer bytes) {
        long offset = slice.baseOffset();
        while (verifiedBytes < bytes.limit()) {
            BatchDefect defect = BatchCheck.stored(bytes, verifiedBytes, bytes.limit());
            if (defect != null) {
                throw slice.corrupt(offset, verifiedBytes, defect.message());
            }
            BatchView batch = BatchView.at(bytes, verifiedBytes);
            if (batch.baseOffset() != offset) {
                throw slice.corrupt(offset, verifiedBytes, "expected a batch at offset " + offset);
            }
            needsConversion |= !passesThrough(batch);
            offset = batch.nextOffset();
            verifiedBytes = batch.end();
        }
    }

    /**
     * Returns the leading batches that fit, up to the first bad one. The limits count bytes in Kafka's format. Call it
     * once; blocks as {@link #load} says.
     *
     * @param firstBatchLimit limits the first batch
     * @param limit limits the total, if there is more than one batch
     */
    public BaseRecords read(int firstBatchLimit, int limit) {
        boolean passesThrough = load();
        StoredRecords records = Objects.requireNonNull(stored);
        if (!passesThrough) {
            return convert(records.buffer(), firstBatchLimit, limit);
        }
        if (headers.isEmpty()) {
            addFromBuffer(records, firstBatchLimit, limit);
        } else {
            addFromFile(records, firstBatchLimit, limit);
        }
        if (records.sizeInBytes() == 0) {
            return MemoryRecords.EMPTY;
        }
        stored = null;
        hasRecords = true; // a Kafka-encoded batch is never empty
        return records;
    }

    private void addFromFile(StoredRecords records, int firstBatchLimit, int limit) {
        for (Header header : headers) {
            if (header.payloadPosition >= verifiedBytes
                    || records.sizeInBytes() + header.payloadBytes
                            > (records.sizeInBytes() == 0 ? firstBatchLimit : limit)) {
                return;
            }
            records.add(header.payloadPosition, header.payloadBytes);
            nextOffset = header.nextOffset;
        }
    }

    /** Makes consecutive small payloads contiguous, by overwriting the entry headers between them. */
    private void addFromBuffer(StoredRecords records, int firstBatchLimit, int limit) {
        ByteBuffer bytes = records.buffer();
        int total = 0;
        int runStart = 0;
        int runBytes = 0;
        for (int position = 0; position < verifiedBytes; ) {
            BatchView batch = BatchView.at(bytes, position);
            int payload = batch.payloadPosition();
            int length = batch.end() - payload;
            if (total + length > (position == 0 ? firstBatchLimit : limit)) {
                break;
            }
            nextOffset = batch.nextOffset();
            if (position > 0 && length < GATHER_BYTES_MIN) {
                bytes.put(runStart + runBytes, bytes, payload, length);
                runBytes += length;
            } else {
                records.add(runStart, runBytes);
                runStart = payload;
                runBytes = length;
            }
            total += length;
            position = batch.end();
        }
        records.add(runStart, runBytes);
    }

    /**
     * Leaves gaps where batches are empty or aborted, because kafka-go panics on consecutive empty batches. One batch
     * stands for a gap at the end, so that the consumer's position passes it.
     */
    private MemoryRecords convert(ByteBuffer bytes, int firstBatchLimit, int limit) {
        var converter = new FetchConverter(options.recompress(), options.zstdAllowed(), Math.min(limit, verifiedBytes));
        try {
            BatchView gapEnd = null;
            for (int position = 0; position < verifiedBytes; ) {
                BatchView batch = BatchView.at(bytes, position);
                boolean omitted = batch.recordCount() == 0 || slice.aborted().contains(batch);
                int size = omitted ? FetchConverter.PLACEHOLDER_BYTES_MAX : converter.estimate(batch);
                if (converter.sizeBytes() + size > (hasRecords ? limit : firstBatchLimit)) {
                    break;
                }
                if (!omitted) {
                    converter.add(batch);
                    hasRecords = true;
                }
                gapEnd = omitted ? batch : null;
                position = batch.end();
                nextOffset = batch.nextOffset();
            }
            if (gapEnd != null) {
                converter.addPlaceholder(gapEnd);
            }
        } catch (CorruptBatchException e) {
            fail(ErrorCode.CORRUPT_MESSAGE, e);
        } catch (LinkageError | SnappyError e) {
            fail(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, e);
        }
        return converter.sizeBytes() == 0 ? MemoryRecords.EMPTY : converter.records();
    }

    private void fail(ErrorCode code, Throwable cause) {
        failure = FlotillaError.notApplied(code, "the log could not be read: " + cause.getMessage());
    }

    /** Why a batch of the slice cannot be sent; null if none was found to be bad. */
    public @Nullable FlotillaError failure() {
        return failure;
    }

    /** The offset after the batches that {@link #read} returned. */
    public long nextOffset() {
        return nextOffset;
    }

    /** False if {@link #read} found only batches that were aborted, or emptied by compaction. */
    public boolean hasRecords() {
        return hasRecords;
    }

    /** Releases what {@link #read} did not return. Idempotent. */
    @Override
    public void close() {
        if (stored != null) {
            stored.close();
            stored = null;
        }
    }
}
