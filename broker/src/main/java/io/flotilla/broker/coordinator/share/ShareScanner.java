package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.ScannedRecord;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.ShareGroupConfig;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a share partition's log into its {@link SharePartition}, one scan at a time: for waiting requests, for purges
 * and cancellations, and for sweeps. Loop thread only.
 */
final class ShareScanner {
    private static final int SCAN_AHEAD_RECORDS = 1_024;

    /** No sweep runs for this long after a request for records, since fast consumers would have it all read twice. */
    private static final long SWEEP_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ShareContext context;
    private final ShareQuota.Account memory;
    private final PendingPurges purges;
    private final PendingCancels cancels;
    private final Supplier<ShareGroupConfig> config;
    private final Consumer<FlotillaError> onFailure;

    private Status status = Status.IDLE;
    private @Nullable Sweep sweep;
    private long nextSweepNanos = Long.MIN_VALUE;

    /** Where the scan in progress reads. */
    enum Status {
        IDLE,
        LOCAL,
        /** In the object store, which can take longer than a request may wait. */
        REMOTE
    }

    private record Sweep(long deadlineNanos, CompletableFuture<Long> result) {}

    /** @param onFailure fails the requests that wait for records */
    ShareScanner(
            ShareContext context,
            ShareQuota.Account memory,
            PendingPurges purges,
            PendingCancels cancels,
            Supplier<ShareGroupConfig> config,
            Consumer<FlotillaError> onFailure) {
        this.context = context;
        this.memory = memory;
        this.purges = purges;
        this.cancels = cancels;
        this.config = config;
        this.onFailure = onFailure;
    }

    Status status() {
        return status;
    }

    boolean hasSweep() {
        return sweep != null;
    }

    /** Call it while consumers ask for records. */
    void deferSweeps(long nowNanos) {
        nextSweepNanos = nowNanos + SWEEP_BACKOFF_NANOS;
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
        boolean cancelsFirst =
                !cancels.isEmpty() && cancels.firstOffset() < state.progress().nextOffset();
        if (!cancelsFirst && (wanted || !purges.isEmpty()) && scan(state, reader, now)) {
            return true;
        }
        if (!cancels.isEmpty()) {
            return scanForCancel(state, reader, now);
        } else if (sweep != null) {
            advanceSweep(sweep, state, writer, reader, now);
        }
        return false;
    }

    private void advanceSweep(
            Sweep current, SharePartition state, ShareStateWriter writer, ShareLogReader reader, EventTime now) {
        if (now.nanos() >= nextSweepNanos && now.nanos() < current.deadlineNanos()) {
            SharePartition.Rescan expired = state.nextExpiryRescan(now);
            if ((expired != null
                            && rescan(
                                    state,
                                    reader,
                                    expired,
                                    scanned -> state.expireParked(expired, scanned, context.now())))
                    || (state.canScanAhead() && memory.hasRoomToSweep() && scanAhead(state, reader))) {
                return;
            }
        }
        sweep = null;
        state.failures().expire(now);
        long nextMs = state.progress().nextOffset() < reader.readableEnd()
                ? 0
                : state.failures().nextExpiryMs();
        writer.afterCommit(
                () -> current.result().complete(nextMs),
                error -> current.result().completeExceptionally(error.exception()),
                true);
    }

    /** Returns whether a scan has started, or waits for memory. */
    private boolean scan(SharePartition state, ShareLogReader reader, EventTime now) {
        SharePartition.Rescan rescan = state.nextRescan(reader.readableEnd(), now);
        return rescan != null
                ? rescan(state, reader, rescan, scanned -> state.onRescanned(rescan, scanned, context.now()))
                : scanNew(
                        state,
                        reader,
                        state.scanLimit(),
                        scan -> state.onScanned(scan.records(), scan.end(), scan.leaderEpoch(), context.now()));
    }

    private boolean scanForCancel(SharePartition state, ShareLogReader reader, EventTime now) {
        long offset = cancels.firstOffset();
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
        if (limit > 0) {
            startScan(
                    state,
                    state.scanBytes(limit, limit),
                    reader,
                    from,
                    () -> reader.readAt(context.ports.readers(), from, part -> part.scan(from, limit, current)),
                    scan -> {
                        // A purge or retention may have counted some of it meanwhile.
                        if (state.progress().nextOffset() == from && current.equals(config.get())) {
                            state.progress()
                                    .onCompacted(
                                            scan.end() - from - scan.records().size() - scan.hidden(), scan.end());
                            onScanned.accept(scan);
                        }
                    });
        }
        return limit > 0;
    }

    private <T> void startScan(
            SharePartition state,
            long bytes,
            ShareLogReader reader,
            long from,
            Supplier<CompletableFuture<T>> scan,
            Consumer<T> onScanned) {
        Consumer<FlotillaError> failed = error -> {
            endScan(state);
            purges.onScanFailed();
            cancels.failAll(error);
            failSweep(error);
            onFailure.accept(error);
        };
        CompletableFuture<ShareLogReader> download = reader.at(from);
        if (!download.isDone()) { // reserves no memory meanwhile
            status = Status.REMOTE;
            context.then(download, cached -> endScan(state), failed);
            return;
        }
        if (!memory.reserveScan(bytes)) {
            return;
        }
        status = reader.log().isRemote(from) ? Status.REMOTE : Status.LOCAL;
        context.then(
                scan.get(),
                result -> {
                    onScanned.accept(result);
                    endScan(state);
                },
                failed);
    }

    private void endScan(SharePartition state) {
        status = Status.IDLE;
        memory.settle(state.heapBytes(), state.parkedBytes());
    }

    void failSweep(FlotillaError error) {
        if (sweep != null) {
            sweep.result().completeExceptionally(error.exception());
            sweep = null;
        }
    }
}
