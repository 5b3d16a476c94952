package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.TransactSequence;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for all transactional ids of one __transaction_state partition (KIP-98, KIP-890). Call
 * {@link #replay} for every record of the log, then {@link #loaded}, then pass inputs with non-decreasing times, and
 * finally {@link #release}. One thread.
 *
 * <p>An input that must wait for the markers of the id's previous transaction fails with CONCURRENT_TRANSACTIONS. A
 * {@code spareId} is an unused producer id of this partition, for a new transactional id, an exhausted epoch, or a
 * producer id from before a metadata recovery or below the cluster's {@link IdRange}.
 */
public final class TransactionCore {
    /** Stands in for a spare producer id, unless {@link #needsProducerId}. */
    public static final long NO_ID = -1;

    private static final long EXPIRATION_CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** How long a timeout is postponed while the previous transaction still needs markers. */
    private static final long BLOCKED_TIMEOUT_MS = 1_000;

    /** How long an abort waits for the previous transaction's markers before it does without its own. */
    private static final long BLOCKED_ABORT_MS = 3_000;

    private static final long COMPLETION_DELAY_MS = 1_000;

    /** How many superseded ids a new one deletes at most. More than one, so that a job can shrink. */
    private static final int REPLACED_IDS_MAX = 16;

    private TransactionSettings settings;
    private final TransactionQuota quota;
    private final TransactionalIds ids;
    /** When each ongoing transaction times out. */
    private final Deadlines timeouts = new Deadlines();
    /** When to write each completion that is only in memory. */
    private final Deadlines completionWrites = new Deadlines();

    /** The ids whose current epoch no producer has been given. Not stored: after a load, every epoch counts as used. */
    private final Set<String> unusedEpochs = new TreeSet<>();

    private long expirationCheckNanos;
    private long restoredGeneration;

    /** @param quota shared by all cores of a broker */
    public TransactionCore(TransactionSettings settings, TransactionQuota quota) {
        this.settings = settings;
        this.quota = quota;
        this.ids = new TransactionalIds(quota);
    }

    /** Applies to the decisions from now on. A producer keeps the timeout with which it started. */
    public void configure(TransactionSettings updated) {
        settings = updated;
    }

    /** @throws IllegalArgumentException if the record is not a transactional id's */
    public void replay(CoordinatorRecord record) {
        String id = new String(record.key(), StandardCharsets.UTF_8);
        byte[] value = record.value();
        ids.apply(id, value == null ? null : TransactionSerde.decode(id, value));
    }

    /**
     * Fences the producer ids of earlier generations, and aborts their transactions. Even a producer that was idle at
     * the restored checkpoint may be in a transaction that has lost records. Call it before {@link #loaded}.
     */
    public void fenceBefore(long generation) {
        restoredGeneration = generation;
    }

    private boolean predatesRestore(ProducerIdAndEpoch producer) {
        return restoredGeneration > 0 && producer.generation() < restoredGeneration;
    }

    private Optional<FlotillaError> checkProducer(TransactionalIdState state, ProducerIdAndEpoch producer) {
        return predatesRestore(producer)
                ? Optional.of(TransactionErrors.restored(state.id(), producer))
                : TransactionErrors.checkProducer(state, producer);
    }

    /** Ends the replay, resends missing markers, and returns the number of ids. */
    public TransactionDecision<Integer> loaded(EventTime now) {
        for (TransactionalIdState state : ids.all()) {
            ids.sendMarkers(state);
            if (state.ongoing() != null && predatesRestore(state.producer())) {
                timeouts.start(state.id(), now.nanos(), state.needsMarkers() ? BLOCKED_TIMEOUT_MS : 0);
            } else if (state.ongoing() != null) {
                long elapsedMs = Math.max(0, now.expiryMs() - state.ongoing().startMs());
                timeouts.start(state.id(), now.nanos(), Math.max(0, state.timeoutMs() - elapsedMs));
            }
        }
        expirationCheckNanos = now.nanos() + EXPIRATION_CHECK_NANOS;
        return ids.accept(ids.size());
    }

    // ---- producers -----------------------------------------------------------------------------------------------

    /**
     * InitProducerId: returns the next epoch. If a transaction is ongoing, aborts it and fails with
     * CONCURRENT_TRANSACTIONS instead.
     *
     * @param expected the caller's current epoch if it only wants a bump (KIP-360); otherwise NONE
     */
    public TransactionDecision<ProducerIdAndEpoch> init(
            String id, int timeoutMs, ProducerIdAndEpoch expected, long spareId, EventTime now) {
        return init(id, timeoutMs, expected, 0, QuotaUsage.NO_OWNER, spareId, now);
    }

    /**
     * @param lockToken the caller's fencing token, or 0 if it is not tied to a lock
     * @param owner which the id counts against, unless it already has one
     */
    public TransactionDecision<ProducerIdAndEpoch> init(
            String id,
            int timeoutMs,
            ProducerIdAndEpoch expected,
            long lockToken,
            long owner,
            long spareId,
            EventTime now) {
        Optional<FlotillaError> invalid =
                TransactionErrors.checkInit(id, timeoutMs, settings).or(() -> raiseLockToken(id, lockToken));
        TransactionalIdState state = ids.get(id);
        if (invalid.isPresent()) {
            return ids.reject(invalid.get());
        } else if (spareId == NO_ID && needsProducerId(id)) {
            return ids.reject(TransactionErrors.noProducerId());
        } else if (state == null) {
            return create(id, timeoutMs, spareId, lockToken, owner, now)
                    .<TransactionDecision<ProducerIdAndEpoch>>map(ids::reject)
                    .orElseGet(() -> ids.accept(new ProducerIdAndEpoch(spareId, 0)));
        }
        boolean bumps = expected.equals(ProducerIdAndEpoch.NONE) || expected.equals(state.producer());
        if (!bumps && (!expected.equals(state.previous()) || state.ongoing() != null)) {
            return ids.reject(TransactionErrors.fenced(state, expected));
        } else if (state.needsMarkers() || state.ongoing() != null) {
            abortIfPossible(state, now);
            return ids.reject(TransactionErrors.concurrent(id));
        }
        TransactionalIdState next = state.owner() == QuotaUsage.NO_OWNER ? state.withOwner(owner) : state;
        if (bumps || state.producer().epoch() > ProducerIdAndEpoch.EPOCH_MAX || supersedes(spareId, state.producer())) {
            next = next.withProducer(nextEpoch(state.producer(), spareId), expected);
        }
        if (next.isEpochFresh()) {
            next = next.withTransactions(next.nextNumber(), null, null);
        }
        write(next.updated(timeoutMs, now.wallMs()));
        return ids.accept(next.producer());
    }

    /**
     * Starts an attempt of a Transact request, in an epoch that no other attempt has had. Returns NONE if the request
     * has already committed. Aborts an earlier attempt as {@link #init} does.
     */
    public TransactionDecision<ProducerIdAndEpoch> beginAttempt(
            String id, int timeoutMs, TransactSequence sequence, long owner, long spareId, EventTime now) {
        long token = sequence.getLockToken();
        TransactionalIdState state = ids.get(id);
        if (state == null
                || TransactionErrors.checkInit(id, timeoutMs, settings).isPresent()) {
            return init(id, timeoutMs, ProducerIdAndEpoch.NONE, token, owner, spareId, now);
        }
        TransactSequence committed = state.sequence();
        if (committed != null
                && committed.getLockToken() == token
                && sequence.getSequence() <= committed.getSequence()) {
            return TransactionErrors.checkRetry(id, sequence, committed)
                    .<TransactionDecision<ProducerIdAndEpoch>>map(ids::reject)
                    .orElseGet(() -> ids.accept(ProducerIdAndEpoch.NONE));
        }
        if (timeoutMs == state.timeoutMs() && (token == 0 || token == state.lockToken()) && unusedEpochs.remove(id)) {
            return ids.accept(state.producer());
        }
        return init(id, timeoutMs, ProducerIdAndEpoch.NONE, token, owner, spareId, now);
    }

    /**
     * Stores a higher token, and rejects a lower one. A caller without a token, such as an operator's abort, passes.
     */
    private Optional<FlotillaError> raiseLockToken(String id, long token) {
        TransactionalIdState state = ids.get(id);
        if (state != null && token > state.lockToken()) {
            write(state.withLockToken(token));
        } else if (state != null && token != 0 && token < state.lockToken()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.PRODUCER_FENCED,
                    "token " + token + " is fenced: a later holder of the lock has used " + TransactionErrors.name(id)
                            + " with token " + state.lockToken()));
        }
        return Optional.empty();
    }

    private Optional<FlotillaError> create(
            String id, int timeoutMs, long producerId, long lockToken, long owner, EventTime now) {
        int replaced = 0;
        while (replaced < REPLACED_IDS_MAX && expire(ids.replacedBy(owner, id, now.expiryMs()))) {
            replaced++;
        }
        while (replaced == 0 && !quota.admitsId(owner, id)) {
            if (!expireEarly(other -> other == owner || quota.isExceededBy(other), now)) {
                return Optional.of(quota.exceeded());
            }
        }
        var producer = new ProducerIdAndEpoch(producerId, 0);
        write(new TransactionalIdState(
                id, producer, ProducerIdAndEpoch.NONE, timeoutMs, now.wallMs(), 1, null, null, null, lockToken, owner));
        return Optional.empty();
    }

    private static ProducerIdAndEpoch nextEpoch(ProducerIdAndEpoch producer, long spareId) {
        return producer.isExhausted() || supersedes(spareId, producer)
                ? new ProducerIdAndEpoch(spareId, 0)
                : new ProducerIdAndEpoch(producer.id(), producer.epoch() + 1);
    }

    /** If so, the producer's next epoch may be in use, and the batches of its two users would count as duplicates. */
    private static boolean supersedes(long spareId, ProducerIdAndEpoch producer) {
        var spare = new ProducerIdAndEpoch(spareId, 0);
        return spareId != NO_ID
                && (spare.generation() > producer.generation() || (producer.isShared() && !spare.isShared()));
    }

    // ---- transactions --------------------------------------------------------------------------------------------

    /**
     * Adds participants to the current transaction, and returns its number.
     *
     * @param revision a metadata revision at which the partitions exist
     */
    public TransactionDecision<Long> enlist(Enlistment request, long revision, EventTime now) {
        TransactionalIdState state = ids.get(request.transactionalId());
        if (state == null) {
            return ids.reject(TransactionErrors.unknownProducer(request.transactionalId(), request.producer()));
        }
        Optional<FlotillaError> error = checkProducer(state, request.producer());
        if (error.isEmpty() && !isEnlisted(request)) {
            error = checkNewParticipants(state, request);
            if (error.isEmpty()) {
                add(state, request.participants(), revision, now);
            }
        }
        return error.isPresent() ? ids.reject(error.get()) : ids.accept(state.nextNumber());
    }

    /** Whether {@link #enlist} would succeed without a change. */
    public boolean isEnlisted(Enlistment request) {
        TransactionalIdState state = ids.get(request.transactionalId());
        Transaction ongoing = state == null ? null : state.ongoing();
        return ongoing != null
                && ongoing.producer().equals(request.producer())
                && ongoing.participants().containsAll(request.participants());
    }

    /**
     * Whether an enlisted participant may write before the record is committed. If a failover loses the record,
     * {@link #resolve} must find the writes' transaction, which it can only if their epoch has no other.
     */
    public boolean permitsEarlyWrites(Enlistment request) {
        TransactionalIdState state = ids.get(request.transactionalId());
        return !request.verifyOnly() && state != null && state.isEpochFresh();
    }

    private Optional<FlotillaError> checkNewParticipants(TransactionalIdState state, Enlistment request) {
        if (request.verifyOnly()) {
            return Optional.of(TransactionErrors.notAdded(state.id()));
        } else if (state.needsMarkers()
                && !state.isEpochFresh()) { // partitions could not tell the two transactions apart
            return Optional.of(TransactionErrors.concurrent(state.id()));
        }
        Participants more = request.participants();
        Participants all =
                state.ongoing() == null ? more : state.ongoing().participants().plus(more);
        if (all.size() > TransactionSettings.PARTICIPANTS_MAX || all.groups().size() > TransactionSettings.GROUPS_MAX) {
            return Optional.of(TransactionErrors.tooManyParticipants(state.id(), all));
        }
        return quota.admitsParticipants(state.owner(), more) ? Optional.empty() : Optional.of(quota.exceeded());
    }

    private void add(TransactionalIdState state, Participants more, long revision, EventTime now) {
        Transaction before = current(state, now);
        if (state.ongoing() == null) {
            timeouts.start(state.id(), now.nanos(), state.timeoutMs());
        }
        var ongoing = new Transaction(
                before.number(),
                before.producer(),
                before.startMs(),
                before.participants().plus(more),
                Math.max(before.revision(), revision));
        write(state.withTransactions(state.nextNumber(), ongoing, state.ended())
                .updated(state.timeoutMs(), now.wallMs()));
    }

    /** The ongoing transaction, or else an empty one that starts now. */
    private static Transaction current(TransactionalIdState state, EventTime now) {
        return state.ongoing() != null
                ? state.ongoing()
                : new Transaction(state.nextNumber(), state.producer(), now.wallMs(), Participants.NONE, 0);
    }

    /**
     * An EndTxn request.
     *
     * @param bumpEpoch whether the producer takes a new epoch for each transaction (KIP-890)
     * @param sequence of the Transact request that this ends; otherwise null
     */
    public record End(
            String id,
            ProducerIdAndEpoch producer,
            boolean commit,
            boolean bumpEpoch,
            @Nullable TransactSequence sequence) {}

    /** Decides the current transaction, and returns the producer for the next one. A retry changes nothing. */
    public TransactionDecision<ProducerIdAndEpoch> end(End request, long spareId, EventTime now) {
        TransactionalIdState state = ids.get(request.id());
        if (state == null) {
            return ids.reject(TransactionErrors.unknownProducer(request.id(), request.producer()));
        }
        EndedTransaction last = state.ended();
        if (last != null && last.transaction().producer().equals(request.producer()) && state.isEpochFresh()) {
            return endAgain(state, last, request);
        }
        Optional<FlotillaError> error = checkProducer(state, request.producer());
        if (error.isPresent()) {
            return ids.reject(error.get());
        } else if (state.ongoing() == null && (request.commit() || !request.bumpEpoch())) {
            boolean isRetry = !request.bumpEpoch() && last != null && last.committed() == request.commit();
            return isRetry
                    ? ids.accept(state.producer())
                    : ids.reject(TransactionErrors.invalidState(state, request.commit()));
        } else if (state.needsMarkers()) {
            return ids.reject(TransactionErrors.concurrent(state.id()));
        }
        ProducerIdAndEpoch next = request.bumpEpoch() ? nextEpoch(state.producer(), spareId) : state.producer();
        TransactSequence sequence = request.sequence();
        decide(
                sequence != null && request.commit() ? state.withSequence(sequence) : state,
                request.commit(),
                next,
                now);
        if (sequence != null) {
            unusedEpochs.add(state.id());
        }
        return ids.accept(next);
    }

    /** The transactional id that has the producer id. */
    public TransactionDecision<String> idOf(long producerId) {
        TransactionalIdState state = ids.withProducerId(producerId);
        return state != null
                ? ids.accept(state.id())
                : ids.reject(FlotillaError.notApplied(
                        ErrorCode.INVALID_PRODUCER_ID_MAPPING, "no transactional id has producer id " + producerId));
    }

    /**
     * An operator's abort of the transaction that is ongoing in exactly this epoch, which it fences. Fails with
     * CONCURRENT_TRANSACTIONS until the markers are written. Safe to repeat.
     */
    public TransactionDecision<ProducerIdAndEpoch> abort(String id, ProducerIdAndEpoch producer, EventTime now) {
        TransactionalIdState state = ids.get(id);
        if (state == null) {
            return ids.reject(TransactionErrors.unknownProducer(id, producer));
        } else if (state.ongoing() != null && state.ongoing().producer().equals(producer)) {
            abortIfPossible(state, now);
            return ids.reject(TransactionErrors.concurrent(id));
        }
        EndedTransaction last = state.ended();
        if (last != null && last.transaction().producer().equals(producer) && !last.committed()) {
            return last.needsMarkers() ? ids.reject(TransactionErrors.concurrent(id)) : ids.accept(state.producer());
        }
        return ids.reject(
                state.producer().equals(producer)
                        ? TransactionErrors.invalidState(state, false)
                        : TransactionErrors.fenced(state, producer));
    }

    /** Handles an EndTxn request from the epoch that the last transaction has ended. */
    private TransactionDecision<ProducerIdAndEpoch> endAgain(
            TransactionalIdState state, EndedTransaction last, End request) {
        boolean sameOutcome = last.committed() == request.commit();
        if (state.producer().epoch() > ProducerIdAndEpoch.EPOCH_MAX
                || (!request.bumpEpoch() && !(sameOutcome && request.commit()))) {
            return ids.reject(TransactionErrors.fenced(state, request.producer()));
        } else if (!sameOutcome) {
            // A commit after an abort has lost the race with a timeout or a successor (KAFKA-20785).
            return ids.reject(
                    request.commit() && !holdsLock(state, request)
                            ? TransactionErrors.fenced(state, request.producer())
                            : TransactionErrors.invalidState(state, request.commit()));
        }
        if (request.sequence() == null) {
            unusedEpochs.remove(state.id());
        }
        return ids.accept(state.producer());
    }

    /** Whether a Transact request has the id's latest lock token. Its client takes PRODUCER_FENCED for a lost lock. */
    private static boolean holdsLock(TransactionalIdState state, End request) {
        TransactSequence sequence = request.sequence();
        return sequence != null && sequence.getLockToken() != 0 && sequence.getLockToken() == state.lockToken();
    }

    /**
     * Aborts the ongoing transaction and fences its epoch. If the previous one has needed markers for too long, deletes
     * the ongoing one instead, and its participants abort their writes through {@link #resolve}.
     */
    private boolean abortIfPossible(TransactionalIdState state, EventTime now) {
        var next =
                new ProducerIdAndEpoch(state.producer().id(), state.producer().epoch() + 1);
        if (!state.needsMarkers()) {
            decide(state, false, next, now);
        } else if (state.ongoing() != null && now.expiryMs() - state.ongoing().startMs() >= BLOCKED_ABORT_MS) {
            timeouts.cancel(state.id());
            write(state.withProducer(next, state.producer())
                    .withTransactions(state.nextNumber() + 1, null, state.ended())
                    .updated(state.timeoutMs(), now.wallMs()));
        } else {
            return false;
        }
        return true;
    }

    private void decide(TransactionalIdState state, boolean commit, ProducerIdAndEpoch next, EventTime now) {
        ProducerIdAndEpoch producer = state.producer();
        boolean bumps = !next.equals(producer);
        var ended = new EndedTransaction(current(state, now), commit, producer.epoch() + (bumps ? 1 : 0));
        TransactionalIdState decided = state.withProducer(next, bumps ? producer : state.previous())
                .withTransactions(state.nextNumber() + 1, null, ended)
                .updated(state.timeoutMs(), now.wallMs());
        timeouts.cancel(state.id());
        write(decided);
        ids.sendMarkers(decided);
    }

    /**
     * Completes a transaction once all its markers are committed; false if it was already complete. Writes no record
     * yet, because the next transaction's usually follows. A coordinator that loads the older record only repeats the
     * markers.
     */
    public TransactionDecision<Boolean> onMarkersCommitted(String id, EndedTransaction ended, EventTime now) {
        TransactionalIdState state = ids.get(id);
        if (state == null || !ended.equals(state.ended())) {
            return ids.accept(false);
        }
        ids.apply(
                id,
                state.withTransactions(state.nextNumber(), state.ongoing(), ended.withParticipants(Participants.NONE)));
        completionWrites.start(id, now.nanos(), COMPLETION_DELAY_MS);
        return ids.accept(true);
    }

    /**
     * Decides whether a participant must abort writes that have no marker. If they may still be part of the current
     * transaction, enlists the participant instead: the producer's retry would be acknowledged as a duplicate.
     */
    public TransactionDecision<Boolean> resolve(OpenWrites writes, long revision, EventTime now) {
        TransactionalIdState state = ids.withProducerId(writes.producer().id());
        if (state == null) {
            return ids.accept(true);
        } else if ((state.ongoing() != null && state.ongoing().includes(writes))
                || (state.ended() != null && state.ended().transaction().includes(writes))) {
            return ids.accept(false);
        }
        boolean mayJoin = state.isEpochFresh()
                && checkProducer(state, writes.producer()).isEmpty()
                && current(state, now).withParticipants(writes.participant()).includes(writes);
        if (mayJoin) {
            add(state, writes.participant(), revision, now);
        }
        return ids.accept(!mayJoin);
    }

    private void write(TransactionalIdState state) {
        unusedEpochs.remove(state.id());
        completionWrites.cancel(state.id());
        ids.write(state.id(), state);
    }

    // ---- timers --------------------------------------------------------------------------------------------------

    /** When to call {@link #tick} next, in {@link EventTime#nanos}; Long.MAX_VALUE for never. */
    public long nextDeadlineNanos() {
        return ids.size() == 0
                ? Long.MAX_VALUE
                : Math.min(Math.min(timeouts.nextNanos(), completionWrites.nextNanos()), expirationCheckNanos);
    }

    /** Aborts the transactions that have timed out, and deletes expired ids. Returns the number of ids left. */
    public TransactionDecision<Integer> tick(EventTime now) {
        for (String id = timeouts.due(now.nanos());
                id != null && !ids.isDecisionFull();
                id = timeouts.due(now.nanos())) {
            if (!abortIfPossible(Objects.requireNonNull(ids.get(id)), now)) {
                timeouts.start(id, now.nanos(), BLOCKED_TIMEOUT_MS);
            }
        }
        for (String id = completionWrites.due(now.nanos());
                id != null && !ids.isDecisionFull();
                id = completionWrites.due(now.nanos())) {
            completionWrites.cancel(id);
            ids.write(id, ids.get(id));
        }
        while (now.nanos() >= expirationCheckNanos && !ids.isDecisionFull()) {
            if (!expire(ids.idleSince(now.expiryMs() - settings.idExpirationMs(), owner -> true))
                    && !expireEarly(quota::isExceededBy, now)) {
                expirationCheckNanos = now.nanos() + EXPIRATION_CHECK_NANOS;
            }
        }
        return ids.accept(ids.size());
    }

    /** Deletes a long idle id of the selected owners. Returns whether there was one. */
    private boolean expireEarly(LongPredicate owners, EventTime now) {
        return expire(ids.idleSince(now.expiryMs() - TransactionSettings.EARLY_EXPIRATION_MS, owners));
    }

    /** Deletes the id, and returns whether there was one. */
    private boolean expire(@Nullable String id) {
        if (id != null) {
            unusedEpochs.remove(id);
            completionWrites.cancel(id);
            ids.write(id, null);
        }
        return id != null;
    }

    // ---- queries -------------------------------------------------------------------------------------------------

    /** Whether the id's next epoch needs a new producer id. */
    public boolean needsProducerId(String id) {
        TransactionalIdState state = ids.get(id);
        return state == null || state.producer().isExhausted();
    }

    /** Whether the id's producer id is from an earlier {@link ProducerIdAndEpoch#generation}. */
    public boolean predates(String id, long generation) {
        TransactionalIdState state = ids.get(id);
        return state != null && state.producer().generation() < generation;
    }

    public boolean hasSharedProducerId(String id) {
        TransactionalIdState state = ids.get(id);
        return state != null && state.producer().isShared();
    }

    public boolean hasOngoing(String id) {
        TransactionalIdState state = ids.get(id);
        return state != null && state.ongoing() != null;
    }

    /** Whether the id's previous transaction still needs markers. */
    public boolean needsMarkers(String id) {
        TransactionalIdState state = ids.get(id);
        return state != null && state.needsMarkers();
    }

    /** Rejected with TRANSACTIONAL_ID_NOT_FOUND. */
    public TransactionDecision<TransactionalIdState> describe(String id) {
        TransactionalIdState state = ids.get(id);
        return state == null ? ids.reject(TransactionErrors.notFound(id)) : ids.accept(state);
    }

    /** Ordered by id. */
    public TransactionDecision<List<TransactionalIdState>> list() {
        return ids.accept(ids.all());
    }

    /** The ids with an ongoing transaction or missing markers. */
    public List<TransactionalIdState> active() {
        return ids.active();
    }

    public int size() {
        return ids.size();
    }

    /** Releases this core's share of the quota. The core must not be used afterwards. */
    public void release() {
        ids.all().forEach(state -> ids.apply(state.id(), null));
    }
}
