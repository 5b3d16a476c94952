package io.flotilla.broker.coordinator.share;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.ScannedRecord;
import io.flotilla.broker.coordinator.share.core.SkippedRecords;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TimeSearch;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.filter.Verdict;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition's committed records for a share group, without markers and, under read_committed, without aborted
 * records. Its methods block, so call them through {@link #async}, on the {@link #executor} of their first offset. They
 * read only the view, so a remote offset needs the reader {@link #at} it.
 */
public final class ShareLogReader {
    private static final int SLICE_BYTES_MAX = 1 << 20;

    /** Smaller, because a scan of tiny records reaches its limit early and reads the rest again. */
    private static final int SCAN_BYTES = 256 << 10;

    /** A scan ends after the batch that brings it to this size, since a few kilobytes can expand to 64 MiB. */
    private static final int SCAN_UNCOMPRESSED_BYTES = 4 << 20;

    /** Offsets that are closer than this share a read. */
    private static final int DENSE_OFFSETS = 16;

    /** A record with more headers would take too much heap once they are objects. */
    private static final int HEADERS_MAX = 10_000;

    /** An upper bound on what a response adds to a record, besides the topic name, and to each of its headers. */
    private static final int RECORD_OVERHEAD_BYTES = 128;

    private static final int HEADER_OVERHEAD_BYTES = 8;

    /** A guess of what batch headers add to a record in the log. If it is too low, another read follows. */
    private static final int BATCH_OVERHEAD_BYTES = 16;

    private final CommittedLog log;
    private final boolean readCommitted;

    /** Null unless the group has a filter. */
    private final BatchCache.@Nullable Member cache;

    public ShareLogReader(CommittedLog log, boolean readCommitted) {
        this(log, readCommitted, null);
    }

    ShareLogReader(CommittedLog log, boolean readCommitted, BatchCache.@Nullable Member cache) {
        this.log = log;
        this.readCommitted = readCommitted;
        this.cache = cache;
    }

    public CommittedLog log() {
        return log;
    }

    /** How many other groups filter the partition, if this one does. */
    int otherFilteredGroups() {
        return cache == null ? 0 : cache.groups() - 1;
    }

    /**
     * @param end the offset after the scanned ones
     * @param hidden how many of those hold markers or aborted records
     * @param skipped those that the group's filter did not select
     */
    public record Scan(List<ScannedRecord> records, long end, int leaderEpoch, long hidden, SkippedRecords skipped) {}

    /**
     * The outcome for the leading offsets of a read; any others did not fit.
     *
     * @param missing compacted away, or not visible
     */
    public record Read(List<ConsumedRecord.Builder> records, List<Long> missing, List<Long> tooLarge) {

        public int offsets() {
            return records.size() + missing.size() + tooLarge.size();
        }
    }

    /** Runs a read on the executor. Fails with a retriable FlotillaException if the log has changed or is corrupt. */
    public static <T> CompletableFuture<T> async(Executor readers, Supplier<T> read) {
        try {
            return CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return read.get();
                        } catch (LogTruncatedException
                                | CorruptLogException
                                | CorruptBatchException
                                | DiskException e) {
                            throw unreadable(e.getMessage());
                        }
                    },
                    readers);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(unreadable("the broker is shutting down"));
        }
    }

    /** A reader whose view has the offset, unless that is out of range; see {@link CommittedLog#at}. */
    CompletableFuture<ShareLogReader> at(long offset) {
        return log.at(offset).thenApply(part -> new ShareLogReader(part, readCommitted, cache));
    }

    /** Runs a read with the reader {@link #at} its first offset. */
    <T> CompletableFuture<T> readAt(LogReaders readers, long offset, Function<ShareLogReader, T> read) {
        return at(offset).thenCompose(part -> async(part.executor(readers, offset), () -> read.apply(part)));
    }

    /** Runs a read for each remote chunk that has some of the offsets, and then for the local log. */
    <T> CompletableFuture<List<T>> readEach(
            LogReaders readers,
            NavigableSet<Long> offsets,
            BiFunction<ShareLogReader, NavigableSet<Long>, List<T>> read) {
        var all = new CompletableFuture<List<T>>();
        readEach(readers, new TreeSet<>(offsets).tailSet(log.logStart(), true), read, new ArrayList<>(), all);
        return all;
    }

    private <T> void readEach(
            LogReaders readers,
            NavigableSet<Long> offsets,
            BiFunction<ShareLogReader, NavigableSet<Long>, List<T>> read,
            List<T> found,
            CompletableFuture<List<T>> all) {
        if (offsets.isEmpty()) {
            all.complete(found);
            return;
        }
        var unused = readAt(readers, offsets.first(), part -> {
                    long end = log.isRemote(offsets.first()) ? part.log.view().logEnd() : Long.MAX_VALUE;
                    found.addAll(read.apply(part, offsets.headSet(end, false)));
                    return offsets.tailSet(end, true);
                })
                .whenComplete((rest, failure) -> {
                    if (failure == null) {
                        readEach(readers, rest, read, found, all);
                    } else {
                        all.completeExceptionally(failure);
                    }
                });
    }

    /** Where to run a read from this offset on. */
    public Executor executor(LogReaders readers, long offset) {
        return readers.executor(log.view(), offset, ReadClass.CONSUMER);
    }

    /**
     * Loads locked records into the page cache, so that their reader holds no memory while it waits for the disk.
     * Completes with the executor on which to read them, which reports any failure.
     */
    public CompletableFuture<Executor> load(LogReaders readers, List<Acquisition.Delivery> records) {
        long first = records.get(0).offset();
        long last = records.get(records.size() - 1).offset();
        if (readers.isCached(log.view(), first)) {
            return CompletableFuture.completedFuture(executor(readers, first));
        }
        long bytes = records.stream()
                .mapToLong(record -> record.sizeBytes() + RECORD_OVERHEAD_BYTES)
                .sum();
        int bytesMax = (int) Math.min(2 * SLICE_BYTES_MAX, bytes + SCAN_BYTES);
        return readers.read(log.view(), first, ReadClass.CONSUMER, () -> slice(first, bytesMax, readableEnd()))
                .handle((slice, failure) -> {
                    try (slice) {
                        // Redelivered records can be far apart.
                        return slice != null && slice.nextOffset() > last ? readers.cached() : executor(readers, first);
                    }
                });
    }

    private static FlotillaException unreadable(@Nullable String cause) {
        return FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be read: " + cause)
                .exception();
    }

    public long readableEnd() {
        return log.readableEnd(readCommitted);
    }

    /** Where a new share partition starts; see {@link ShareGroupConfig#offsetReset}. */
    CompletableFuture<Long> initialOffset(LogReaders readers, String reset, long nowMs) {
        if (reset.equals("earliest") || reset.equals("latest")) {
            return async(readers.cached(), () -> reset.equals("earliest") ? log.logStart() : readableEnd());
        }
        long sinceMs =
                nowMs - Duration.parse(reset.substring(reset.indexOf(':') + 1)).toMillis();
        var search = new TimeSearch(log, OptionalLong.of(Math.max(0, sinceMs)), readCommitted);
        return async(readers.executor(log.view(), 0, ReadClass.LOOKUP), search::run)
                .thenCompose(search::withRemote)
                .thenApply(found -> found.offset() < 0 ? readableEnd() : found.offset());
    }

    /**
     * Scans from an offset below the readable end, until it has found {@code limit} records, at least 1. If the filter
     * stops, the scan ends there, which can be where it began.
     */
    public Scan scan(long from, int limit, ShareGroupConfig config, @Nullable ScanFilter filter) {
        return withBatches(from, SCAN_BYTES, /* shares= */ true, batches -> scan(batches, from, limit, config, filter));
    }

    private static Scan scan(
            List<Batch> batches, long from, int limit, ShareGroupConfig config, @Nullable ScanFilter filter) {
        List<ScannedRecord> records = new ArrayList<>();
        long end = from;
        long hidden = 0;
        int leaderEpoch = 0;
        long uncompressedBytes = 0;
        for (Batch next : batches) {
            BatchView batch = next.view();
            if (next.visible()) {
                scanBatch(next.verified(), from, limit, config, filter, records);
            }
            long stopOffset = filter == null ? Long.MAX_VALUE : filter.stopOffset();
            if (stopOffset > Math.max(from, batch.baseOffset())) {
                leaderEpoch = batch.leaderEpoch();
                hidden += next.visible() ? 0 : hiddenOffsets(batch, from);
                end = Math.min(stopOffset, batch.nextOffset());
            }
            uncompressedBytes += batch.uncompressedSize();
            if (records.size() == limit) {
                end = records.get(limit - 1).offset() + 1;
                break;
            } else if (uncompressedBytes >= SCAN_UNCOMPRESSED_BYTES) {
                break;
            }
        }
        return new Scan(records, end, leaderEpoch, hidden, filter == null ? new SkippedRecords() : filter.skipped());
    }

    private static long hiddenOffsets(BatchView batch, long from) {
        if (batch.recordCount() > 0 || batch.isMirrorFiller()) {
            return batch.nextOffset() - Math.max(from, batch.baseOffset());
        }
        return batch.lastMarkerOffset() >= from ? 1 : 0;
    }

    /**
     * Scans the records at the offsets, which must be below the readable end. Leaves out those that are missing. It
     * applies no filter: the records were selected, and a missing one counts as lost.
     */
    public List<ScannedRecord> scanAt(NavigableSet<Long> offsets, ShareGroupConfig config) {
        return scanAt(offsets, config, null);
    }

    /** Also leaves out those that the filter skips, and those from its stop offset on. */
    List<ScannedRecord> scanAt(NavigableSet<Long> offsets, ShareGroupConfig config, @Nullable ScanFilter filter) {
        List<ScannedRecord> records = new ArrayList<>();
        Long from = offsets.ceiling(log.view().logStart());
        while (from != null) {
            Long following = offsets.higher(from);
            int bytesMax = following != null && following - from < DENSE_OFFSETS ? SCAN_BYTES : 1;
            long start = from;
            from = offsets.ceiling(withBatches(start, bytesMax, batches -> {
                long end = start;
                for (Batch batch : batches) {
                    Long first = offsets.ceiling(end);
                    end = batch.view().nextOffset();
                    if (first != null && first < end && batch.visible()) {
                        List<ScannedRecord> scanned = new ArrayList<>();
                        int limit = (int) (Objects.requireNonNull(offsets.lower(end)) - first + 1);
                        scanBatch(batch.verified(), first, limit, config, filter, scanned);
                        scanned.stream()
                                .filter(record -> offsets.contains(record.offset()))
                                .forEach(records::add);
                    }
                }
                return end;
            }));
        }
        return records;
    }

    private static void scanBatch(
            VerifiedBatch verified,
            long from,
            int limit,
            ShareGroupConfig config,
            @Nullable ScanFilter filter,
            List<ScannedRecord> target) {
        BatchView batch = verified.view();
        int sizeBytes = batch.uncompressedSize() / batch.recordCount();
        DecompressionLimit.run(batch, () -> {
            RecordReader record = verified.records();
            while (target.size() < limit && record.next()) {
                ByteBuffer key = config.orderedByKey() ? record.key() : null;
                Verdict verdict = record.offset() < from
                        ? null
                        : filter == null ? Verdict.SELECTED : filter.test(verified, record);
                if (verdict != null) {
                    target.add(new ScannedRecord(
                            record.offset(),
                            batch.baseOffset(),
                            batch.appendTimeMs(),
                            dueMs(batch, record, config),
                            key == null ? ScannedRecord.UNORDERED : ScannedRecord.hash(key),
                            sizeBytes,
                            verdict.problem()));
                }
            }
            return target;
        });
    }

    /** 0 for a record that is due whatever the clock says. */
    private static long dueMs(BatchView batch, RecordReader record, ShareGroupConfig config) {
        long ownDelayMs = RecordDelay.of(record);
        if (ownDelayMs != RecordDelay.NONE) {
            return ownDelayMs == 0 ? 0 : batch.appendTimeMs() + ownDelayMs;
        }
        long timestampMs = record.timestampMs();
        return config.delayMs() < 0
                ? 0
                : LongMath.saturatedAdd(timestampMs < 0 ? batch.appendTimeMs() : timestampMs, config.delayMs());
    }

    /**
     * Reads the records at ascending offsets, up to 1 MiB or one record, and the end of the view. They lack their topic
     * and partition.
     *
     * @param expectedBytes the expected size of a record
     * @param bytesMax limits each record and their total, as parts of a response
     */
    public Read read(List<Long> offsets, String topic, int expectedBytes, int bytesMax) {
        var collector = new Collector(offsets, RECORD_OVERHEAD_BYTES + topic.length(), bytesMax);
        while (collector.wanted()
                < (collector.read.offsets() == 0 ? Long.MAX_VALUE : log.view().logEnd())) {
            long sliceBytes =
                    Math.min(SLICE_BYTES_MAX, (long) collector.consecutive() * (expectedBytes + BATCH_OVERHEAD_BYTES));
            withBatches(collector.wanted(), (int) sliceBytes, batches -> {
                for (Batch next : batches) {
                    BatchView batch = next.view();
                    if (next.visible() && collector.wanted() < batch.nextOffset()) {
                        DecompressionLimit.run(
                                batch, () -> collector.addAll(next.verified().records()));
                    }
                    collector.skipTo(batch.nextOffset());
                }
                return collector;
            });
        }
        return collector.read;
    }

    private static final class Collector {
        final Read read = new Read(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        private final List<Long> offsets;
        private final int overheadBytes;
        private final int bytesMax;
        private long bytes;
        private boolean full;

        Collector(List<Long> offsets, int overheadBytes, int bytesMax) {
            this.offsets = offsets;
            this.overheadBytes = overheadBytes;
            this.bytesMax = bytesMax;
        }

        /** The next offset to read; Long.MAX_VALUE at the end. */
        long wanted() {
            return full || read.offsets() == offsets.size() ? Long.MAX_VALUE : offsets.get(read.offsets());
        }

        int consecutive() {
            int count = 1;
            while (read.offsets() + count < offsets.size() && offsets.get(read.offsets() + count) == wanted() + count) {
                count++;
            }
            return count;
        }

        void skipTo(long offset) {
            while (wanted() < offset) {
                read.missing().add(wanted());
            }
        }

        Read addAll(RecordReader record) {
            while (wanted() != Long.MAX_VALUE && record.next()) {
                skipTo(record.offset());
                if (record.offset() == wanted()) {
                    add(record);
                }
            }
            return read;
        }

        private void add(RecordReader record) {
            long size = overheadBytes + record.sizeBytes() + (long) HEADER_OVERHEAD_BYTES * record.headerCount();
            if (size > bytesMax || record.headerCount() > HEADERS_MAX) {
                read.tooLarge().add(record.offset());
            } else if (bytes > 0 && bytes + size > Math.min(bytesMax, SLICE_BYTES_MAX)) {
                full = true;
            } else {
                bytes += size;
                read.records().add(copy(record));
            }
        }
    }

    private static ConsumedRecord.Builder copy(RecordReader from) {
        var record = ConsumedRecord.newBuilder().setOffset(from.offset()).setTimestampMs(from.timestampMs());
        copy(from.key(), record::setKey);
        copy(from.value(), record::setValue);
        for (RecordHeader stored : from.headers()) {
            Header.Builder header = Header.newBuilder().setKey(stored.key());
            copy(stored.value(), header::setValue);
            record.addHeaders(header);
        }
        return record;
    }

    private static void copy(@Nullable ByteBuffer bytes, Consumer<ByteString> field) {
        if (bytes != null) {
            // A very large field keeps its batch, as a small heap has no room for both.
            field.accept(
                    bytes.remaining() > BatchLayout.BASE_ENTRY_BYTES
                            ? UnsafeByteOperations.unsafeWrap(bytes)
                            : ByteString.copyFrom(bytes));
        }
    }

    /** Reads as {@link LogView#read} does, but throws a FlotillaException if the offset is out of range. */
    public LogSlice slice(long from, int bytesMax, long upperOffset) {
        LogSlice slice = readCommitted
                ? log.view().readCommitted(from, bytesMax, upperOffset)
                : log.view().read(from, bytesMax, upperOffset);
        if (slice == null) {
            throw unreadable("offset " + from + " is out of range");
        }
        return slice;
    }

    /** @param visible whether it has records that the group may receive */
    private record Batch(VerifiedBatch verified, boolean visible) {
        BatchView view() {
            return verified.view();
        }
    }

    private <T> T withBatches(long from, int bytesMax, Function<List<Batch>, T> work) {
        return withBatches(from, bytesMax, /* shares= */ false, work);
    }

    /**
     * Runs work on verified batches, starting with the one that contains the offset. The group's own slice decides
     * which batches it gets and which are aborted; the cache only saves reading them.
     *
     * @param shares whether to add those that it reads to the cache
     */
    private <T> T withBatches(long from, int bytesMax, boolean shares, Function<List<Batch>, T> work) {
        try (LogSlice slice = slice(from, bytesMax, readableEnd())) {
            if (slice.isEmpty()) {
                throw unreadable("offset " + from + " is out of range");
            }
            return DecompressionLimit.runOnStored(slice.length(), () -> work.apply(batches(slice, shares)));
        }
    }

    private List<Batch> batches(LogSlice slice, boolean shares) {
        List<Batch> batches = new ArrayList<>();
        long offset = slice.baseOffset();
        ByteBuffer rest = null; // of the slice, from the first batch that is not cached
        for (int position = 0; position < slice.length(); ) {
            VerifiedBatch next = cache == null || rest != null ? null : cache.get(log.view(), offset);
            if (next == null) {
                if (rest == null) {
                    rest = ByteBuffer.allocate(slice.length() - position);
                    slice.read(position, rest);
                    rest.flip();
                }
                next = verify(slice, position, offset, rest);
                next = cache != null && shares ? cache.share(log.view(), next) : next;
            }
            BatchView batch = next.view();
            batches.add(new Batch(
                    next,
                    batch.recordCount() > 0
                            && !batch.isControl()
                            && !slice.aborted().contains(batch)));
            offset = batch.nextOffset();
            position += batch.sizeBytes();
        }
        return batches;
    }

    /** @param rest the last bytes of the slice, which include those from the position on */
    private static VerifiedBatch verify(LogSlice slice, int position, long offset, ByteBuffer rest) {
        int at = position - (slice.length() - rest.limit());
        BatchDefect defect = BatchCheck.stored(rest, at, rest.limit());
        if (defect != null || BatchView.at(rest, at).baseOffset() != offset) {
            throw slice.corrupt(
                    offset, position, defect == null ? "expected a batch at offset " + offset : defect.message());
        }
        return new VerifiedBatch(BatchView.at(rest, at));
    }
}
