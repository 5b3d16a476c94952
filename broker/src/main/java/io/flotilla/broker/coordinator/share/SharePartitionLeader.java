package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.share.core.AcquireParams;
import io.flotilla.broker.coordinator.share.core.Acquisition;
import io.flotilla.broker.coordinator.share.core.FailurePolicy;
import io.flotilla.broker.coordinator.share.core.LockAck;
import io.flotilla.broker.coordinator.share.core.LockAction;
import io.flotilla.broker.coordinator.share.core.RecordFailures;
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
import io.flotilla.proto.internal.v1.LockedRecord;
import io.flotilla.proto.internal.v1.PurgedRecords;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link SharePartition} from its load until it is fenced, idle or no longer led by this broker: starts scans,
 * and shares the available records among the waiting requests. Loop thread only.
 */
final class SharePartitionLeader {

    private static final Logger LOG = LoggerFactory.getLogger(SharePartitionLeader.class);
    private static final int WAITING_MAX = 10_000;

    /** The heap for a share partition's resident records while its coordinator is out of memory. */
    private static final long COORDINATOR_FULL_BYTES = 20_000;

    /** How long a request whose wait has ended is held while scans find nothing for it. */
    private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Bounds how late a partition with locks learns that the broker of their stream is fenced. */
    private static final long LOCKED_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long NO_LOG_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long NO_LOG_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long NO_MEMORY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** How long a record is reserved for a request whose wait it has ended, until the gateway comes back for it. */
    private static final long RESERVATION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A purge creates a share partition where Receive would. */
    private static final AcquireParams PURGE_PARAMS = new AcquireParams(null, 0, 0, 0, false);

    private final ShareContext context;
    private final Shared shared;
    private final PendingPurges purges;
    private final PendingRecordRequests recordRequests;
    private final ShareScanner scanner;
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

    /** Whether a consumer other than Kafka's has asked for records. */
    private boolean issuesReceipts;

    /** Null unless the group has a filter. */
    private BatchCache.@Nullable Member cache;

    private Status status = Status.NEW;

    /** Null before the status is SERVING. */
    private @Nullable Running running;

    /** The deadlines of the reservations, oldest first. As many records are withheld from all other requests. */
    private final Deque<Long> reservations = new ArrayDeque<>();

    private long lastUsedNanos;
    private long lastLogNanos;
    private long firstExpiredNanos;
    private long loadBytes = ShareQuota.SMALL_LOAD_BYTES;
    private ControlLoop.Timer timer = ControlLoop.Timer.NONE;
    private long timerNanos = Long.MAX_VALUE;

    /**
     * What a leader shares with others.
     *
     * @param deadLetterMemory the broker's heap for copying large records
     * @param sweepScans admits one scan at a time of the broker's sweeps of groups with a filter
     * @param pacer the loop's
     * @param dropWarning the group's, so that one group cannot silence another
     */
    record Shared(
            ControlLoop loop,
            MemoryPool deadLetterMemory,
            MemoryPool sweepScans,
            BatchCache batches,
            ScanPacer pacer,
            ThrottledWarning dropWarning) {}

    private enum Status {
        /** Waits for the log, or for the memory to load the state. */
        NEW,
        /** Waits for the coordinator's response. It may call for another load, and the status is then NEW again. */
        LOADING,
        SERVING,
        /** Takes acknowledgements, but delivers nothing until the next record has come from the object store. */
        DOWNLOADING
    }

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
        this.recordRequests = new PendingRecordRequests(context);
        this.onUnloaded = onUnloaded;
        this.memory = ports.quota().open(group, () -> loop.execute(context::wake));
        this.scanner = new ShareScanner(
                context,
                memory,
                shared.sweepScans(),
                shared.pacer(),
                purges,
                recordRequests,
                () -> config,
                this::failRequests);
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
        issuesReceipts |= request.params.member() == null;
        boolean returning = id().equals(request.reservedBy);
        if (returning) {
            reservations.pollLast(); // which one has come back is unknown, and a lost one must not be extended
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
        recordRequests.addCancel(offset, result);
        context.wake();
    }

