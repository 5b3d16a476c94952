package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.ForwardingAppendCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One producer's current transaction in a partition, from its first batch until its marker. Loop thread only. */
final class EnlistedProducer {
    final ProducerIdAndEpoch producer;
    /** The appends that wait for the coordinator, or for the marker of the producer's previous epoch. */
    final Deque<Append> held = new ArrayDeque<>(1);
    /** The transaction's number; 0 until the coordinator permits writes. */
    long number;
    /** The highest number of a marker since the enlistment. The log forgets it when it evicts the producer. */
    long markerNumber;
    /** When to ask the coordinator about the previous epoch's transaction, if that is still open. */
    long resolveAtNanos;

    private final List<Runnable> withheldAcks = new ArrayList<>(0);
    private boolean confirmed;
    private @Nullable FlotillaError failure;

    /** @param write checks the producer's epoch and sequence, and appends */
    record Append(AppendRequest request, AppendCallback callback, Consumer<AppendCallback> write) {}

    EnlistedProducer(ProducerIdAndEpoch producer, long resolveAtNanos) {
        this.producer = producer;
        this.resolveAtNanos = resolveAtNanos;
    }

    /** The coordinator's record is committed, so the transaction's marker will reach this partition. */
    void onConfirmed() {
        confirmed = true;
        releaseAcks();
    }

    void onUnconfirmed(FlotillaError cause) {
        failure = FlotillaError.unknown(
                ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                "the batches were appended, but the transaction coordinator did not confirm them: " + cause.message());
        releaseAcks();
    }

    private void releaseAcks() {
        withheldAcks.forEach(Runnable::run);
        withheldAcks.clear();
    }

    /** Withholds the acknowledgement, also of a duplicate, until the coordinator has confirmed. */
    AppendCallback afterConfirmation(AppendCallback callback) {
        return confirmed
                ? callback
                : new ForwardingAppendCallback(callback) {
                    @Override
                    public void onAcknowledged(AppendResult result) {
                        if (confirmed) {
                            callback.onAcknowledged(result);
                        } else if (failure != null) {
                            callback.onFailed(failure);
                        } else {
                            withheldAcks.add(() -> onAcknowledged(result));
                        }
                    }
                };
    }
}
