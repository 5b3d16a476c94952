package io.flotilla.broker.storage.producer;

import org.jspecify.annotations.Nullable;

/**
 * Bounds the producer state of a log.
 *
 * @param max producers in one log. Bounds its snapshots, and the copies that recovery and the cleaner build
 * @param idleMinMs {@code producer.state.min.idle.ms}: a leader rejects a new producer rather than evict one that has
 *     been idle for less, and may still retry
 * @param budget shared by the logs of a broker; null for a log outside one
 */
public record ProducerLimits(
        int max, long idleMinMs, @Nullable ProducerStateBudget budget) {
    /** The most producers that any budget allows in one log. Their snapshot takes 5 MB. */
    public static final ProducerLimits DEFAULT = new ProducerLimits(50_000, 180_000);

    public ProducerLimits {
        if (max < 1 || idleMinMs < 0) {
            throw new IllegalArgumentException("producer state limit " + max + " must be at least 1, and idle time "
                    + idleMinMs + " ms at least 0");
        }
    }

    public ProducerLimits(int max, long idleMinMs) {
        this(max, idleMinMs, null);
    }
}
