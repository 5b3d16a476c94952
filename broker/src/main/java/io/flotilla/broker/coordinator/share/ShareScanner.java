package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.PartitionProgress;
import io.flotilla.broker.coordinator.share.core.ScannedRecord;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.image.ShareGroupConfig;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a share partition's log into its {@link SharePartition}, one scan at a time: for waiting requests, for purges
 * and requests for single records, and for sweeps. Loop thread only.
 */
final class ShareScanner {
    private static final int SCAN_AHEAD_RECORDS = 1_024;

    /** No sweep runs for this long after a request for records, since fast consumers would have it all read twice. */
    private static final long SWEEP_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ShareContext context;
    private final ShareQuota.Account memory;
    private final MemoryPool sweepScans;
    private final ScanPacer pacer;
    private final PendingPurges purges;
    private final PendingRecordRequests recordRequests;
    private final Supplier<ShareGroupConfig> config;
    private final Consumer<FlotillaError> onFailure;

    private Status status = Status.IDLE;
    private @Nullable Sweep sweep;
    private long nextSweepNanos = Long.MIN_VALUE;

    /** Until then, new records are not scanned for requests that can wait. */
    private long pauseEndNanos = Long.MIN_VALUE;

    /** The last scan's. Weak, so that an idle share partition holds none of its tables. */
    private WeakReference<RecordFilter> parsedFilter = new WeakReference<>(null);

    /** The sweep's place in {@link #sweepScans}, from its request until its scan ends. */
    private MemoryPool.@Nullable Lease turn;

    /** For the next scan of new records. */
    private ScanFilter.Loaded loadedSchemas = ScanFilter.Loaded.NONE;

    /** Where the last scan of new records stopped for lack of room for an unreadable record; null if it did not. */
    private @Nullable Stop stop;

    private record Stop(long offset, ShareGroupConfig config) {}

    /** Where the scan in progress reads. */
    enum Status {
        IDLE,
        LOCAL,
        /** In the object store or the schema registry, which can take longer than a request may wait. */
        REMOTE
    }

    private record Sweep(long deadlineNanos, CompletableFuture<Long> result) {}

    /** @param onFailure fails the requests that wait for records */
    ShareScanner(
            ShareContext context,
            ShareQuota.Account memory,
            MemoryPool sweepScans,
            ScanPacer pacer,
            PendingPurges purges,
            PendingRecordRequests recordRequests,
            Supplier<ShareGroupConfig> config,
            Consumer<FlotillaError> onFailure) {
        this.context = context;
        this.memory = memory;
        this.sweepScans = sweepScans;
        this.pacer = pacer;
        this.purges = purges;
        this.recordRequests = recordRequests;
        this.config = config;
        this.onFailure = onFailure;
    }

    Status status() {
        return status;
    }

    /** In the past unless the {@link ScanPacer} has paused the scans of new records. */
    long pauseEndNanos() {
        return pauseEndNanos;
    }

    /** For a request that must see every record that has been written. */
    void endPause() {
        pauseEndNanos = Long.MIN_VALUE;
    }

    boolean hasSweep() {
        return sweep != null;
    }

    /**
     * Call it while consumers ask for records. A group with a filter is swept all the same, or all that its slow
     * consumers have not reached would count as depth.
     */
    void deferSweeps(long nowNanos) {
        nextSweepNanos = hasFilter() || config.get().paused() ? Long.MIN_VALUE : nowNanos + SWEEP_BACKOFF_NANOS;
    }

    private boolean hasFilter() {
        return !config.get().filter().isEmpty();
    }

    /** Returns false if a sweep is running or deferred. */
    boolean startSweep(long nowNanos, CompletableFuture<Long> result) {
        if (sweep != null || nowNanos < nextSweepNanos) {
            return false;
        }
        sweep = new Sweep(nowNanos + SWEEP_NANOS, result);
        return true;
    }

    /** Starts the most urgent scan. Returns whether waiting requests may still get records from a scan. */
    boolean scanNext(
            SharePartition state, ShareStateWriter writer, ShareLogReader reader, boolean wanted, EventTime now) {
        if (sweep != null || !purges.isEmpty() || !recordRequests.isEmpty()) {
            endPause();
        }
        boolean requestFirst = !recordRequests.isEmpty()
                && recordRequests.firstOffset() < state.progress().nextOffset();
        if (!requestFirst && (wanted || !purges.isEmpty()) && scan(state, reader, now)) {
            return true;
        }
        if (!recordRequests.isEmpty()) {
            return scanForRecord(state, reader, now);
        } else if (sweep != null) {
            advanceSweep(sweep, state, writer, reader, now);
        }
        return false;
    }

