package io.flotilla.broker.coordinator.transaction;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.runtime.Coordinator;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorRuntime;
import io.flotilla.broker.coordinator.runtime.CoordinatorShard;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.coordinator.transaction.core.TransactionDecision;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.coordinator.transaction.core.TransactionQuota;
import io.flotilla.broker.coordinator.transaction.core.TransactionSettings;
import io.flotilla.broker.coordinator.transaction.core.TransactionalIdState;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.remote.backup.CheckpointHandler;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TransactionalProducerIds;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.TransactSequence;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinates the transactional ids of the __transaction_state partitions that this broker leads, on a
 * {@link CoordinatorRuntime}. Checks no ACLs. Any thread may call it; callbacks run on any thread.
 */
public final class TransactionCoordinatorService implements Coordinator, CheckpointHandler.Transactions {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionCoordinatorService.class);

    private static final long ID_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final CoordinatorRuntime<TransactionStateMachine> runtime;
    private final CoordinatorLocator locator;
    private final Dependencies dependencies;
    private final Clock clock;
    private final TransactionOutcomes outcomes = new TransactionOutcomes();

    /** The number of metadata recoveries; see {@link ProducerIdAndEpoch#generation}. */
    private volatile long generation;

    private volatile long parkedUntilNanos;

    /** @param producerIds allocates ids from the controller; cancel a result to stop waiting */
    public record Dependencies(
            MarkerSender markers, Supplier<CompletableFuture<Long>> producerIds, ControlLoop timers) {}

    public TransactionCoordinatorService(
            CoordinatorRuntime.Ports ports,
            Dependencies dependencies,
            Supplier<TransactionSettings> settings,
            TransactionQuota quota) {
        this.locator = ports.locator();
        this.dependencies = dependencies;
        this.clock = ports.clock();
        this.parkedUntilNanos = clock.nanos();
        this.runtime = new CoordinatorRuntime<>(
                ports,
                () -> new TransactionStateMachine(
                        new TransactionCore(settings.get(), quota),
                        settings,
                        ports.clock(),
                        this::sendMarkers,
                        outcomes,
                        this::areCommitsParked),
                change -> false);
    }

    @Override
    public void onChange(MetadataChange change) {
        generation = MetadataImage.recoveriesBefore(change.after().revision());
        runtime.onChange(change);
    }

    @Override
    public CoordinatorRuntime<?> runtime() {
        return runtime;
    }

    /** See {@link TransactionCore#init}. Waits for the markers of a transaction that it aborts. */
    public void init(
            String id,
            int timeoutMs,
            ProducerIdAndEpoch expected,
            long lockToken,
            String principal,
            ResultCallback<ProducerIdAndEpoch> callback) {
        long owner = locator.ownerOf(principal);
        withSpareIdIfNeeded(
                id,
                callback,
                spareId -> submit(
                        id,
                        (core, now) -> core.init(id, timeoutMs, expected, lockToken, owner, spareId, now),
                        callback));
    }

    /** See {@link TransactionCore#beginAttempt}. */
    public void beginAttempt(
            String id,
            int timeoutMs,
            TransactSequence sequence,
            String principal,
            ResultCallback<ProducerIdAndEpoch> callback) {
        long owner = locator.ownerOf(principal);
        withSpareIdIfNeeded(
                id,
                callback,
                spareId -> submit(
                        id, (core, now) -> core.beginAttempt(id, timeoutMs, sequence, owner, spareId, now), callback));
    }

    /** See {@link TransactionCore#end}. Responds once the outcome is committed, before the markers are. */
    public void end(TransactionCore.End request, ResultCallback<ProducerIdAndEpoch> callback) {
        LongConsumer end =
                spareId -> submitAfterMarkers(request.id(), (core, now) -> core.end(request, spareId, now), callback);
        if (request.producer().isExhausted()
                || (request.bumpEpoch() && request.producer().generation() < generation)) {
            withSpareId(request.id(), callback, end);
        } else {
            end.accept(TransactionCore.NO_ID);
        }
    }

    /** See {@link TransactionCore#abort}. Waits for the markers. */
    public void abort(ProducerIdAndEpoch producer, ResultCallback<ProducerIdAndEpoch> callback) {
        ResultCallback<String> abort = ResultCallback.of(
                id -> submit(id, (core, now) -> core.abort(id, producer, now), callback), callback::onFailure);
        runtime.withPartition(
                TransactionalProducerIds.partitionOf(producer.id()),
                shard -> shard.submit(state -> state.run((core, now) -> core.idOf(producer.id())), abort),
                callback::onFailure);
    }

    /** A client's AddPartitionsToTxn or AddOffsetsToTxn; see {@link TransactionCore#enlist}. */
    public void add(Enlistment request, long revision, ResultCallback<Long> callback) {
        submitAfterMarkers(request.transactionalId(), (core, now) -> core.enlist(request, revision, now), callback);
    }

    /**
     * A participant's request before its first write; see {@link TransactionCore#enlist}.
     *
     * @param onPermitted gets the transaction's number before the record is committed, if the participant may write
     *     early
     */
    public void enlist(Enlistment request, long revision, LongConsumer onPermitted, ResultCallback<Long> callback) {
        String id = request.transactionalId();
        BiFunction<TransactionCore, EventTime, TransactionDecision<Long>> operation = (core, now) -> {
            TransactionDecision<Long> decision = core.enlist(request, revision, now);
            if (decision.value() != null && core.permitsEarlyWrites(request)) {
                onPermitted.accept(decision.value());
            }
            return decision;
        };
        withState(id, callback, (shard, state) -> {
            if (state.core.isEnlisted(request)) {
                // A deposed coordinator may respond: the participant rejects the number of a transaction that has
                // ended.
                shard.submitUnchecked(loaded -> loaded.run(operation), callback);
            } else {
                shard.submit(loaded -> loaded.run(operation), retrying(id, operation, callback));
            }
        });
    }

    /** See {@link TransactionCore#resolve}. */
    public void resolve(OpenWrites writes, long revision, ResultCallback<Boolean> callback) {
        runtime.withPartition(
                TransactionalProducerIds.partitionOf(writes.producer().id()),
                shard -> shard.submit(state -> state.run((core, now) -> core.resolve(writes, revision, now)), callback),
                callback::onFailure);
    }

    public void describe(String id, ResultCallback<TransactionalIdState> callback) {
        submit(id, (core, now) -> core.describe(id), callback);
    }

    /** Lists the ids that this broker coordinates, with the errors of the shards that could not respond. */
    public void list(BiConsumer<List<TransactionalIdState>, List<FlotillaError>> onComplete) {
        runtime.submitToAll(
                state -> state.run((core, now) -> core.list()),
                onComplete,
                error -> onComplete.accept(List.of(), List.of(error)));
    }

    /**
     * Commits no transaction until {@link #resumeCommits}, or for the given time, also in shards that load meanwhile.
     * Timeouts and new producers still abort, as a restore would. Completes once all earlier decisions are committed.
     */
    @Override
    public CompletableFuture<?> parkCommits(long nanos) {
        parkedUntilNanos = clock.nanos() + nanos;
        var committed = new CompletableFuture<Boolean>();
        Consumer<FlotillaError> fail = error -> committed.completeExceptionally(error.exception());
        runtime.submitToAll(
                state -> CoordinatorResult.of(List.of(), List.of()),
                (none, errors) -> errors.stream().findFirst().ifPresentOrElse(fail, () -> committed.complete(true)),
                fail);
        return committed;
    }

    @Override
    public boolean resumeCommits() {
        boolean parked = areCommitsParked();
        parkedUntilNanos = clock.nanos();
        var unused = runtime.inspect(state -> {
            state.resume();
            return List.of();
        });
        return parked;
    }

    private boolean areCommitsParked() {
        return clock.nanos() - parkedUntilNanos < 0;
    }

    public TransactionOutcomes outcomes() {
        return outcomes;
    }

    /** The ids with an ongoing transaction or missing markers; see {@link CoordinatorRuntime#inspect}. */
    public CompletableFuture<List<TransactionalIdState>> active() {
        return runtime.inspect(state -> state.core.active());
    }

    private void withSpareIdIfNeeded(String id, ResultCallback<?> callback, LongConsumer request) {
        withState(id, callback, (shard, state) -> {
            if (state.core.needsProducerId(id)
                    || state.core.predates(id, generation)
                    || (locator.featureLevel() >= FeatureRange.DISTINCT_IDS && state.core.hasSharedProducerId(id))) {
                withSpareId(id, callback, request);
            } else {
                request.accept(TransactionCore.NO_ID);
            }
        });
    }

    private void withSpareId(String id, ResultCallback<?> callback, LongConsumer request) {
        CoordinatorLocator.Location location = locator.locate(id).orElse(null);
        if (location == null) {
            callback.onFailure(locator.notCoordinator(id));
            return;
        }
        CompletableFuture<Long> allocation = dependencies.producerIds().get();
        ControlLoop.Timer timer = dependencies.timers().after(ID_WAIT_NANOS, () -> allocation.cancel(false));
        var handled = allocation.handle((allocated, failure) -> {
            timer.cancel();
            if (failure == null) {
                request.accept(TransactionalProducerIds.of(allocated, location.partition()));
            } else {
                callback.onFailure(TransactionErrors.noProducerId());
            }
            return null;
        });
        CompletableFutures.logFailure(handled, LOG, "assigning a producer id to", id);
    }

    private void withState(
            String id,
            ResultCallback<?> callback,
            BiConsumer<CoordinatorShard<TransactionStateMachine>, TransactionStateMachine> request) {
        runtime.withShard(
                id,
                shard -> shard.ifLoaded(state -> request.accept(shard, state), callback::onFailure),
                callback::onFailure);
    }

    /** Runs an operation, and repeats it after the markers if it fails with CONCURRENT_TRANSACTIONS. */
    private <R> void submit(
            String id,
            BiFunction<TransactionCore, EventTime, TransactionDecision<R>> operation,
            ResultCallback<R> callback) {
        runtime.submit(id, state -> state.run(operation), retrying(id, operation, callback));
    }

    private <R> ResultCallback<R> retrying(
            String id,
            BiFunction<TransactionCore, EventTime, TransactionDecision<R>> operation,
            ResultCallback<R> callback) {
        return ResultCallback.of(callback::onResult, error -> {
            if (error.code() == ErrorCode.CONCURRENT_TRANSACTIONS) {
                submitAfterMarkers(id, operation, callback);
            } else {
                callback.onFailure(error);
            }
        });
    }

    private <R> void submitAfterMarkers(
            String id,
            BiFunction<TransactionCore, EventTime, TransactionDecision<R>> operation,
            ResultCallback<R> callback) {
        withState(id, callback, (shard, state) -> {
            state.afterMarkers(
                    id,
                    () -> shard.submit(loaded -> loaded.run(operation), retrying(id, operation, callback)),
                    callback::onFailure);
            shard.onDeadlineChanged();
        });
    }

    private void sendMarkers(String id, EndedTransaction ended, BooleanSupplier wanted) {
        int coordinatorEpoch = locator.locate(id)
                .map(location -> location.state().leaderEpoch())
                .orElse(0);
        dependencies
                .markers()
                .send(
                        ended,
                        coordinatorEpoch,
                        wanted,
                        () -> runtime.notifyShard(id, shard -> {
                            shard.submitUnchecked(
                                    state -> state.run((core, now) -> core.onMarkersCommitted(id, ended, now)),
                                    ResultCallback.of(completed -> {}, error -> {}));
                            shard.ifLoaded(state -> state.unpark(id));
                        }));
    }
}
