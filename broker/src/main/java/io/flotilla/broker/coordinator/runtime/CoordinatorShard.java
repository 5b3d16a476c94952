package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One partition of an internal topic during one leader epoch of this broker. Loads a state machine from the log, runs
 * operations on it, and responds once their records are committed (R18). If an append fails, the state machine is
 * discarded and reloaded. Loop thread only; the runtime stops it when the epoch ends.
 */
public final class CoordinatorShard<S extends CoordinatorStateMachine> implements LoopMember {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorShard.class);
    private static final long NEVER = Long.MAX_VALUE;
    private static final long MS = 1_000_000L;
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(50, 2_000);
    private static final long BACKOFF_RESET_NANOS = 10_000 * MS;
    private static final long PROGRESS_LOG_NANOS = 2_000 * MS;

    private final ShardId id;
    private final Loop loop;
    private final Clock clock;
    private final ShardLog log;
    private final ShardErrors errors;
    private final RecentConfirmation recentConfirmation;
    private final Function<ShardLog, S> stateMachines;

    private MetadataImage image;
    private AppendQueue queue;

    /** Non-null while the log is being replayed. */
    private @Nullable Load load;

    /** Non-null while the shard serves operations. */
    private @Nullable S stateMachine;

    /** Set if this leader was isolated (R13) when the current attempt to load began. */
    private @Nullable FlotillaError isolation;

    /** Set while a reload waits for disk space or min ISR, without which the next append would fail too. */
    private @Nullable FlotillaError unwritable;

    private long reloadAtNanos = NEVER;
    private final Backoff backoff = new Backoff(BACKOFF);
    private long loadStartNanos;
    private long lastFailedAppendNanos = Long.MIN_VALUE / 2;
    private boolean awaitsMinIsr;
    private boolean stopped;

    /** @param image in which this broker leads the partition in the shard's epoch */
    CoordinatorShard(
            ShardId id, CoordinatorRuntime.Ports ports, Function<ShardLog, S> stateMachines, MetadataImage image) {
        this.id = id;
        this.loop = ports.loopOf(id.partition().partition());
        this.clock = ports.clock();
        this.log = ports.logs().open(id.partition(), id.leaderEpoch());
        this.errors = new ShardErrors(id);
        this.recentConfirmation = new RecentConfirmation(this, clock);
        this.stateMachines = stateMachines;
        this.image = image;
        this.queue = newQueue();
    }

    ShardId id() {
        return id;
    }

    void start() {
        loadStartNanos = clock.nanos();
        load();
    }

    /** @param reason for pending requests; names the new coordinator if there is one */
    void stop(FlotillaError reason) {
        stopped = true;
        LOG.info("Resigned as {} coordinator for {}: {}", id.topic().keyType(), id, reason);
        unload(reason);
    }

    void onMetadata(MetadataImage next) {
        image = next;
        ifLoaded(state -> enqueue(state.onMetadata(next), new NoResponse<>()));
    }

    // ---- operations ----------------------------------------------------------------------------------------------

    /**
     * Runs an operation, and completes the callback on the loop once the state that it saw is committed. Rejects it
     * while the shard is loading, or has too many pending writes. An operation without records also waits for a
     * confirmation of leadership (R15); for any other, the commit is that confirmation. Neither is possible below min
     * ISR, so the operation is then rejected before it can change the state.
     */
    public <R> void submit(Function<S, CoordinatorResult<R>> operation, ResultCallback<R> callback) {
        S state = admit(callback);
        if (state == null) {
            return;
        }
        CoordinatorResult<R> result = operation.apply(state);
        enqueue(result, result.records().isEmpty() ? afterConfirmation(callback) : callback);
    }

    /** Like {@link #submit}, but a success needs only a {@link RecentConfirmation}, so it must reveal no state. */
    public <R> void submitHeartbeat(Function<S, CoordinatorResult<R>> operation, ResultCallback<R> callback) {
        S state = admit(callback);
        if (state != null) {
            enqueue(operation.apply(state), recentConfirmation.require(callback));
        }
    }

    /** Returns the state machine, or fails the callback and returns null. */
    private @Nullable S admit(ResultCallback<?> callback) {
        S state = stateMachine;
        if (state == null || queue.isFull()) {
            callback.onFailure(state == null ? notLoaded() : errors.overloaded());
            return null;
        }
        Optional<FlotillaError> belowMinIsr = checkMinIsr();
        if (belowMinIsr.isPresent()) {
            callback.onFailure(belowMinIsr.get());
            return null;
        }
        return state;
    }

    /**
     * Like {@link #submit}, but skips the limit on pending writes and the confirmation of leadership. Only for
     * operations whose number is bounded otherwise, and whose response does no harm if it is stale.
     */
    public <R> void submitUnchecked(Function<S, CoordinatorResult<R>> operation, ResultCallback<R> callback) {
        ifLoaded(state -> enqueue(operation.apply(state), callback), callback::onFailure);
    }

    /**
     * The error for an operation of this kind, if the disk has too little space for it. Rejecting it before it runs
     * keeps the state machine loaded.
     */
    public Optional<FlotillaError> checkSpace(SpaceUse use) {
        return log.checkSpace(use).map(errors::noSpace);
    }

    private Optional<FlotillaError> checkMinIsr() {
        return log.checkMinIsr().map(errors::belowMinIsr);
    }

    private @Nullable FlotillaError checkWritable() {
        return checkSpace(SpaceUse.INTERNAL_LEADER).or(this::checkMinIsr).orElse(null);
    }

    /** Runs an action on the state machine, or passes a retriable error to {@code otherwise}. */
    public void ifLoaded(Consumer<S> action, Consumer<FlotillaError> otherwise) {
        if (stateMachine == null) {
            otherwise.accept(notLoaded());
        } else {
            action.accept(stateMachine);
        }
    }

    /** Runs an action on the state machine if it is loaded. Call {@link #onDeadlineChanged} if it sets a timer. */
    public void ifLoaded(Consumer<S> action) {
        if (stateMachine != null) {
            action.accept(stateMachine);
        }
    }

    /** Makes the shard read {@link CoordinatorStateMachine#nextDeadlineNanos} again. Operations do so implicitly. */
    public void onDeadlineChanged() {
        loop.markDirty(this);
    }

    /** Starts a confirmation of leadership, and returns a callback that withholds its response until then (R15). */
    public <R> ResultCallback<R> afterConfirmation(ResultCallback<R> callback) {
        return ConfirmedCallback.of(callback, log, loop, errors);
    }

    /**
     * Runs the action on the loop if this leader has lost contact with the cluster (R13). Contacts no other node. On a
     * broker that is cut off, the action runs at once, so that it precedes the response to the caller's request.
     */
    public void ifIsolated(Consumer<FlotillaError> action) {
        log.checkCutOff()
                .map(errors::unconfirmed)
                .ifPresentOrElse(
                        action,
                        () -> log.ifIsolated(error -> loop.execute(() -> action.accept(errors.unconfirmed(error)))));
    }

    private <R> void enqueue(CoordinatorResult<R> result, ResultCallback<R> callback) {
        queue.add(result.records(), new DeferredEvent() {
            @Override
            public void complete() {
                result.onCommitted().accept(callback);
            }

            @Override
            public void fail(FlotillaError error) {
                callback.onFailure(errors.afterAppend(error));
            }
        });
        loop.markDirty(this);
    }

    /** For events that have no client: timers, metadata and the end of a load. */
    private static final class NoResponse<R> implements ResultCallback<R> {
        @Override
        public void onResult(R response) {}

        @Override
        public void onFailure(FlotillaError error) {}
    }

    // ---- loading -------------------------------------------------------------------------------------------------

    /** An isolated leader cannot finish loading, and clients retry COORDINATOR_LOAD_IN_PROGRESS on the same broker. */
    private FlotillaError notLoaded() {
        if (unwritable != null) {
            return unwritable;
        }
        return isolation == null ? errors.loading() : isolation;
    }

    private void load() {
        isolation = null;
        ifIsolated(error -> isolation = error);
        queue = newQueue();
        reloadAtNanos = NEVER;
        load = new Load();
        load.loader.start();
    }

    /** One attempt to replay the log into a new state machine. */
    private final class Load implements ShardLoader.Listener {
        final S state = stateMachines.apply(log);
        final ShardLoader loader = new ShardLoader(log, loop, this);
        private long nextLogNanos = clock.nanos() + PROGRESS_LOG_NANOS;

        @Override
        public void onRecord(RecordReader record) {
            byte[] key = record.keyBytes();
            if (key != null) {
                state.replay(record.offset(), new CoordinatorRecord(key, record.valueBytes()));
            }
        }

        @Override
        public void onProgress(long nextOffset, long endOffset) {
            long nowNanos = clock.nanos();
            if (nowNanos - nextLogNanos >= 0) {
                nextLogNanos = nowNanos + PROGRESS_LOG_NANOS;
                LOG.info("Loading {} from {}: at offset {} of {}", id.keys(), id, nextOffset, endOffset);
            }
        }

        @Override
        public void onLoaded(long records) {
            load = null;
            isolation = null;
            stateMachine = state;
            enqueue(state.onLoaded(image), new NoResponse<>());
            long tookMs = (clock.nanos() - loadStartNanos) / MS;
            LOG.info(
                    "{} loaded {} {} from {} ({} records in {} ms)",
                    id.coordinator(),
                    state.keyCount(),
                    id.keys(),
                    id,
                    records,
                    tookMs);
        }

        @Override
        public void onFailure(FlotillaError reason) {
            if (reason.code() == ErrorCode.KAFKA_STORAGE_ERROR) {
                LOG.warn("Failed to load {} from {}: {}", id.keys(), id, reason);
            } else {
                LOG.debug("Cannot load {} from {} yet: {}", id.keys(), id, reason);
            }
            unloadAndRetry();
        }
    }

    /** The state machine has applied records that the log may not have, so it cannot be used any longer. */
    private void onAppendFailed(FlotillaError cause) {
        long nowNanos = clock.nanos();
        // A successful load does not reset the backoff, because appends may keep failing.
        if (nowNanos - lastFailedAppendNanos > BACKOFF_RESET_NANOS) {
            backoff.reset();
        }
        lastFailedAppendNanos = nowNanos;
        unwritable = checkWritable();
        loadStartNanos = nowNanos;
        LOG.warn("Reloading {} from {} after a failed append: {}", id.keys(), id, cause);
        unloadAndRetry();
    }

    private void unloadAndRetry() {
        unload(errors.loading());
        reloadAtNanos = clock.nanos() + backoff.nextNanos();
        loop.keepTicking(this);
    }

    private void unload(FlotillaError reason) {
        S state = stateMachine;
        if (load != null) {
            load.loader.cancel();
            state = load.state;
        }
        load = null;
        stateMachine = null;
        queue.close(reason);
        if (state != null) {
            state.onUnloaded(reason);
        }
    }

    private AppendQueue newQueue() {
        return new AppendQueue(log, loop, clock, AppendQueue.Limits.DEFAULT, this::onAppendFailed);
    }

    // ---- loop callbacks ------------------------------------------------------------------------------------------

    @Override
    public void afterIteration(long nowNanos) {
        S state = stateMachine;
        if (state == null) {
            return;
        }
        pollMinIsr(state);
        if (isDue(state, nowNanos)) {
            enqueue(state.tick(), new NoResponse<>());
            if (isDue(state, nowNanos)) { // continue in the next iteration, after the queued requests
                loop.execute(() -> loop.markDirty(this));
            }
        }
        queue.flush();
        if (needsTicks(state)) {
            loop.keepTicking(this);
        }
    }

    @Override
    public boolean onTick(long nowNanos) {
        if (stopped) {
            return false;
        }
        if (unwritable != null) {
            unwritable = checkWritable();
        }
        if (unwritable == null && reloadAtNanos != NEVER && nowNanos - reloadAtNanos >= 0) {
            load();
        }
        S state = stateMachine;
        if (state == null) {
            return reloadAtNanos != NEVER;
        }
        pollMinIsr(state);
        if (queue.needsRetry() || isDue(state, nowNanos)) {
            loop.markDirty(this);
        }
        return needsTicks(state);
    }

    @Override
    public boolean isIdleUntil(long nanos) {
        S state = stateMachine;
        return state != null && !awaitsMinIsr && !queue.needsRetry() && !isDue(state, nanos);
    }

    private void pollMinIsr(S state) {
        awaitsMinIsr = log.checkMinIsr().isPresent();
        state.setBelowMinIsr(awaitsMinIsr);
    }

    private boolean needsTicks(S state) {
        return awaitsMinIsr || queue.needsRetry() || state.nextDeadlineNanos() != NEVER;
    }

    private boolean isDue(S state, long nowNanos) {
        long deadlineNanos = state.nextDeadlineNanos();
        return deadlineNanos != NEVER && nowNanos - deadlineNanos >= 0;
    }
}
