package io.flotilla.broker.coordinator.transaction;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.runtime.CoordinatorResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorStateMachine;
import io.flotilla.broker.coordinator.transaction.TransactionOutcomes.Cause;
import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import io.flotilla.broker.coordinator.transaction.core.TransactionCore;
import io.flotilla.broker.coordinator.transaction.core.TransactionDecision;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.coordinator.transaction.core.TransactionSettings;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transactional ids of one __transaction_state partition, with the requests that wait for their markers. Converts
 * each decision of {@link TransactionCore} into a result for the runtime. Loop thread only.
 */
final class TransactionStateMachine implements CoordinatorStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionStateMachine.class);
    /** After this wait a request fails with CONCURRENT_TRANSACTIONS, which clients retry. */
    private static final long PARK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int PARKED_PER_ID_MAX = 1_000;

    final TransactionCore core;
    private final Supplier<TransactionSettings> settings;
    private final Clock clock;
    private final Markers markers;
    private final TransactionOutcomes outcomes;
    private final BooleanSupplier commitsParked;
    /** By transactional id, in the order of their deadlines. */
    private final Map<String, Parked> parked = new LinkedHashMap<>();

    private volatile boolean unloaded;

    /** Starts sending the markers of a committed decision. */
    interface Markers {
        void send(String id, EndedTransaction ended, BooleanSupplier wanted);
    }

    private record Request(Runnable retry, Consumer<FlotillaError> onFailure) {}

    private record Parked(long deadlineNanos, List<Request> requests) {}

    TransactionStateMachine(
            TransactionCore core,
            Supplier<TransactionSettings> settings,
            Clock clock,
            Markers markers,
            TransactionOutcomes outcomes,
            BooleanSupplier commitsParked) {
        this.core = core;
        this.settings = settings;
        this.clock = clock;
        this.markers = markers;
        this.outcomes = outcomes;
        this.commitsParked = commitsParked;
    }

    /**
     * Runs a request. Only a new producer's request both ends a transaction and fails: it must wait for the markers.
     */
    <R> CoordinatorResult<R> run(BiFunction<TransactionCore, EventTime, TransactionDecision<R>> operation) {
        return run(operation, (ended, failed) -> outcomes.add(ended, failed ? Cause.FENCED : Cause.PRODUCER));
    }

    /** @param onEnded receives each transaction that the decision ends, and whether the decision is an error */
    private <R> CoordinatorResult<R> run(
            BiFunction<TransactionCore, EventTime, TransactionDecision<R>> operation,
            BiConsumer<EndedTransaction, Boolean> onEnded) {
        core.configure(settings.get());
        TransactionDecision<R> decision =
                operation.apply(core, new EventTime(clock.nanos(), clock.wallMs(), clock.expiryMs()));
        return new CoordinatorResult<>(decision.records(), callback -> {
            decision.ended().forEach((id, ended) -> {
                onEnded.accept(ended, decision.error() != null);
                markers.send(id, ended, () -> !unloaded);
            });
            if (decision.error() != null) {
                callback.onFailure(decision.error());
            } else {
                callback.onResult(Objects.requireNonNull(decision.value()));
            }
        });
    }

    /**
     * Runs the request now, or once the id's previous transaction needs no more markers and its current one may commit.
     */
    void afterMarkers(String id, Runnable request, Consumer<FlotillaError> onFailure) {
        boolean awaitsCheckpoint = commitsParked.getAsBoolean() && core.hasOngoing(id);
        if (!core.needsMarkers(id) && !awaitsCheckpoint) {
            request.run();
            return;
        }
        Parked waiting =
                parked.computeIfAbsent(id, absent -> new Parked(clock.nanos() + PARK_NANOS, new ArrayList<>()));
        if (waiting.requests().size() < PARKED_PER_ID_MAX) {
            waiting.requests().add(new Request(request, onFailure));
        } else {
            onFailure.accept(TransactionErrors.concurrent(id));
        }
    }

    /** Runs the id's parked requests, unless it needs markers again. */
    void unpark(String id) {
        Parked waiting = parked.remove(id);
        if (waiting != null) {
            waiting.requests().forEach(request -> afterMarkers(id, request.retry(), request.onFailure()));
        }
    }

    /** Runs the requests that waited only for a checkpoint. */
    void resume() {
        parked.keySet().stream().filter(id -> !core.needsMarkers(id)).toList().forEach(this::unpark);
    }

    @Override
    public void replay(long offset, CoordinatorRecord record) {
        core.replay(record);
    }

    @Override
    public CoordinatorResult<?> onLoaded(MetadataImage image) {
        core.fenceBefore(image.brokerConfigs().restoredGeneration());
        return run(TransactionCore::loaded, (ended, failed) -> {}); // the previous coordinator has counted them
    }

    @Override
    public CoordinatorResult<?> onMetadata(MetadataImage image) {
        return CoordinatorResult.of(List.of(), image);
    }

    @Override
    public long nextDeadlineNanos() {
        long parkedNanos = parked.isEmpty()
                ? Long.MAX_VALUE
                : parked.values().iterator().next().deadlineNanos();
        return Math.min(parkedNanos, core.nextDeadlineNanos());
    }

    @Override
    public CoordinatorResult<?> tick() {
        while (!parked.isEmpty()) {
            Map.Entry<String, Parked> first = parked.entrySet().iterator().next();
            if (clock.nanos() - first.getValue().deadlineNanos() < 0) {
                break;
            }
            parked.remove(first.getKey());
            fail(first.getValue(), TransactionErrors.concurrent(first.getKey()));
        }
        return run(
                (same, now) -> {
                    TransactionDecision<Integer> decision = same.tick(now);
                    decision.ended()
                            .keySet()
                            .forEach(id -> LOG.info(
                                    "Aborting the transaction of {}: it has timed out", TransactionErrors.name(id)));
                    return decision;
                },
                (ended, failed) -> outcomes.add(ended, Cause.TIMEOUT));
    }

    private static void fail(Parked waiting, FlotillaError error) {
        waiting.requests().forEach(request -> request.onFailure().accept(error));
    }

    @Override
    public void onUnloaded(FlotillaError reason) {
        unloaded = true;
        core.release();
        parked.values().forEach(waiting -> fail(waiting, reason));
        parked.clear();
    }

    @Override
    public int keyCount() {
        return core.size();
    }
}