    private void advanceSweep(
            Sweep current, SharePartition state, ShareStateWriter writer, ShareLogReader reader, EventTime now) {
        // A sweep that has waited for its turn gets one scan, however late.
        if (now.nanos() >= nextSweepNanos && (now.nanos() < current.deadlineNanos() || turn != null)) {
            boolean scansAhead = state.canScanAhead() && memory.hasRoomToSweep();
            if (scansAhead && hasFilter() && state.progress().nextOffset() < reader.readableEnd() && !hasTurn()) {
                return;
            }
            SharePartition.Rescan expired = state.nextExpiryRescan(now);
            if ((expired != null
                            && rescan(
                                    state,
                                    reader,
                                    expired,
                                    scanned -> state.expireParked(expired, scanned, context.now())))
                    || (scansAhead && scanAhead(state, reader))) {
                return;
            }
        }
        sweep = null;
        endTurn();
        state.failures().expire(now);
        long nextMs = state.progress().nextOffset() < reader.readableEnd()
                ? 0
                : state.failures().nextExpiryMs();
        writer.afterCommit(
                () -> current.result().complete(nextMs),
                error -> current.result().completeExceptionally(error.exception()),
                true);
    }

    /** Many groups can filter one topic, and their sweeps must not take the reader threads from consumers. */
    private boolean hasTurn() {
        if (turn == null) {
            turn = sweepScans.acquire(1, () -> context.loop.execute(this::onTurn));
        }
        return turn.isGranted();
    }

    /** Gives the turn up unless a scan of the local log starts, since any other wait can take seconds. */
    private void onTurn() {
        context.wake();
        context.loop.execute(() -> {
            if (turn != null && turn.isGranted() && status != Status.LOCAL) {
                endTurn();
            }
        });
    }

    private void endTurn() {
        if (turn != null) {
            turn.release();
            turn = null;
        }
    }

    /** Returns whether a scan has started, or waits for memory. */
    private boolean scan(SharePartition state, ShareLogReader reader, EventTime now) {
        SharePartition.Rescan rescan = state.nextRescan(reader.readableEnd(), now);
        return rescan != null
                ? rescan(state, reader, rescan, scanned -> state.onRescanned(rescan, scanned, context.now()))
                : now.nanos() >= pauseEndNanos
                        && scanNew(
                                state,
                                reader,
                                state.scanLimit(),
                                scan -> state.onScanned(scan.records(), scan.end(), scan.leaderEpoch(), context.now()));
    }

    private boolean scanForRecord(SharePartition state, ShareLogReader reader, EventTime now) {
        long offset = recordRequests.firstOffset();
        if (offset >= state.progress().nextOffset()) {
            return state.canScanAhead() ? scanAhead(state, reader) : scan(state, reader, now);
        }
        SharePartition.Rescan rescan = state.rescanOf(offset);
        return rescan(state, reader, rescan, scanned -> state.admit(offset, rescan, scanned, context.now()));
    }

    private boolean scanAhead(SharePartition state, ShareLogReader reader) {
        return scanNew(
                state,
                reader,
                SCAN_AHEAD_RECORDS,
                scan -> state.onScannedAhead(scan.records(), scan.end(), scan.leaderEpoch(), context.now()));
    }

    private boolean rescan(
            SharePartition state,
            ShareLogReader reader,
            SharePartition.Rescan rescan,
            Consumer<List<ScannedRecord>> onScanned) {
        ShareGroupConfig current = config.get();
        var unfiltered = new ShareLogReader(reader.log(), false); // the first scan has applied the isolation level
        NavigableSet<Long> offsets = rescan.offsets();
        if (offsets.ceiling(unfiltered.readableEnd()) != null) {
            return false; // a new leader's high watermark is still behind
        }
        startScan(
                state,
                state.scanBytes(offsets.size(), rescan.limit()),
                reader,
                offsets.isEmpty() ? Long.MAX_VALUE : offsets.first(),
                () -> unfiltered.readEach(context.ports.readers(), offsets, (part, some) -> part.scanAt(some, current)),
                onScanned);
        return true;
    }

