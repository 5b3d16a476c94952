package io.flotilla.kafka.record;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/**
 * Turns consecutive slices of a log into the records of one partition in a fetch response. It makes one pass, and
 * decides for each batch:
 *
 * <ol>
 *   <li>One that was aborted or has no records is left out, because kafka-go panics on consecutive empty batches.
 *   <li>A large Kafka-encoded one is sent from the file. In a trusted slice of such batches, only its header is read.
 *   <li>Any other Kafka-encoded one is copied.
 *   <li>The rest go through a {@link FetchConverter} or an {@link OffsetsTopicConverter}.
 * </ol>
 *
 * <p>R19: every batch that is read is verified. Not every Kafka consumer checks CRCs, and conversion computes a new
 * one, which would hide corruption. Used by one thread at a time. The caller closes the slices and the records.
 */
public final class SliceReader {
    /** Below this batch size, a header read and a sendfile cost more than copying the batch. */
    private static final int REGION_BYTES_MIN = 16 << 10;

    /** The least buffer space for the batches between two large ones. */
    private static final int RUN_BYTES_MIN = 512;

    /** A system call costs about as much as copying and checksumming this many bytes. */
    private static final int PAGE_BYTES = 4 << 10;

    private final StoredRecords records;
    private final Options options;
    private final @Nullable OffsetsTopicConverter offsetsConverter;
    private @Nullable FetchConverter converter;
    private @Nullable AppendTimes appendTimes;
    private LogSlice slice;

    /** Of the next batch in the slice. */
    private int position;

    private long nextOffset;

    /** The batches from {@link #position} on that need no verification while the slice is trusted. */
    private final ArrayDeque<Region> trustedRegions = new ArrayDeque<>(0);

    /** Whether a batch of the slice was sent unverified. */
    private boolean skipped;

    /** The stored bytes since the last batch that was sent from the file. */
    private long runBytes;

    private int copiedBytes;
    private int lastBatchBytes;
    private boolean full;
    private boolean hasRecords;

    /** The header of the last batch if that was left out; otherwise empty. */
    private final ByteBuffer gapEnd =
            ByteBuffer.allocate(BatchLayout.MAX_PREFIX_BYTES).limit(0);

    private @Nullable FlotillaError failure;

    /** A large batch, by its positions in the slice. */
    private record Region(int start, int end, int payloadBytes, long nextOffset, long appendTimeMs) {}

    /**
     * How one client receives batches.
     *
     * @param recompress whether converted batches keep their codec
     * @param zstdAllowed whether the client can read zstd
     * @param omitsDelays whether records lose their delay header, for which every batch must be read
     */
    public record Options(boolean recompress, boolean zstdAllowed, boolean omitsDelays) {
        public Options(boolean recompress, boolean zstdAllowed) {
            this(recompress, zstdAllowed, false);
        }

        private boolean passesThrough(BatchView batch) {
            return !omitsDelays && FetchConverter.passesThrough(batch, zstdAllowed);
        }
    }