    void lock(long offset, int lockMs, CompletableFuture<LockedRecord> result) {
        lastUsedNanos = context.ports.clock().nanos();
        recordRequests.addLock(offset, lockMs, result);
        context.wake();
    }

    /** See {@link SharePartitionManager#sweep}. */
    void sweep(CompletableFuture<Long> result) {
        lastUsedNanos = context.ports.clock().nanos();
        if ((!wantsRecords() || !config.filter().isEmpty()) && scanner.startSweep(lastUsedNanos, result)) {
            context.wake();
        } else {
            result.complete(0L);
        }
    }

    private boolean wantsRecords() {
        return !waiting.isEmpty() && !config.paused();
    }

    private boolean hasRemovals() {
        return !purges.isEmpty() || !recordRequests.isEmpty();
    }

    // ---- the event loop ------------------------------------------------------------------------------------------

    private void advance() {
        EventTime now = context.now();
        if (!waiting.isEmpty()) {
            lastUsedNanos = now.nanos();
            scanner.deferSweeps(now.nanos());
            watchLog(now); // before reading the log, so that no change is missed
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
        } else if (status == Status.NEW && now.nanos() - createdNanos > NO_MEMORY_TIMEOUT_NANOS) {
            unload(FlotillaError.notApplied(
                    ErrorCode.OVERLOADED,
                    "loading " + context + " needs " + loadBytes + " bytes, but share.partitions.max.bytes ("
                            + context.ports.quota().limitBytes() + ") is used up; retry later, or raise it"));
        } else if (running == null) {
            load(new ShareLogReader(log, config.readCommitted()));
            schedule(now, now.nanos() + TICK_NANOS);
        } else {
            run(running, new ShareLogReader(log, config.readCommitted(), cache), now);
        }
    }

    /** While scans pause, an append need not wake the share partition. Only a stream may miss what is in the log. */
    private void watchLog(EventTime now) {
        if (now.nanos() < scanner.pauseEndNanos() && expired.stream().allMatch(AcquireRequest::isOfStream)) {
            schedule(now, scanner.pauseEndNanos());
        } else {
            scanner.endPause();
            context.partition.publisher().watch(watcher);
        }
    }

