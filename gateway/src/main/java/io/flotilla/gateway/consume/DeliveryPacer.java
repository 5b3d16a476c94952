package io.flotilla.gateway.consume;

import java.util.concurrent.TimeUnit;

/**
 * Sizes the deliveries of a Consume stream by its acknowledgement rate. A client can then acknowledge each well within
 * its timeout, and a rebalance does not wait for thousands of slow records. Confined to the loop.
 */
final class DeliveryPacer {
    /** A client can become this many times slower before it misses its timeout. */
    private static final int DELIVERIES_PER_TIMEOUT = 6;

    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final SubscribeSettings settings;
    private final long targetNanos;

    /** How many records the client is expected to process in targetNanos; 1 to max_unacked_records. */
    private long budget = 1;

    private boolean acknowledged;

    /** The client has acknowledged several deliveries at once, so its rate depends on the window. */
    private boolean collects;

    DeliveryPacer(SubscribeSettings settings) {
        this.settings = settings;
        this.targetNanos = TimeUnit.MILLISECONDS.toNanos(settings.ackTimeoutMs()) / DELIVERIES_PER_TIMEOUT;
    }

    /** Grows as in TCP's slow start, and shrinks at once. */
    void onAck(long records, long deliveries, long elapsedNanos) {
        acknowledged = true;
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
        // A client that has never acknowledged may be waiting for more records.
        long doublings = isProbing(window) ? Math.min(Integer.SIZE, (now - window.progressNanos()) / PROBE_NANOS) : 0;
        long size = Math.min(settings.batchRecordsMax(), budget);
        // Only whole deliveries, or the small ones of the start would each be replaced by another small one.
        return unacked + size <= Math.min(settings.unackedRecordsMax(), (2 * budget) << doublings) ? (int) size : 0;
    }

    /** Nanoseconds until {@link #room} can grow without an acknowledgement. */
    long waitNanos(AckWindow window, long now) {
        return isProbing(window) ? PROBE_NANOS - (now - window.progressNanos()) % PROBE_NANOS : Long.MAX_VALUE;
    }

    private boolean isProbing(AckWindow window) {
        return settings.paced() && !acknowledged && window.unackedRecords() > 0;
    }
}