    /**
     * A limit on bytes in Kafka's format.
     *
     * @param total applies if there is more than one batch
     */
    public record Limit(int firstBatch, int total) {
        public static final Limit NONE = new Limit(Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    /** The work that a thread does for a response before it turns to other tasks. */
    public static final class Step {
        private final boolean onLoop;
        private final long nowNanos;
        private long bytesLeft;

        /**
         * @param bytes how many to read and decompress
         * @param onLoop if set, nothing is converted, and not even the last batch may exceed the bytes
         */
        public Step(long bytes, boolean onLoop, long nowNanos) {
            this.bytesLeft = bytes;
            this.onLoop = onLoop;
            this.nowNanos = nowNanos;
        }

        private boolean trySpend(long bytes, boolean converts) {
            boolean allowed = !onLoop || (!converts && bytes <= bytesLeft);
            bytesLeft = allowed ? bytesLeft - bytes : 0;
            return allowed;
        }
    }

    public SliceReader(LogSlice slice, StoredRecords records, Options options) {
        this(slice, records, options, null);
    }

    /** @param offsetsConverter null except for the offsets topic */
    public SliceReader(
            LogSlice slice, StoredRecords records, Options options, @Nullable OffsetsTopicConverter offsetsConverter) {
        this.offsetsConverter = offsetsConverter;
        this.slice = slice;
        this.records = records;
        this.options = options;
        this.nextOffset = slice.baseOffset();
    }

    /** Also collects the append times of the batches, unless the argument is null. */
    public void collect(@Nullable AppendTimes times) {
        appendTimes = times;
    }

    /** Continues with the slice that starts at {@link #nextOffset}. */
    public void continueWith(LogSlice next) {
        slice = next;
        position = 0;
        skipped = false;
        trustedRegions.clear();
    }

    /**
     * Adds the batches that fit, up to the first bad one. Blocks unless the slice is in the page cache.
     *
     * @param size limits all batches
     * @param memory limits those that are not sent from the file
     * @return false if the step ended first; call it again with another
     */
    public boolean read(Limit size, Limit memory, Step step) {
        var cursor = new SliceCursor(slice);
        try {
            if (!slice.isTrusted(step.nowNanos)
                    || (position == 0 && trustedRegions.isEmpty() && !findTrustedRegions(cursor))) {
                trustedRegions.clear();
            }
            while (position < slice.length() && !full && step.bytesLeft > 0) {
                Region region = trustedRegions.peek();
                if (region != null && region.start == position) {
                    addTrusted(region, size, step);
                } else {
                    long wanted = Math.min(expectedBytes(size, memory), step.bytesLeft) + PAGE_BYTES;
                    int runEnd = region == null ? slice.length() : region.start;
                    cursor.readAhead((int) Math.min(wanted, Math.min(runEnd - position, SliceCursor.READ_BYTES)));
                    cursor.seek(position, nextOffset);
                    addNext(cursor, size, memory, step);
                    if (hasRecords && !full && position == cursor.end()) {
                        copySmallBatches(cursor, size, memory, step);
                    }
                }
            }
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            fail(ErrorCode.KAFKA_STORAGE_ERROR, e);
        } catch (CorruptBatchException e) {
            fail(ErrorCode.CORRUPT_MESSAGE, e);
        } catch (LinkageError | SnappyError e) {
            fail(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, e);
        }
        converter = null; // its buffer is not charged, so it must not outlive the step
        if (!skipped) {
            slice.markVerified(position, step.nowNanos);
        }
        return position == slice.length() || full || failure != null;
    }

    /**
     * Reads the slice's headers, and returns whether its large batches may be sent unverified: all batches pass
     * through, and they are large on average. Any other slice is verified whole, which narrows the exception to R19.
     */
    private boolean findTrustedRegions(SliceCursor cursor) {
        cursor.readAhead(0);
        int start = 0;
        try {
            for (long batches = 0; start < slice.length(); batches++, start = cursor.end()) {
                // The second condition tolerates two small batches, and gives up early on a slice that has many.
                if (slice.length() < (batches + 1) * REGION_BYTES_MIN || start < (batches - 2) * REGION_BYTES_MIN) {
                    return false;
                }
                BatchView header = Objects.requireNonNull(cursor.next());
                if (isOmitted(header) || !options.passesThrough(header)) {
                    return false;
                }
                cursor.checkFields(); // the consumer's CRC check does not cover the offsets
                int payloadBytes = header.end() - header.payloadPosition();
                if (payloadBytes >= REGION_BYTES_MIN) {
                    if (!records.tryPin(slice)) {
                        return false;
                    }
                    trustedRegions.add(
                            new Region(start, cursor.end(), payloadBytes, cursor.nextOffset(), header.appendTimeMs()));
                }
            }
            return true;
        } catch (CorruptLogException e) {
            if (start == 0) {
                throw e;
            }
            return false; // the batches before it are still sent
        }
    }

    private boolean isOmitted(BatchView header) {
        return header.recordCount() == 0 || slice.aborted().contains(header);
    }

    /** Adds the batch unless it exceeds the limit or the step. */
    private void addTrusted(Region region, Limit size, Step step) {
        lastBatchBytes = region.payloadBytes;
        full = exceeds(size, records.sizeInBytes());
        if (!full && step.trySpend(PAGE_BYTES, false)) {
            trustedRegions.remove();
            records.addRegion(region.end - region.payloadBytes, region.payloadBytes);
            skipped = true;
            hasRecords = true;
            gapEnd.limit(0);
            runBytes = 0;
            position = region.end;
            advance(region.nextOffset, region.appendTimeMs);
        }
    }

    private void advance(long offset, long appendTimeMs) {
        nextOffset = offset;
        if (appendTimes != null && !gapEnd.hasRemaining()) { // no limit counts the batches that are left out
            appendTimes.add(offset - 1, appendTimeMs);
        }
    }

    /** Copies the small batches that the cursor has already read, up to the first that needs {@link #addNext}. */
    private void copySmallBatches(SliceCursor cursor, Limit size, Limit memory, Step step) {
        int room = expectedBytes(size, memory);
        while (true) {
            BatchView batch = cursor.nextVerified((int) Math.min(Math.min(room, REGION_BYTES_MIN), step.bytesLeft));
            if (batch == null || isOmitted(batch) || !options.passesThrough(batch)) {
                return;
            }
            lastBatchBytes = batch.end() - batch.payloadPosition();
            addCopy(batch, false, Math.min(room, slice.length() - position));
            room -= lastBatchBytes;
            step.bytesLeft -= batch.sizeBytes();
            runBytes += batch.sizeBytes();
            gapEnd.limit(0);
            position = cursor.end();
            advance(cursor.nextOffset(), batch.appendTimeMs());
        }
    }

    /** Verifies and adds the next batch unless it exceeds a limit or the step. */
    private void addNext(SliceCursor cursor, Limit size, Limit memory, Step step) {
        BatchView header = Objects.requireNonNull(cursor.next());
        int storedBytes = header.sizeBytes();
        long appendTimeMs = header.appendTimeMs();
        int payloadBytes = header.end() - header.payloadPosition();
        boolean omitted = isOmitted(header);
        boolean converts = !omitted && !options.passesThrough(header);
        boolean inFile = !omitted && !converts && payloadBytes >= REGION_BYTES_MIN && records.tryPin(slice);
        lastBatchBytes = omitted ? FetchConverter.PLACEHOLDER_BYTES_MAX : converts ? estimate(header) : payloadBytes;
        full = exceeds(size, records.sizeInBytes()) || (!inFile && exceeds(memory, copiedBytes));
        long work = (long) storedBytes + (converts ? header.uncompressedSize() : 0);
        if (full || !step.trySpend(work, converts)) {
            return;
        }
        if (omitted) {
            BatchView batch = cursor.readBatch();
            int length = storedBytes - payloadBytes;
            gapEnd.limit(length).put(0, batch.buffer(), batch.position(), length);
        } else {
            if (inFile) {
                cursor.verify();
                records.addRegion(cursor.end() - payloadBytes, payloadBytes);
            } else if (converts && offsetsConverter != null) {
                addOffsets(offsetsConverter.convert(cursor.readBatch()), size, memory);
                if (full) {
                    return;
                }
            } else if (storedBytes <= BatchLayout.BASE_ENTRY_BYTES) { // allocates no lambda
                addCopy(cursor.readBatch(), converts, expectedBytes(size, memory));
            } else {
                DecompressionLimit.runOnStored(storedBytes, () -> {
                    addCopy(cursor.readBatch(), converts, expectedBytes(size, memory));
                    return records;
                });
            }
            hasRecords = true;
            gapEnd.limit(0);
        }
        runBytes = inFile ? 0 : runBytes + storedBytes;
        position = cursor.end();
        advance(cursor.nextOffset(), appendTimeMs);
    }

    /** The size is known only after the conversion. The client's next fetch continues an incomplete batch. */
    private void addOffsets(OffsetsTopicConverter.Converted converted, Limit size, Limit memory) {
        lastBatchBytes = converted.batch().limit();
        full = exceeds(size, records.sizeInBytes()) || exceeds(memory, copiedBytes);
        if (!full) {
            records.addCopy(converted.batch(), 0, lastBatchBytes, expectedBytes(size, memory));
            copiedBytes += lastBatchBytes;
            hasRecords = true;
            gapEnd.limit(0);
            full = !converted.complete();
        }
    }

    /** The header is unverified. A batch with an unknown codec fits, and then fails verification. */
    private int estimate(BatchView header) {
        return header.codec() == null ? 0 : converter().estimate(header);
    }

    private boolean exceeds(Limit limit, long usedBytes) {
        return usedBytes + lastBatchBytes > (hasRecords ? limit.total : limit.firstBatch);
    }

    /** How many more bytes of the slice can be copied. */
    private int expectedBytes(Limit size, Limit memory) {
        int room = Math.min(size.total - records.sizeInBytes(), memory.total - copiedBytes);
        return Math.max(0, Math.min(room, slice.length() - position));
    }

    /** A guess at the bytes before the next large batch. It grows quickly while there is none. */
    private int expectedRunBytes() {
        return (int) Math.min(SliceCursor.READ_BYTES, RUN_BYTES_MIN + 16 * runBytes);
    }

    private void addCopy(BatchView batch, boolean converts, int expectedBytes) {
        boolean hasRegions = copiedBytes < records.sizeInBytes();
        int expected = hasRegions ? Math.min(expectedBytes, expectedRunBytes()) : expectedBytes;
        if (converts) {
            converter().add(batch, options.omitsDelays);
            addConverted(expected);
        } else {
            records.addCopy(batch.buffer(), batch.end() - lastBatchBytes, lastBatchBytes, expected);
            copiedBytes += lastBatchBytes;
        }
    }

    private void addConverted(int expectedBytes) {
        ByteBuffer batch = converter().buffer();
        records.addCopy(batch, 0, batch.limit(), expectedBytes);
        copiedBytes += batch.limit();
        converter().clear();
    }

    private FetchConverter converter() {
        if (converter == null) {
            converter = new FetchConverter(options.recompress, options.zstdAllowed, 0);
        }
        return converter;
    }

    /**
     * Ends the records. One batch stands for a gap at their end, so that the consumer's position passes it, unless the
     * limits left room for nothing else.
     */
    public void finish() {
        if (gapEnd.hasRemaining() && (hasRecords || !full)) {
            converter().addPlaceholder(BatchView.at(gapEnd, 0), hasRecords);
            addConverted(0);
        }
    }

    private void fail(ErrorCode code, Throwable cause) {
        failure = FlotillaError.notApplied(code, "the log could not be read: " + cause.getMessage());
    }

    /** Why the batch at {@link #nextOffset} cannot be sent; null if none was found to be bad. */
    public @Nullable FlotillaError failure() {
        return failure;
    }

    /** The offset after the batches that were added or left out. */
    public long nextOffset() {
        return nextOffset;
    }

    /** False if there were only batches that were aborted, or emptied by compaction. */
    public boolean hasRecords() {
        return hasRecords;
    }

    /** Whether the batch at {@link #nextOffset} exceeded a limit. */
    public boolean isFull() {
        return full;
    }

    /** The size in Kafka's format of the batch that exceeded a limit, or else of the last one. */
    public int lastBatchBytes() {
        return lastBatchBytes;
    }
}
