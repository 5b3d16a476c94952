package io.flotilla.broker.coordinator.group.core.request;

import java.util.Comparator;

/** Identifies the transaction that pending offsets belong to. */
public record TransactionRef(long producerId, int producerEpoch, long number) implements Comparable<TransactionRef> {
    private static final Comparator<TransactionRef> ORDER = Comparator.comparingLong(TransactionRef::producerId)
            .thenComparingInt(TransactionRef::producerEpoch)
            .thenComparingLong(TransactionRef::number);

    @Override
    public int compareTo(TransactionRef other) {
        return ORDER.compare(this, other);
    }
}
