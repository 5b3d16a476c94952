package io.flotilla.sim.transaction;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One transaction: what its producer wrote and was told, and what the logs have shown of it. */
final class Attempt {
    /** What the producer has requested or been told. */
    enum Status {
        /** No commit was requested. */
        OPEN,
        /** A commit was requested, and may have taken effect. */
        COMMITTING,
        COMMITTED,
        /** Its commit was rejected, and no request had an unknown outcome. */
        REJECTED
    }

    /** Unique in the run, and ascending. Also the offset that it commits. */
    final long serial;

    /** The transactional id, which is also the name of the group that it commits an offset for. */
    final String id;

    /** NONE for a call of StreamService.Transact, whose brokers may abort any number of attempts. */
    final ProducerIdAndEpoch producer;
    /** Of a Transact request; otherwise 0. */
    final long sequence;

    /** The values of its records that are not yet committed by a marker, with their partitions. */
    final Map<Long, PartitionId> missing = new TreeMap<>();

    Status status = Status.OPEN;
    /** The coordinator's number for it, if a client before KIP-890 knows that; otherwise 0. */
    long number;

    boolean hasOffset;
    boolean offsetApplied;
    /** Whether a later epoch of its id was handed out before its commit was requested. */
    boolean fenced;

    /** True for a commit, as first seen in a log; null until then. */
    @Nullable
    Boolean committed;

    Attempt(long serial, String id, ProducerIdAndEpoch producer, long sequence) {
        this.serial = serial;
        this.id = id;
        this.producer = producer;
        this.sequence = sequence;
    }

    boolean hasProducer() {
        return !producer.equals(ProducerIdAndEpoch.NONE);
    }

    boolean isCommitted() {
        return status == Status.COMMITTED || Boolean.TRUE.equals(committed);
    }

    boolean mayCommit() {
        return status == Status.COMMITTING || status == Status.COMMITTED;
    }

    @Override
    public String toString() {
        return "transaction " + serial + " of " + id + " (" + producer + ", " + status + ")";
    }
}
