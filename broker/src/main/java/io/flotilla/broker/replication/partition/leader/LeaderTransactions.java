package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.leader.EnlistedProducer.Append;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.producer.ProducerStateEntry;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A leader's side of transactions (docs/design/transactions.md). Holds a producer's batches until the coordinator has
 * added the partition to the transaction, decides which markers to append, and asks the coordinator about transactions
 * that stay open. One per leader epoch; loop thread only.
 */
final class LeaderTransactions {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTransactions.class);
    private static final long RESOLVE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** How long batches wait for the marker of their producer's previous epoch before each Resolve request. */
    private static final long BLOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final PartitionContext context;
    private final Participants self;
    private final Consumer<TransactionMarker> abortWriter;
    /** From a transaction's first batch until its marker. */
    private final NavigableMap<ProducerIdAndEpoch, EnlistedProducer> enlisted =
            new TreeMap<>(Comparator.comparingLong(ProducerIdAndEpoch::id).thenComparingInt(ProducerIdAndEpoch::epoch));
    /** Those that hold batches. */
    private final Set<EnlistedProducer> waiting = new LinkedHashSet<>(0);
    /** The first offsets of open transactions with a Resolve request in flight. */
    private final Set<Long> resolving = new TreeSet<>();
    /** The first offsets of open transactions that the coordinator does not know. */
    private final NavigableSet<Long> orphans = new TreeSet<>();

    private int heldAppends;
    private long nextScanNanos;
    /** The log end offset at the last scan. Transactions that start below it have been open for a whole interval. */
    private long scannedEnd;

    /** @param abortWriter appends a marker if the log is writable */
    LeaderTransactions(PartitionContext context, Consumer<TransactionMarker> abortWriter) {
        this.context = context;
        this.self = Participants.ofPartitions(List.of(context.id()));
        this.abortWriter = abortWriter;
        this.nextScanNanos = context.nowNanos() + RESOLVE_INTERVAL_NANOS;
        this.scannedEnd = context.log().logEnd();
    }

    // ---- batches -------------------------------------------------------------------------------------------------

    /**
     * Calls {@code write} once the batches may be appended, in the producer's order, or rejects the request.
     *
     * @param write checks the producer's epoch and sequence, and appends
     */
    void append(
            AppendRequest request,
            AppendRequest.Transactional transaction,
            AppendCallback callback,
            Consumer<AppendCallback> write) {
        BatchView batch = BatchView.at(request.batches(), request.batches().position());
        var producer = new ProducerIdAndEpoch(batch.producerId(), batch.producerEpoch());
        ProducerStateEntry entry = context.log().producers().entry(producer.id());
        var append = new Append(request, callback, write);
        if (entry != null && producer.epoch() < entry.epoch()) {
            write.accept(callback); // which rejects the stale epoch
        } else if (heldAppends >= context.settings().pendingAcksMax()) {
            reject(append, context.errors().overloaded("appends that wait for a transaction coordinator", heldAppends));
        } else {
            EnlistedProducer state = enlisted.get(producer);
            if (state == null) {
                state = enlist(new Enlistment(transaction.transactionalId(), producer, self, transaction.verifyOnly()));
            }
            state.held.add(append);
            heldAppends++;
            waiting.add(state);
            release(state);
            context.markDirty();
        }
    }

    private EnlistedProducer enlist(Enlistment request) {
        var state = new EnlistedProducer(request.producer(), context.nowNanos() + BLOCKED_NANOS);
        enlisted.put(state.producer, state);
        context.services()
                .transactions()
                .enlist(
                        request,
                        number -> context.execute(() -> permit(state, number)),
                        ResultCallback.of(
                                number -> context.execute(() -> {
                                    permit(state, number);
                                    state.onConfirmed();
                                }),
                                error -> context.execute(() -> {
                                    state.onUnconfirmed(error);
                                    fail(state, context.errors().notEnlisted(error));
                                })));
        return state;
    }

    private void permit(EnlistedProducer state, long number) {
        if (state.number == 0) {
            state.number = number;
            context.markDirty();
        }
    }

    /** Appends the held batches, unless they must wait for the coordinator or for the previous epoch's marker. */
    private void release(EnlistedProducer state) {
        if (state.number == 0) {
            return;
        }
        ProducerStateEntry entry = context.log().producers().entry(state.producer.id());
        if (state.number <= Math.max(state.markerNumber, entry == null ? 0 : entry.markerNumber())) {
            var ended =
                    FlotillaError.notApplied(ErrorCode.CONCURRENT_TRANSACTIONS, "the transaction has ended meanwhile");
            fail(state, context.errors().notEnlisted(ended));
        } else if (openInEarlierEpoch(state.producer) == null) {
            while (!state.held.isEmpty()) { // one at a time: if a write throws, failAll() rejects the rest
                Append append = state.held.remove();
                heldAppends--;
                append.write().accept(state.afterConfirmation(append.callback()));
            }
            waiting.remove(state);
        }
    }

    private @Nullable ProducerStateEntry openInEarlierEpoch(ProducerIdAndEpoch producer) {
        ProducerStateEntry entry = context.log().producers().entry(producer.id());
        return entry != null && entry.hasOpenTransaction() && entry.epoch() < producer.epoch() ? entry : null;
    }

    private void fail(EnlistedProducer state, FlotillaError error) {
        enlisted.remove(state.producer, state);
        waiting.remove(state);
        heldAppends -= state.held.size();
        while (!state.held.isEmpty()) {
            reject(state.held.remove(), error);
        }
    }

    private void reject(Append append, FlotillaError error) {
        context.rejectedProducers().add(append.request().batches());
        append.request().reject(append.callback(), error);
    }

    /** Rejects all held batches. */
    void failAll(FlotillaError error) {
        List.copyOf(waiting).forEach(state -> fail(state, error));
    }

    // ---- markers -------------------------------------------------------------------------------------------------

    /** The markers to append for the coordinator's marker; none if the log already has its effect. */
    List<TransactionMarker> onMarker(TransactionMarker marker) {
        var states = enlisted.subMap(
                        new ProducerIdAndEpoch(marker.producerId(), 0),
                        true,
                        new ProducerIdAndEpoch(marker.producerId(), marker.transactionEpoch()),
                        true)
                .values();
        states.forEach(state -> state.markerNumber = Math.max(state.markerNumber, marker.number()));
        states.removeIf(state -> state.number != 0 && state.number <= marker.number() && state.held.isEmpty());
        ProducerStateEntry entry = context.log().producers().entry(marker.producerId());
        if (entry != null && marker.number() <= entry.markerNumber()) {
            return List.of();
        } else if (entry == null || !entry.hasOpenTransaction()) {
            return List.of(marker);
        } else if (entry.epoch() < marker.transactionEpoch()) { // no coordinator knows the open transaction
            return List.of(abortMarker(marker.producerId(), entry), marker);
        }
        return entry.epoch() > marker.transactionEpoch()
                ? List.of()
                : List.of(marker.withFirstOffset(entry.firstOpenOffset()));
    }

    /** Repeats the producer's last transaction number, because no coordinator has numbered this transaction. */
    private static TransactionMarker abortMarker(long producerId, ProducerStateEntry entry) {
        return new TransactionMarker(
                producerId,
                entry.epoch(),
                false,
                entry.coordinatorEpoch(),
                entry.epoch(),
                entry.markerNumber(),
                entry.firstOpenOffset());
    }

    private void resolve(long producerId, ProducerStateEntry entry) {
        long firstOffset = entry.firstOpenOffset();
        if (resolving.add(firstOffset)) {
            var writes =
                    new OpenWrites(new ProducerIdAndEpoch(producerId, entry.epoch()), OpenWrites.UNKNOWN_NUMBER, self);
            context.services()
                    .transactions()
                    .resolve(
                            writes,
                            ResultCallback.of(
                                    abort -> onResolved(firstOffset, abort), error -> onResolved(firstOffset, false)));
        }
    }

    /** Any thread. */
    private void onResolved(long firstOffset, boolean abort) {
        context.execute(() -> {
            resolving.remove(firstOffset);
            if (abort) {
                orphans.add(firstOffset);
                context.markDirty();
            }
        });
    }

    // ---- event loop ----------------------------------------------------------------------------------------------

    /** Acts on the coordinator's responses. Writes to the log. */
    void afterIteration() {
        while (!orphans.isEmpty()) {
            ProducerState producers = context.log().producers();
            Long producerId =
                    producers.openTransactions().get(orphans.pollFirst()); // null if a marker has arrived since
            ProducerStateEntry entry = producerId == null ? null : producers.entry(producerId);
            if (producerId != null && entry != null) {
                LOG.info(
                        "Aborting the transaction of producer {} at offset {} of partition {}: "
                                + "its coordinator does not know it",
                        producerId,
                        entry.firstOpenOffset(),
                        context.id());
                enlisted.computeIfPresent(
                        new ProducerIdAndEpoch(producerId, entry.epoch()),
                        (key, state) -> state.held.isEmpty() ? null : state);
                abortWriter.accept(abortMarker(producerId, entry));
            }
        }
        if (!waiting.isEmpty()) {
            List.copyOf(waiting).forEach(this::release);
        }
    }

    void onTick(long nowNanos) {
        for (EnlistedProducer state : List.copyOf(waiting)) {
            ProducerStateEntry blocking = openInEarlierEpoch(state.producer);
            if (state.held.element().request().context().expired(nowNanos)) {
                fail(state, context.errors().expired());
            } else if (blocking != null && nowNanos - state.resolveAtNanos >= 0) {
                state.resolveAtNanos = nowNanos + BLOCKED_NANOS;
                resolve(state.producer.id(), blocking);
            }
        }
        if (nowNanos - nextScanNanos >= 0) {
            ProducerState producers = context.log().producers();
            for (long producerId :
                    producers.openTransactions().headMap(scannedEnd).values()) {
                resolve(producerId, Objects.requireNonNull(producers.entry(producerId)));
            }
            scannedEnd = context.log().logEnd();
            nextScanNanos = nowNanos + RESOLVE_INTERVAL_NANOS;
        }
    }

    boolean needsTicks() {
        return !waiting.isEmpty() || context.log().producers().firstOpenOffset() != Long.MAX_VALUE;
    }
}
