package io.flotilla.gateway.consume;

import com.google.common.primitives.Longs;
import java.util.concurrent.TimeUnit;

/**
 * Sizes the deliveries of a Consume stream by its acknowledgement rate. A client can then acknowledge each well within
 * its timeout, and a rebalance does not wait for thousands of slow records. Confined to the loop.
 */
final class DeliveryPacer {
    /** A client can become this many times slower before it misses its timeout. */
    private static final int DELIVERIES_PER_TIMEOUT = 6;

    private final SubscribeSettings settings;
    private final long timeoutNanos;
    private final long targetNanos;
    private final long probeNanos;

    /** How many records the client is expected to process in targetNanos; 1 to max_unacked_records. */
    private long budget = 1;

    /** A client that is silent for longer may be waiting for more records: the window then doubles every probeNanos. */
    private long silenceNanosMax;

    /** The client acknowledges even responses without records, so it is most likely busy while it is silent. */
    private boolean acknowledgesAll;

    /** The client has acknowledged several deliveries at once, so its rate depends on the window. */
    private boolean collects;

    DeliveryPacer(SubscribeSettings settings) {
        this.settings = settings;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.ackTimeoutMs());
        this.targetNanos = timeoutNanos / DELIVERIES_PER_TIMEOUT;
        this.probeNanos = Math.min(TimeUnit.SECONDS.toNanos(1), timeoutNanos / 60);
    }

    /** Grows as in TCP's slow start, and shrinks at once. */
    void onAck(long records, long deliveries, long elapsedNanos) {
        acknowledgesAll |= records == 0;
        silenceNanosMax = Math.min(timeoutNanos * 3 / 4, acknowledgesAll ? timeoutNanos : 3 * elapsedNanos);
        collects |= deliveries > 1;
        if (records > 0) {
            long measured = Math.max(1, records * targetNanos / Math.max(1, elapsedNanos));
            budget = Math.min(Math.min(budget + records, measured), settings.unackedRecordsMax());
        }
    }

    /** How many records the next delivery may have. */
    int room(AckWindow window, long now) {
        long unacked = window.unackedRecords();
        long room = Math.min(settings.batchRecordsMax(), settings.unackedRecordsMax() - unacked);
        if (!settings.paced()) {
            return (int) room;
        } else if (collects) {
            return (int) Math.min(room, budget);
        }
        long doublings =
                unacked == 0 ? 0 : Longs.constrainToRange(overdueNanos(window, now) / probeNanos, 0, Integer.SIZE);
        long size = Math.min(settings.batchRecordsMax(), budget);
        // Only whole deliveries, or the small ones of the start would each be replaced by another small one.
        return unacked + size <= Math.min(settings.unackedRecordsMax(), (2 * budget) << doublings) ? (int) size : 0;
    }

    /** Nanoseconds until {@link #room} can grow without an acknowledgement. */
    long waitNanos(AckWindow window, long now) {
        long overdue = overdueNanos(window, now);
        return settings.paced() && window.unackedRecords() > 0
                ? probeNanos - (overdue < 0 ? overdue : overdue % probeNanos)
                : Long.MAX_VALUE;
    }

    private long overdueNanos(AckWindow window, long now) {
        return now - window.progressNanos() - silenceNanosMax;
    }
}
