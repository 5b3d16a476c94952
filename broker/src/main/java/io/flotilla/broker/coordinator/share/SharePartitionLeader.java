package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.FailurePolicy;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.RecordFailures;
import io.flotilla.broker.coordinator.share.core.ScannedRecord;
import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.context.CommittedLogPublisher;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.CancelledRecord;
import io.flotilla.proto.internal.v1.PurgedRecords;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link SharePartition} from its load until it is fenced, idle or no longer led by this broker: scans the
 * log, and shares the available records among the waiting requests. Loop thread only.
 */
final class SharePartitionLeader {

    private static final Logger LOG = LoggerFactory.getLogger(SharePartitionLeader.class);
    private static final int WAITING_MAX = 10_000;
    private static final int SCAN_AHEAD_RECORDS = 1_024;

    /** The heap for a share partition's resident records while its coordinator is out of memory. */
    private static final long COORDINATOR_FULL_BYTES = 20_000;

    /** How long a request whose wait has ended is held while scans find nothing for it. */
    private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long NO_LOG_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long NO_LOG_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long NO_MEMORY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** How long records are set aside for a woken request, whose gateway has to come back for them. */
    private static final long WOKEN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** No sweep runs for this long after a request for records, since fast consumers would have it all read twice. */
    private static final long ATTENDED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A purge creates a share partition where Receive would. */
    private static final AcquireParams PURGE_PARAMS = new AcquireParams(null, 0, 0, 0, false);

    private final ShareContext context;
    private final Shared shared;
    private final PendingPurges purges;
    private final PendingCancels cancels;
    private final Runnable onUnloaded;
    private final long createdNanos;
    private final ShareQuota.Account memory;
    private final Consumer<CommittedLogPublisher> watcher;

    /** Oldest first. */
    private final Set<AcquireRequest> waiting = new LinkedHashSet<>();

    private final Set<AcquireRequest> expired = new LinkedHashSet<>();
    private final List<Update> updates = new ArrayList<>();

    /**
     * When each ordered acquisition that waits for its commit was made, oldest first. No lock expires past the first.
     */
    private final Deque<EventTime> uncommitted = new ArrayDeque<>();

    private ShareGroupConfig config = ShareGroupConfig.DEFAULT;
    private FailurePolicy failurePolicy = FailurePolicy.HOLD;
    private long configRevision = -1;

    /** Set while the topic is mirrored. Its promotion starts a new leader epoch. */
    private @Nullable FlotillaError standby;

    private @Nullable Running running;
    private boolean loading;
    private boolean scanning;

    /** Whether the scan in progress reads remote storage. Expired requests do not wait long for that. */
    private boolean scanningRemote;

    /** Whether the next records to deliver are being downloaded. */
    private boolean downloading;

    /**
     * The deadlines of the woken requests that have not come back, oldest first. As many records are withheld from all
     * other requests.
     */
    private final Deque<Long> woken = new ArrayDeque<>();

    private @Nullable Sweep sweep;
    private long attendedUntilNanos = Long.MIN_VALUE;
    private long lastUsedNanos;
    private long lastLogNanos;
    private long firstExpiredNanos;
    private long loadBytes = ShareQuota.SMALL_LOAD_BYTES;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    private long timerNanos = Long.MAX_VALUE;

    /**
     * What a leader shares with others.
     *
     * @param largeLetters the broker's heap for copying large records
     * @param dropWarning the group's, so that one group cannot silence another
     */
    record Shared(ControlLoop loop, MemoryPool largeLetters, ThrottledWarning dropWarning) {}

    private record Sweep(long deadlineNanos, CompletableFuture<Long> result) {}

    private record Running(SharePartition state, ShareStateWriter writer, DeadLetterWriter deadLetters) {}

    /** @param operation returns what to do once its changes are durable */
    private record Update(
            BiFunction<SharePartition, EventTime, Runnable> operation,
            Consumer<FlotillaError> onFailure,
            boolean deferrable) {}

    SharePartitionLeader(
            SharePorts ports,
            Shared shared,
            String group,
            String topic,
            Partition partition,
            int leaderEpoch,
            Runnable onUnloaded) {
        ControlLoop loop = shared.loop();
        this.shared = shared;
        this.context = new ShareContext(ports, loop, group, topic, partition, leaderEpoch, this::advance);
        this.purges = new PendingPurges(context);
        this.cancels = new PendingCancels(context);
        this.onUnloaded = onUnloaded;
        this.memory = ports.quota().open(group, () -> loop.execute(context::wake));
        this.watcher = changed -> loop.execute(context::wake);
        this.lastLogNanos = ports.clock().nanos();
        this.createdNanos = lastLogNanos;
    }