    /** Loads no state, which is the mirror's to change. Requests wait as they do at an empty partition. */
    private void awaitPromotion(FlotillaError readOnly, EventTime now) {
        failUpdates(readOnly);
        purges.close(readOnly);
        recordRequests.failAll(readOnly);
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
        useCache(!config.filter().isEmpty());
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

    private void useCache(boolean wanted) {
        if (wanted && cache == null) {
            cache = shared.batches().join(id());
        } else if (!wanted && cache != null) {
            cache.close();
            cache = null;
        }
    }

    /** Only a request for records or for their removal creates a group. */
    private void load(ShareLogReader reader) {
        if (status == Status.LOADING || !memory.reserveLoad(loadBytes)) {
            return;
        }
        status = Status.LOADING;
        AcquireParams first = waiting.isEmpty()
                ? (hasRemovals() ? PURGE_PARAMS : null)
                : waiting.iterator().next().params;
        context.then(
                ShareStateLoader.load(context, reader, config, first, scanner.hasSweep(), loadBytes),
                this::onLoaded,
                error -> {
                    memory.settle(0, 0);
                    if (error.code() == ErrorCode.GROUP_ID_NOT_FOUND && first == null && hasRemovals()) {
                        status = Status.NEW;
                    } else if (error.code() == ErrorCode.GROUP_ID_NOT_FOUND && !waiting.isEmpty()) {
                        failUpdates(error);
                        status = Status.NEW;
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
            status = Status.NEW;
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
        if (failurePolicy == FailurePolicy.HOLD
                && !context.group.equals(context.topic)
                && context.ports.image().get().featureLevel() >= FeatureRange.FILTERS) {
            state.progress().inherit(loaded.logEnd());
        }
        state.locks().extendLoadedLocks(context.now());
        var writer = new ShareStateWriter(context, state, this::unload);
        running = new Running(state, writer, new DeadLetterWriter(context, state, writer, shared.deadLetterMemory()));
        status = Status.SERVING;
        limitMemory(running, context.now());
        memory.settle(state.heapBytes(), state.parkedBytes());
        LOG.debug(
                "Loaded {} in state epoch {}", context, loaded.state().getHead().getStateEpoch());
    }

    private void run(Running loaded, ShareLogReader reader, EventTime now) {
        SharePartition state = loaded.state();
        configure(state);
        state.locks().setBrokers(context.ports.image().get().brokers(), now);
        state.locks().tick(uncommitted.isEmpty() ? now : uncommitted.element());
        for (Update update : takeUpdates()) {
            loaded.writer().afterCommit(update.operation().apply(state, now), update.onFailure(), update.deferrable());
        }
        state.progress().advanceLogStart(reader.log().logStart());
        purges.advance(state, loaded.writer(), reader);
        recordRequests.advance(state, loaded.writer(), reader);
        boolean wanted = wantsRecords();
        boolean stalled = loaded.writer().isStalled(now.nanos());
        while (!reservations.isEmpty() && reservations.element() <= now.nanos()) {
            reservations.remove();
        }
        if (wanted && !stalled && status == Status.SERVING) {
            serve(loaded, reader, now);
        }
        boolean mayRespond = false;
        if (scanner.status() == ShareScanner.Status.IDLE) {
            limitMemory(loaded, now);
            boolean caughtUp = !scanner.scanNext(state, loaded.writer(), reader, wanted, now);
            mayRespond = caughtUp || now.nanos() - firstExpiredNanos > CATCH_UP_NANOS;
        }
        boolean remote = status == Status.DOWNLOADING || scanner.status() == ShareScanner.Status.REMOTE;
        if (remote && !expired.isEmpty()) {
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
            long pollNanos = state.locks().hasLocks() ? LOCKED_TICK_NANOS : TICK_NANOS;
            long tickNanos = reservations.isEmpty() ? pollNanos : reservations.element() - now.nanos();
            schedule(now, Math.min(writeNanos, now.nanos() + Math.min(waitNanos, tickNanos)));
        }
    }

    private void configure(SharePartition state) {
        // Only an unbound queue scans again. Others can have a filter, or get one, which could skip a selected record.
        if (failurePolicy == FailurePolicy.DROP
                || !context.group.equals(context.topic)
                || !config.source().isEmpty()) {
            state.progress().touchScanned();
        }
        if (issuesReceipts) {
            state.progress().keepFailed();
        }
        state.configure(config);
        state.failures().setPolicy(failurePolicy);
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
     * Serves the requests with a reservation first, and then the oldest. Each gets an equal share, so that a few large
     * ones cannot take all records or locks.
     */
    private void serve(Running loaded, ShareLogReader reader, EventTime now) {
        SharePartition state = loaded.state();
        if (state.locks().acquirable(reader.readableEnd()) == 0) {
            return;
        }
        List<AcquireRequest> requests = new ArrayList<>(waiting);
        requests.sort(Comparator.comparing(request -> !id().equals(request.reservedBy)));
        for (AcquireRequest request : requests) {
            int available = state.locks().acquirable(reader.readableEnd());
            if (status == Status.DOWNLOADING
                    || available <= (id().equals(request.reservedBy) ? 0 : reservations.size())) {
                return;
            } else if (request.params.recordsMax() > 0) {
                int share = Math.min(
                        request.params.recordsMax(), Math.max(1, available / (waiting.size() + reservations.size())));
                Acquisition acquisition = state.locks().acquire(request.params, share, reader.readableEnd(), now);
                if (!acquisition.records().isEmpty()) {
                    deliverOrDownload(loaded, request, acquisition, reader, now);
                }
            } else {
                reservations.add(now.nanos() + RESERVATION_NANOS);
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
        status = Status.DOWNLOADING;
        context.then(download, cached -> status = Status.SERVING, error -> {
            status = Status.SERVING;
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
        useCache(false);
        purges.close(reason);
        recordRequests.failAll(reason);
        scanner.failSweep(reason);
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

    private void failRequests(FlotillaError error) {
        for (AcquireRequest request : List.copyOf(waiting)) {
            remove(request);
            request.onFailure(id(), error);
        }
    }
}
