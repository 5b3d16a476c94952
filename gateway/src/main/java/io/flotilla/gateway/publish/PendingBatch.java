package io.flotilla.gateway.publish;

import com.google.common.primitives.ImmutableIntArray;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Records of one request for one partition, until they have a result. Confined to the loop. */
final class PendingBatch {
    /** A retry this close to the deadline would likely turn a certain NOT_APPLIED into UNKNOWN. */
    private static final long RETRY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(50);

    /** Larger batches are not worth the copy that coalescing takes. */
    private static final int COALESCE_BYTES_MAX = 32 << 10;

    private static final ByteBuffer RELEASED = ByteBuffer.allocate(0);

    private enum State {
        NEW,
        IN_FLIGHT,
        RETRY,
        ACKNOWLEDGED,
        FAILED
    }

    private final PendingPublish request;
    private final int partition;
    private final ImmutableIntArray indexes;
    private final @Nullable PendingBatch predecessor;
    private ByteBuffer entry;
    private long sequence;
    private State state = State.NEW;
    /** A finished attempt may have appended the batch, or still may. */
    private boolean inDoubt;

    private boolean sentAlone;

    /**
     * @param sequence the sparse sequence; -1 if the writer assigns it
     * @param predecessor the request's previous batch for this partition
     */
    PendingBatch(
            PendingPublish request, BatchEncoder.Encoded encoded, long sequence, @Nullable PendingBatch predecessor) {
        this.request = request;
        this.partition = encoded.partition();
        this.indexes = encoded.indexes();
        this.entry = encoded.entry();
        this.sequence = sequence;
        this.predecessor = predecessor;
        this.sentAlone = entry.remaining() > COALESCE_BYTES_MAX;
    }

    int partition() {
        return partition;
    }

    long sequence() {
        return sequence;
    }

    int recordCount() {
        return indexes.length();
    }

    int sizeBytes() {
        return entry.remaining();
    }

    long remainingNanos(long nowNanos) {
        return request.remainingNanos(nowNanos);
    }

    boolean isSentAlone() {
        return sentAlone;
    }

    boolean isDone() {
        return state == State.ACKNOWLEDGED || state == State.FAILED;
    }

    void assignSequenceIfAbsent(LongSupplier sequences) {
        if (sequence == SparseSequence.NONE) {
            sequence = sequences.getAsLong();
        }
    }

    /** Makes the batch transactional. Call it before the batch is submitted. */
    void joinTransaction(int producerEpoch, int baseSequence) {
        sequence = SparseSequence.of(producerEpoch, baseSequence);
        BatchPatch.transactional(BatchView.at(entry, 0), true);
    }

    /** Returns the bytes to send, which are the same in every attempt. */
    ByteBuffer beginAttempt(long producerId) {
        if (state == State.NEW) {
            SparseSequence.assign(BatchView.at(entry, 0), producerId, sequence);
        }
        state = State.IN_FLIGHT;
        return entry.duplicate();
    }

    void onAttemptFailed(Outcome outcome, boolean retryAlone) {
        if (!isDone()) {
            state = State.RETRY;
            inDoubt |= outcome == Outcome.UNKNOWN;
            sentAlone |= retryAlone;
        }
    }

    void acknowledge(long baseOffset, boolean duplicate) {
        if (!isDone()) {
            state = State.ACKNOWLEDGED;
            entry = RELEASED;
            request.onAcknowledged(partition, indexes, baseOffset, duplicate && !inDoubt);
        }
    }

    /** Fails the batch: as UNKNOWN if an attempt may have appended it, else as NOT_APPLIED, whatever the error. */
    void fail(FlotillaError error) {
        if (!isDone()) {
            Outcome outcome = inDoubt || state == State.IN_FLIGHT ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
            state = State.FAILED;
            entry = RELEASED;
            request.onFailed(partition, indexes, error, outcome);
        }
    }

    /**
     * Fails the batch if it has timed out or must not be sent, and returns whether it is done.
     *
     * @param delayReason for the message of a timeout
     */
    boolean expire(long nowNanos, String delayReason) {
        if (isDone()) {
            return true;
        }
        if (remainingNanos(nowNanos) <= (state == State.RETRY ? RETRY_NANOS_MIN : 0)) {
            fail(FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "not acknowledged in time: " + delayReason));
        } else if (state != State.IN_FLIGHT) {
            FlotillaError abort = request.abortReason();
            if (abort != null) {
                fail(abort);
            } else if (predecessor != null && predecessor.state == State.FAILED) {
                fail(FlotillaError.notApplied(
                        ErrorCode.OPERATION_NOT_ATTEMPTED, "earlier records of the request failed"));
            }
        }
        return isDone();
    }
}