    PartitionId id() {
        return context.id;
    }

    boolean runsOn(Partition partition, int leaderEpoch) {
        return context.partition.equals(partition) && context.leaderEpoch == leaderEpoch;
    }

    // ---- requests ------------------------------------------------------------------------------------------------

    void add(AcquireRequest request) {
        if (waiting.size() >= WAITING_MAX) {
            request.onFailure(
                    id(),
                    FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            WAITING_MAX + " requests are waiting for " + context + "; retry later"));
            return;
        }
        boolean returning = id().equals(request.wokenBy);
        if (returning) {
            woken.pollLast(); // which one has come back is unknown, and a lost one must not be extended
        }
        if (returning && request.params.recordsMax() == 0) {
            request.onEmpty(this);
        } else {
            waiting.add(request);
        }
        advance();
    }

    void remove(AcquireRequest request) {
        waiting.remove(request);
        expired.remove(request);
    }

    void onExpired(AcquireRequest request) {
        if (expired.isEmpty()) {
            firstExpiredNanos = context.ports.clock().nanos();
        }
        expired.add(request);
        context.wake();
    }

    /** See {@link SharePartitionManager#update}. */
    <R> void update(
            BiFunction<SharePartition, EventTime, R> operation, boolean deferrable, CompletableFuture<R> result) {
        lastUsedNanos = context.ports.clock().nanos();
        updates.add(new Update(
                (state, now) -> {
                    R value = operation.apply(state, now);
                    return () -> result.complete(value);
                },
                error -> result.completeExceptionally(error.exception()),
                deferrable));
        context.wake();
    }

    void purge(long endOffset, CompletableFuture<PurgedRecords> result) {
        lastUsedNanos = context.ports.clock().nanos();
        purges.add(endOffset, result);
        context.wake();
    }

    void cancel(long offset, CompletableFuture<CancelledRecord> result) {
        lastUsedNanos = context.ports.clock().nanos();
        cancels.add(offset, result);
        context.wake();
    }

    /** See {@link SharePartitionManager#sweep}. */
    void sweep(CompletableFuture<Long> result) {
        lastUsedNanos = context.ports.clock().nanos();
        if (sweep != null || !waiting.isEmpty() || lastUsedNanos < attendedUntilNanos) {
            result.complete(0L);
        } else {
            sweep = new Sweep(lastUsedNanos + SWEEP_NANOS, result);
            context.wake();
        }
    }

    private boolean hasRemovals() {
        return !purges.isEmpty() || !cancels.isEmpty();
    }

    // ---- the event loop ------------------------------------------------------------------------------------------

    private void advance() {
        EventTime now = context.now();
        if (!waiting.isEmpty()) {
            lastUsedNanos = now.nanos();
            attendedUntilNanos = now.nanos() + ATTENDED_NANOS;
            context.partition.publisher().watch(watcher); // before reading the log, so that no change is missed
        }
        CommittedLog log = context.log();
        lastLogNanos = log == null ? lastLogNanos : now.nanos();
        if (!refreshMetadata() || now.nanos() - lastLogNanos > NO_LOG_TIMEOUT_NANOS) {
            unload(ShareErrors.unloaded("this broker no longer leads the partition"));
        } else if (standby != null) {
            awaitPromotion(standby, now);
        } else if (log == null) {
            schedule(now, now.nanos() + NO_LOG_RETRY_NANOS);
        } else if (running == null && log.logStart() < 0) {
            if (now.nanos() - createdNanos > CATCH_UP_NANOS) {
                unload(TieredLog.LOADING);
            } else {
                schedule(now, now.nanos() + NO_LOG_RETRY_NANOS);
            }
        } else if (running == null && !loading && now.nanos() - createdNanos > NO_MEMORY_TIMEOUT_NANOS) {
            unload(FlotillaError.notApplied(
                    ErrorCode.OVERLOADED,
                    "loading " + context + " needs " + loadBytes + " bytes, but share.partitions.max.bytes ("
                            + context.ports.quota().limitBytes() + ") is used up; retry later, or raise it"));
        } else if (running == null) {
            load(new ShareLogReader(log, config.readCommitted()));
            schedule(now, now.nanos() + TICK_NANOS);
        } else {
            run(running, new ShareLogReader(log, config.readCommitted()), now);
        }
    }

    /** Loads no state, which is the mirror's to change. Requests wait as they do at an empty partition. */
    private void awaitPromotion(FlotillaError readOnly, EventTime now) {
        failUpdates(readOnly);
        purges.close(readOnly);
        cancels.failAll(readOnly);
        respondEmpty();
        if (waiting.isEmpty()) {
            unload(readOnly);
        } else {
            schedule(now, now.nanos() + TICK_NANOS);
        }
    }

    private void respondEmpty() {
        for (AcquireRequest request : List.copyOf(expired)) {
            remove(request);
            request.onEmpty(this);
        }
    }

    /** Returns whether the leader epoch is still current. */
    private boolean refreshMetadata() {
        MetadataImage image = context.ports.image().get();
        if (image.revision() == configRevision) {
            return true;
        }
        configRevision = image.revision();
        config = image.shareGroupConfig(context.group);
        standby = image.topics()
                .withId(id().topic())
                .filter(TopicImage::isMirrored)
                .flatMap(TopicImage::readOnlyError)
                .orElse(null);
        image.topics().withId(id().topic()).ifPresent(topic -> failurePolicy = FailurePolicy.of(topic, context.group));
        return image.topics()
                .partition(id())
                .filter(state ->
                        state.leaderEpoch() == context.leaderEpoch && state.leader() == context.ports.brokerId())
                .isPresent();
    }

    /** Only a request for records or for their removal creates a group. */
    private void load(ShareLogReader reader) {
        if (loading || !memory.reserveLoad(loadBytes)) {
            return;
        }
        loading = true;
        AcquireParams first = waiting.isEmpty()
                ? (hasRemovals() ? PURGE_PARAMS : null)
                : waiting.iterator().next().params;
        context.then(
                ShareStateLoader.load(context, reader, config, first, sweep != null, loadBytes),
                this::onLoaded,
                error -> {
                    memory.settle(0, 0);
                    if (error.code() == ErrorCode.GROUP_ID_NOT_FOUND && first == null && hasRemovals()) {
                        loading = false;
                    } else if (error.code() == ErrorCode.GROUP_ID_NOT_FOUND && !waiting.isEmpty()) {
                        failUpdates(error);
                        loading = false;
                    } else {
                        unload(new FlotillaError(
                                error.code(),
                                error.message(),
                                Outcome.NOT_APPLIED,
                                Optional.empty(),
                                error.retryAfterMs()));
                    }
                });
    }

    private void onLoaded(ShareStateLoader.Loaded loaded) {
        if (loaded.state().getNeededBytes() > 0) {
            loadBytes = loaded.state().getNeededBytes() * 9 / 8; // the previous leader may still be writing
            loading = false;
            memory.settle(0, 0);
            return;
        }
        var state = new SharePartition(loaded.state(), config, failurePolicy, context.now());
        if (loaded.logEnd() < state.progress().nextOffset()) {
            LOG.warn(
                    "Rewinding {} from offset {} to {}: the log does not have those records",
                    context,
                    state.progress().nextOffset(),
                    loaded.logEnd());
            state.progress().truncateTo(loaded.logEnd());
        }
        state.locks().extendLoadedLocks(context.now());
        var writer = new ShareStateWriter(context, state, this::unload);
        running = new Running(state, writer, new DeadLetterWriter(context, state, writer, shared.largeLetters()));
        limitMemory(running, context.now());
        memory.settle(state.heapBytes(), state.parkedBytes());
        LOG.debug(
                "Loaded {} in state epoch {}", context, loaded.state().getHead().getStateEpoch());
    }

    private void run(Running loaded, ShareLogReader reader, EventTime now) {
        SharePartition state = loaded.state();
        state.configure(config);
        state.failures().setPolicy(failurePolicy);
        state.locks().tick(uncommitted.isEmpty() ? now : uncommitted.element());
        for (Update update : takeUpdates()) {
            loaded.writer().afterCommit(update.operation().apply(state, now), update.onFailure(), update.deferrable());
        }
        state.progress().advanceLogStart(reader.log().logStart());
        purges.advance(state, loaded.writer(), reader);
        cancels.advance(state, loaded.writer(), reader);
        boolean wanted = !waiting.isEmpty();
        boolean stalled = loaded.writer().isStalled(now.nanos());
        while (!woken.isEmpty() && woken.element() <= now.nanos()) {
            woken.remove();
        }
        if (wanted && !stalled && !downloading) {
            serve(loaded, reader, now);
        }
        boolean mayRespond = false;
        if (!scanning) {
            limitMemory(loaded, now);
            boolean caughtUp = !scanNext(loaded, reader, wanted, now);
            mayRespond = caughtUp || now.nanos() - firstExpiredNanos > CATCH_UP_NANOS;
        }
        if ((downloading || scanningRemote) && !expired.isEmpty()) {
            mayRespond = now.nanos() - firstExpiredNanos > CATCH_UP_NANOS;
            schedule(now, now.nanos() + NO_LOG_RETRY_NANOS);
        }
        if (mayRespond && !stalled) {
            respondEmpty();
        }
        loaded.deadLetters().advance(reader, config);
        logDrops(state);
        long writeNanos = loaded.writer().advance(now.nanos(), lastUsedNanos);
        memory.charge(state.heapBytes(), state.parkedBytes());
        boolean idle = now.nanos() - lastUsedNanos > IDLE_NANOS
                && !state.locks().hasLocks()
                && !state.failures().hasDeadLetters()
                && loaded.writer().isIdle();
        if (idle || state.locks().isExhausted()) {
            unload(ShareErrors.unloaded("it has to be loaded again"));
        } else {
            long waitNanos = TimeUnit.MILLISECONDS.toNanos(
                    state.locks().nextDeadlineMs() - (uncommitted.isEmpty() ? now : uncommitted.element()).wallMs());
            long tickNanos = woken.isEmpty() ? TICK_NANOS : woken.element() - now.nanos();
            schedule(now, Math.min(writeNanos, now.nanos() + Math.min(waitNanos, tickNanos)));
        }
    }

    private void logDrops(SharePartition state) {
        RecordFailures.Drops drops = state.failures().takeDrops();
        if (drops != null) {
            shared.dropWarning()
                    .warn("Dropped " + drops.count() + " failed records of " + context + ", the last at offset "
                            + drops.offset() + " (" + drops.cause()
                            + "); set errors.deadletterqueue.topic.name to keep them");
        }
    }

    /**
     * Serves woken requests first, and then the oldest. Each gets an equal share, so that a few large ones cannot take
     * all records or locks.
     */
    private void serve(Running loaded, ShareLogReader reader, EventTime now) {
        SharePartition state = loaded.state();
        if (state.locks().acquirable(reader.readableEnd()) == 0) {
            return;
        }
        List<AcquireRequest> requests = new ArrayList<>(waiting);
        requests.sort(Comparator.comparing(request -> !id().equals(request.wokenBy)));
        for (AcquireRequest request : requests) {
            int available = state.locks().acquirable(reader.readableEnd());
            if (downloading || available <= (id().equals(request.wokenBy) ? 0 : woken.size())) {
                return;
            } else if (request.params.recordsMax() > 0) {
                int share =
                        Math.min(request.params.recordsMax(), Math.max(1, available / (waiting.size() + woken.size())));
                Acquisition acquisition = state.locks().acquire(request.params, share, reader.readableEnd(), now);
                if (!acquisition.records().isEmpty()) {
                    deliverOrDownload(loaded, request, acquisition, reader, now);
                }
            } else {
                woken.add(now.nanos() + WOKEN_NANOS);
                request.claim();
                request.complete(null, id());
            }
        }
    }

    /** No lock is held during a download: its expiry would count as a failed delivery. */
    private void deliverOrDownload(
            Running loaded, AcquireRequest request, Acquisition acquisition, ShareLogReader reader, EventTime now) {
        CompletableFuture<ShareLogReader> download =
                reader.at(acquisition.records().get(0).offset());
        ShareLogReader source = CompletableFutures.resultNow(download);
        if (source != null) {
            deliver(loaded, request, new AcquireResult.Locked(context.topic, id(), acquisition, source), now);
            return;
        }
        undo(loaded.state(), acquisition);
        downloading = true;
        context.then(download, cached -> downloading = false, error -> {
            downloading = false;
            failRequests(error);
        });
    }

    private void undo(SharePartition state, Acquisition acquisition) {
        for (Acquisition.Delivery record : acquisition.records()) {
            state.locks()
                    .acknowledge(new LockAck(record.offset(), acquisition.lockId(), LockAction.UNDO), context.now());
        }
    }

    /** An ordered record waits until its lock is durable, and with it the end of its predecessor. */
    private void deliver(Running loaded, AcquireRequest request, AcquireResult.Locked locked, EventTime now) {
        request.claim();
        Runnable respond = () -> {
            if (!request.complete(locked, null)) {
                undo(loaded.state(), locked.acquisition());
                context.wake();
            }
        };
        if (locked.acquisition().ordered()) {
            uncommitted.add(now);
            Runnable onCommitted = () -> {
                uncommitted.remove();
                loaded.state().locks().restartLocks(locked.acquisition(), request.params, context.now());
                respond.run();
            };
            loaded.writer().afterCommit(onCommitted, error -> {
                request.onFailure(id(), error);
                request.complete(null, null);
            });
        } else {
            respond.run();
        }
    }

    private void limitMemory(Running loaded, EventTime now) {
        boolean full = loaded.writer().isCoordinatorFull();
        long parkedBytes = full ? ShareQuota.PARKED_BYTES_MIN : memory.parkedBytesMax();
        long residentBytes = memory.residentBytesMax();
        if (context.ports.image().get().featureLevel() < FeatureRange.QUEUES) {
            // Without parking, a share would hide ready records while memory is free.
            residentBytes = Math.max(residentBytes, loaded.state().limitBytesInUse() + memory.growthBytesMax());
        }
        loaded.state().setOverQuota(full || memory.areSummariesOverQuota());
        loaded.state()
                .limitMemory(
                        Math.min(residentBytes, full ? COORDINATOR_FULL_BYTES : Long.MAX_VALUE),
                        context.ports.image().get().featureLevel() >= FeatureRange.QUEUES ? parkedBytes : 0,
                        now);
    }

    /** Starts the most urgent scan. Returns whether waiting requests may still get records from a scan. */
    private boolean scanNext(Running loaded, ShareLogReader reader, boolean wanted, EventTime now) {
        SharePartition state = loaded.state();
        boolean cancelsFirst =
                !cancels.isEmpty() && cancels.firstOffset() < state.progress().nextOffset();
        if (!cancelsFirst && (wanted || !purges.isEmpty()) && scan(state, reader, now)) {
            return true;
        }
        if (!cancels.isEmpty()) {
            return scanForCancel(state, reader, now);
        } else if (sweep != null) {
            advanceSweep(sweep, loaded, reader, now);
        }
        return false;
    }

    private void advanceSweep(Sweep current, Running loaded, ShareLogReader reader, EventTime now) {
        SharePartition state = loaded.state();
        if (now.nanos() >= attendedUntilNanos && now.nanos() < current.deadlineNanos()) {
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
        loaded.writer()
                .afterCommit(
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
        ShareGroupConfig current = config;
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
        ShareGroupConfig current = config;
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
                        if (state.progress().nextOffset() == from && current.equals(config)) {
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
        Consumer<FlotillaError> onFailure = error -> {
            endScan(state);
            purges.onScanFailed();
            cancels.failAll(error);
            failSweep(error);
            failRequests(error);
        };
        CompletableFuture<ShareLogReader> download = reader.at(from);
        if (!download.isDone()) { // reserves no memory meanwhile
            scanning = true;
            scanningRemote = true;
            context.then(download, cached -> endScan(state), onFailure);
            return;
        }
        if (!memory.reserveScan(bytes)) {
            return;
        }
        scanning = true;
        scanningRemote = reader.log().isRemote(from);
        context.then(
                scan.get(),
                result -> {
                    onScanned.accept(result);
                    endScan(state);
                },
                onFailure);
    }

    private void endScan(SharePartition state) {
        scanning = false;
        scanningRemote = false;
        memory.settle(state.heapBytes(), state.parkedBytes());
    }

    private void schedule(EventTime now, long atNanos) {
        if (atNanos < timerNanos) {
            timer.cancel();
            timerNanos = atNanos;
            timer = context.loop.after(Math.max(0, atNanos - now.nanos()), () -> {
                timerNanos = Long.MAX_VALUE;
                context.wake();
            });
        }
    }

    // ---- unloading -----------------------------------------------------------------------------------------------

    /** Discards the state, with any changes that are not durable. The next request loads it again. */
    void unload(FlotillaError reason) {
        if (context.isClosed()) {
            return;
        }
        LOG.debug("Unloading {}: {}", context, reason);
        context.close();
        onUnloaded.run();
        timer.cancel();
        context.partition.publisher().unwatch(watcher);
        memory.close();
        purges.close(reason);
        cancels.failAll(reason);
        failSweep(reason);
        failUpdates(reason);
        failRequests(reason);
        if (running != null) {
            running.writer().close(reason);
        }
    }

    private List<Update> takeUpdates() {
        List<Update> taken = List.copyOf(updates);
        updates.clear();
        return taken;
    }

    private void failUpdates(FlotillaError error) {
        takeUpdates().forEach(update -> update.onFailure().accept(error));
    }

    private void failSweep(FlotillaError error) {
        if (sweep != null) {
            sweep.result().completeExceptionally(error.exception());
            sweep = null;
        }
    }

    private void failRequests(FlotillaError error) {
        for (AcquireRequest request : List.copyOf(waiting)) {
            remove(request);
            request.onFailure(id(), error);
        }
    }
}
