package io.flotilla.gateway.consume;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many records a Consume stream may deliver, and how long its client may take for them. With the default
 * limits, the window holds two deliveries, so that a rebalance does not wait for thousands of slow records. Only
 * acknowledgements change its size. See "Pacing" in docs/design/gateway.md. Confined to the loop.
 */
final class DeliveryPacer {
    /** A client can become this many times slower before it misses its timeout. */
    private static final int DELIVERIES_PER_TIMEOUT = 6;

    /** The libraries read this many deliveries ahead, and must also see what follows them: a recall or an error. */
    private static final int SERIAL_DELIVERIES_MAX = 16;

    private final SubscribeSettings settings;
    private final DeliverySizer sizer;
    private final long timeoutNanos;

    /** The acknowledgements since the last sample: their records, their time, and the longest wait for one. */
    private long pendingRecords;

    private long pendingNanos;
    private long pendingGapNanos;

    /** The longest wait for an acknowledgement in the recent samples. Loses an eighth with each. */
    private long gapNanos;

    DeliveryPacer(SubscribeSettings settings) {
        this.settings = settings;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.ackTimeoutMs());
        this.sizer = new DeliverySizer(
                timeoutNanos / DELIVERIES_PER_TIMEOUT, settings.batchRecordsMax(), settings.unackedRecordsMax());
    }

    /** @param elapsedNanos since {@link AckWindow#progressNanos} */
    void onAck(long records, long deliveries, long elapsedNanos) {
        pendingRecords += records;
        pendingNanos += elapsedNanos;
        pendingGapNanos = Math.max(pendingGapNanos, elapsedNanos);
        // A sample covers a whole delivery, because a client may write all its records and then acknowledge each.
        // The second condition is for a client that is stuck on one partition, and so completes no delivery.
        if (deliveries > 0 || pendingRecords >= settings.batchRecordsMax()) {
            sizer.onSample(pendingRecords, pendingNanos);
            gapNanos = Math.max(gapNanos - gapNanos / 8, pendingGapNanos);
            pendingRecords = 0;
            pendingNanos = 0;
            pendingGapNanos = 0;
        }
    }

    /** How many records the next delivery may have. */
    int room(AckWindow window) {
        long unacked = window.unackedRecords();
        if (settings.serial()
                && (settings.paced() || settings.transactional())
                && window.unackedDeliveries() >= SERIAL_DELIVERIES_MAX) {
            return 0;
        } else if (!settings.paced()) {
            return (int) Math.min(settings.batchRecordsMax(), settings.unackedRecordsMax() - unacked);
        }
        int size = sizer.nextRecords();
        // Only whole deliveries, or the small ones of the start would each be replaced by another small one.
        return unacked + size <= Math.min(settings.unackedRecordsMax(), sizer.windowRecords()) ? size : 0;
    }

    /**
     * For how long after {@link AckWindow#progressNanos} the client may be silent. It is not removed because the pacer
     * gave it more than it acknowledges in a sixth of its timeout.
     */
    long timeoutNanos(AckWindow window) {
        // A serial client acknowledges single records, unless it commits whole deliveries in transactions.
        if (!settings.paced()
                || (settings.serial() && !settings.transactional())
                || window.unackedRecords() <= window.unackedDeliveries()) {
            return timeoutNanos;
        }
        // With a budget of one record, a larger delivery is a probe of two.
        return Math.max(sizer.budget() == 1 ? 2 * timeoutNanos : timeoutNanos, DELIVERIES_PER_TIMEOUT * gapNanos);
    }
}
