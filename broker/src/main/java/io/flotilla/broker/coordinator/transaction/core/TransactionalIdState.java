package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.error.Invariant;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.proto.internal.v1.TransactSequence;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of one transactional id.
 *
 * @param previous the producer before the last epoch bump, which may retry InitProducerId; or NONE
 * @param updatedMs milliseconds since the Unix epoch
 * @param nextNumber the number of the ongoing transaction, or else of the next one
 * @param ended the last transaction that ended; null after InitProducerId. The next one cannot end until this one needs
 *     no more markers
 * @param sequence the last Transact request that committed
 * @param lockToken the highest fencing token that has initialized the id; 0 for none
 * @param owner which the id counts against in the quota
 */
public record TransactionalIdState(
        String id,
        ProducerIdAndEpoch producer,
        ProducerIdAndEpoch previous,
        int timeoutMs,
        long updatedMs,
        long nextNumber,
        @Nullable Transaction ongoing,
        @Nullable EndedTransaction ended,
        @Nullable TransactSequence sequence,
        long lockToken,
        long owner) {

    static final Comparator<TransactionalIdState> OLDEST_FIRST =
            Comparator.comparingLong(TransactionalIdState::updatedMs).thenComparing(TransactionalIdState::id);

    /** Kafka's transaction states. */
    public enum Phase {
        EMPTY("Empty"),
        ONGOING("Ongoing"),
        PREPARE_COMMIT("PrepareCommit"),
        PREPARE_ABORT("PrepareAbort"),
        COMPLETE_COMMIT("CompleteCommit"),
        COMPLETE_ABORT("CompleteAbort");

        private final String kafkaName;

        Phase(String kafkaName) {
            this.kafkaName = kafkaName;
        }

        public String kafkaName() {
            return kafkaName;
        }
    }

    public Phase phase() {
        if (ongoing != null || ended == null) {
            return ongoing != null ? Phase.ONGOING : Phase.EMPTY;
        }
        if (ended.needsMarkers()) {
            return ended.committed() ? Phase.PREPARE_COMMIT : Phase.PREPARE_ABORT;
        }
        return ended.committed() ? Phase.COMPLETE_COMMIT : Phase.COMPLETE_ABORT;
    }

    /** The transaction that {@link #phase} describes; empty in the phase EMPTY. */
    public Optional<Transaction> latest() {
        return Optional.ofNullable(ongoing).or(() -> Optional.ofNullable(ended).map(EndedTransaction::transaction));
    }

    boolean needsMarkers() {
        return ended != null && ended.needsMarkers();
    }

    /** Whether no transaction has ended in the current epoch, so that the epoch identifies the transaction. */
    boolean isEpochFresh() {
        return ended == null || !ended.transaction().producer().equals(producer);
    }

    /**
     * Stops the process if the next state would leave a transaction partly committed, or unfence a producer.
     *
     * @param next null if the id is deleted
     */
    void checkSuccessor(@Nullable TransactionalIdState next) {
        if (next == null) {
            Invariant.check(ongoing == null && !needsMarkers(), "a transactional id is deleted in %s", this);
            return;
        }
        Invariant.check(
                !needsMarkers() || Objects.equals(ended, next.ended),
                "an outcome is replaced before its markers are committed: %s becomes %s",
                this,
                next);
        Invariant.check(
                ongoing == null
                        || next.latest()
                                .filter(latest -> latest.number() == ongoing.number())
                                .isPresent()
                        || !next.producer.equals(producer),
                "an ongoing transaction is dropped, and its producer is not fenced: %s becomes %s",
                this,
                next);
        Invariant.check(
                (next.producer.id() != producer.id() || next.producer.epoch() >= producer.epoch())
                        && next.nextNumber >= nextNumber
                        && next.lockToken >= lockToken,
                "an epoch, a transaction number or a lock token moves back: %s becomes %s",
                this,
                next);
    }

    TransactionalIdState withProducer(ProducerIdAndEpoch next, ProducerIdAndEpoch replaced) {
        return new TransactionalIdState(
                id, next, replaced, timeoutMs, updatedMs, nextNumber, ongoing, ended, sequence, lockToken, owner);
    }

    TransactionalIdState updated(int newTimeoutMs, long nowMs) {
        return new TransactionalIdState(
                id, producer, previous, newTimeoutMs, nowMs, nextNumber, ongoing, ended, sequence, lockToken, owner);
    }

    TransactionalIdState withTransactions(long number, @Nullable Transaction open, @Nullable EndedTransaction last) {
        return new TransactionalIdState(
                id, producer, previous, timeoutMs, updatedMs, number, open, last, sequence, lockToken, owner);
    }

    TransactionalIdState withLockToken(long token) {
        return new TransactionalIdState(
                id, producer, previous, timeoutMs, updatedMs, nextNumber, ongoing, ended, sequence, token, owner);
    }

    TransactionalIdState withOwner(long next) {
        return new TransactionalIdState(
                id, producer, previous, timeoutMs, updatedMs, nextNumber, ongoing, ended, sequence, lockToken, next);
    }

    TransactionalIdState withSequence(TransactSequence committed) {
        return new TransactionalIdState(
                id, producer, previous, timeoutMs, updatedMs, nextNumber, ongoing, ended, committed, lockToken, owner);
    }
}
