package io.flotilla.broker.transaction;

/** A producer id in one epoch. */
public record ProducerIdAndEpoch(long id, int epoch) {
    public static final ProducerIdAndEpoch NONE = new ProducerIdAndEpoch(-1, -1);

    /** The highest epoch that a producer gets. The one above it is left for the marker that fences it. */
    static final int EPOCH_MAX = Short.MAX_VALUE - 1;

    /** Whether the producer needs a new id before its next epoch. */
    public boolean isExhausted() {
        return epoch >= EPOCH_MAX;
    }

    @Override
    public String toString() {
        return "producer " + id + " in epoch " + epoch;
    }
}