    private boolean scanNew(
            SharePartition state, ShareLogReader reader, int recordsMax, Consumer<ShareLogReader.Scan> onScanned) {
        ShareGroupConfig current = config.get();
        long from = state.progress().nextOffset();
        int limit = (int) Math.min(recordsMax, reader.readableEnd() - from);
        if (state.unreadableLimit() <= 0 && new Stop(from, current).equals(stop)) {
            return false;
        } else if (limit > 0) {
            ScanFilter filter = hasFilter() ? newFilter(current, state.unreadableLimit()) : null;
            startScan(
                    state,
                    state.scanBytes(limit, limit),
                    reader,
                    from,
                    () -> reader.readAt(context.ports.readers(), from, part -> part.scan(from, limit, current, filter)),
                    scan -> {
                        loadedSchemas = ScanFilter.Loaded.NONE;
                        // A purge or retention may have counted some of it meanwhile.
                        if (state.progress().nextOffset() == from && current.equals(config.get())) {
                            count(state.progress(), scan);
                            onScanned.accept(scan);
                            if (scan.end() >= reader.readableEnd()) {
                                pauseEndNanos = pacer.onCaughtUp(
                                        reader.otherFilteredGroups(),
                                        context.ports.clock().nanos());
                            }
                            stop = filter != null && filter.isFull() ? new Stop(scan.end(), current) : null;
                            if (filter != null && filter.hasMissing()) {
                                await(
                                        state,
                                        filter.loadMissing(reader.readableEnd()),
                                        loaded -> loadedSchemas = loaded);
                            }
                        }
                    });
        }
        return limit > 0;
    }

    private ScanFilter newFilter(ShareGroupConfig current, int unreadableMax) {
        RecordFilter filter = parsedFilter.get();
        if (filter == null || !filter.toString().equals(current.filter())) {
            filter = RecordFilter.parse(current.filter());
            parsedFilter = new WeakReference<>(filter);
        }
        boolean isOwnTopic =
                context.group.equals(context.topic) && !current.source().isEmpty();
        return new ScanFilter(
                filter, isOwnTopic ? context.group : "", context.ports.schemas(), loadedSchemas, unreadableMax);
    }

    /** Counts the scanned offsets whose records the group does not get. */
    private static void count(PartitionProgress progress, ShareLogReader.Scan scan) {
        long found = scan.records().size() + scan.hidden() + scan.skipped().count();
        progress.onCompacted(scan.end() - progress.nextOffset() - found, scan.end());
        progress.onSkipped(scan.skipped());
    }

    private <T> void startScan(
            SharePartition state,
            long bytes,
            ShareLogReader reader,
            long from,
            Supplier<CompletableFuture<T>> scan,
            Consumer<T> onScanned) {
        CompletableFuture<ShareLogReader> download = reader.at(from);
        if (!download.isDone()) {
            await(state, download, cached -> {});
            return;
        }
        if (!memory.reserveScan(bytes)) {
            return;
        }
        status = reader.log().isRemote(from) ? Status.REMOTE : Status.LOCAL;
        context.then(
                scan.get(),
                result -> {
                    status = Status.IDLE;
                    onScanned.accept(result);
                    endScan(state);
                },
                error -> onFailed(state, error));
    }

    /** Starts no scan until the object store or the schema registry has responded. Reserves no memory meanwhile. */
    private <T> void await(SharePartition state, CompletableFuture<T> response, Consumer<T> onResponse) {
        status = Status.REMOTE;
        context.then(
                response,
                result -> {
                    status = Status.IDLE;
                    onResponse.accept(result);
                },
                error -> onFailed(state, error));
    }

    private void onFailed(SharePartition state, FlotillaError error) {
        status = Status.IDLE;
        endScan(state);
        purges.onScanFailed();
        recordRequests.failAll(error);
        failSweep(error);
        onFailure.accept(error);
    }

    private void endScan(SharePartition state) {
        if (turn != null && turn.isGranted()) {
            endTurn();
        }
        memory.settle(state.heapBytes(), state.parkedBytes());
    }

    void failSweep(FlotillaError error) {
        endTurn();
        if (sweep != null) {
            sweep.result().completeExceptionally(error.exception());
            sweep = null;
        }
    }
}
