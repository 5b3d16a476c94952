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

    /** Larger batches are not worth the copy that merging takes. */
    private static final int MERGE_BYTES_MAX = 32 << 10;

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
    private final int sharedBytesMax;
    private final int sizeBytes;
    private final long baseTimestampMs;

    /** Released while {@link #shared} holds the records, because the memory budget counts them once. */
    private ByteBuffer entry;

    private long sequence;
    private State state = State.NEW;
    /** A finished attempt may have appended the batch, or still may. */
    private boolean inDoubt;

    private boolean sentAlone;

    /** The batch that is sent in place of {@link #entry}. */
    private @Nullable SharedBatch shared;

    /** The position of the first record in the shared batch. */
    private int offsetDelta;

    /** A shared batch that this one has left, although an attempt may have appended it. */
    private @Nullable SharedBatch abandoned;

    /**
     * @param sequence the sparse sequence; -1 if the writer assigns it
     * @param predecessor the request's previous batch for this partition
     * @param sharedBytesMax the largest {@link SharedBatch} that it may join
     */
    PendingBatch(
            PendingPublish request,
            BatchEncoder.Encoded encoded,
            long sequence,
            @Nullable PendingBatch predecessor,
            int sharedBytesMax) {
        this.request = request;
        this.partition = encoded.partition();
        this.indexes = encoded.indexes();
        this.entry = encoded.entry();
        this.sizeBytes = entry.remaining();
        this.baseTimestampMs = view().baseTimestampMs();
        this.sequence = sequence;
        this.predecessor = predecessor;
        this.sharedBytesMax = sharedBytesMax;
    }

    int partition() {
        return partition;
    }

    /** The sequence to send. A leader stores one batch per sequence, so never both an abandoned batch and a member. */
    long sequence() {
        if (shared != null) {
            return shared.sequence();
        }
        return abandoned == null || abandoned.isFenced() ? sequence : abandoned.sequence();
    }

    BatchView view() {
        return BatchView.at(entry, 0);
    }

    int offsetDelta() {
        return shared == null ? 0 : offsetDelta;
    }

    boolean mayShare(int sharedBytes) {
        return sharedBytes <= sharedBytesMax && !isLarge() && !inDoubt && view().isKafkaEncoded();
    }

    void join(SharedBatch batch, int firstRecord) {
        shared = batch;
        offsetDelta = firstRecord;
        entry = RELEASED;
    }

    /** The shared batch whose sequence this one uses, because an earlier attempt may have appended it. */
    @Nullable
    SharedBatch sharedInDoubt() {
        SharedBatch batch = shared == null ? abandoned : shared;
        return inDoubt && batch != null && !batch.isFenced() ? batch : null;
    }

    /** Does nothing unless this one has left that batch. */
    void rejoin(SharedBatch batch) {
        if (abandoned == batch && !isDone()) {
            join(batch, offsetDelta);
            abandoned = null;
        }
    }

    boolean isShared() {
        return shared != null;
    }

    boolean sharesWith(PendingBatch other) {
        return shared != null && shared == other.shared;
    }

    void leaveSharedBatch() {
        if (shared != null) {
            entry = shared.extract(offsetDelta, recordCount(), baseTimestampMs);
            abandoned = inDoubt ? shared : null;
            shared = null;
        }
    }

    int recordCount() {
        return indexes.length();
    }

    int sizeBytes() {
        return sizeBytes;
    }

    long remainingNanos(long nowNanos) {
        return request.remainingNanos(nowNanos);
    }

    boolean isLarge() {
        return sizeBytes > MERGE_BYTES_MAX;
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
        BatchPatch.transactional(view(), true);
    }

    /** Returns the bytes to send, which stay the same while an attempt may have appended them. */
    ByteBuffer beginAttempt(long producerId) {
        state = State.IN_FLIGHT;
        if (shared != null) {
            return shared.entry();
        }
        BatchView batch = view();
        if (!batch.isIdempotent() || SparseSequence.of(batch) != sequence()) {
            SparseSequence.assign(batch, producerId, sequence());
        }
        return entry;
    }

    void onAttemptFailed(Outcome outcome, boolean retryAlone) {
        if (!isDone()) {
            state = State.RETRY;
            inDoubt |= outcome == Outcome.UNKNOWN;
            if (!inDoubt) {
                leaveSharedBatch();
            }
            sentAlone |= retryAlone || shared != null || isLarge();
        }
    }

    void acknowledge(long baseOffset, boolean duplicate) {
        if (abandoned != null) { // even if the call has ended
            abandoned.fence();
        }
        if (!isDone()) {
            state = State.ACKNOWLEDGED;
            release();
            request.onAcknowledged(partition, indexes, baseOffset, duplicate && !inDoubt);
        }
    }

    /** Fails the batch: as UNKNOWN if an attempt may have appended it, else as NOT_APPLIED, whatever the error. */
    void fail(FlotillaError error) {
        if (!isDone()) {
            Outcome outcome = inDoubt || state == State.IN_FLIGHT ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
            state = State.FAILED;
            release();
            request.onFailed(partition, indexes, error, outcome);
        }
    }

    private void release() {
        entry = RELEASED;
        shared = null;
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
