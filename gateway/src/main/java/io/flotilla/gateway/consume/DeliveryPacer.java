package io.flotilla.gateway.consume;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import java.util.concurrent.TimeUnit;

/**
 * Decides how many records a Consume stream may deliver, and how long its client may take for them. With the default
 * limits, the window holds two deliveries, so that a rebalance does not wait for thousands of slow records. It widens
 * for a client that seems to wait for more. See "Pacing" in docs/design/gateway.md. Confined to the loop.
 */
final class DeliveryPacer {
    /** A client can become this many times slower before it misses its timeout. */
    private static final int DELIVERIES_PER_TIMEOUT = 6;

    /** For how long a new client may be silent before its window widens to FIRST_WINDOW_RECORDS. */
    private static final long FIRST_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int FIRST_WINDOW_RECORDS = 1_024;

    /** A slow handler commits once per delivery, so those of the first window stay small. */
    private static final int FIRST_DELIVERY_RECORDS_MAX = 64;

    /** The doublings after which a first window that is still full grows further, and those that open it fully. */
    private static final int FIRST_WINDOW_PAUSE_DOUBLINGS = 7;

    private static final int FIRST_WINDOW_DOUBLINGS = 10;

    /** A client that is busy while it is silent, and has acknowledged this many deliveries, never waits for more. */
    private static final int SAMPLES_OF_A_SERIAL_CLIENT = 3;

    /** The libraries read this many deliveries ahead, and must also see what follows them: a recall or an error. */
    private static final int SERIAL_DELIVERIES_MAX = 16;

    private final SubscribeSettings settings;
    private final DeliverySizer sizer;
    private final long timeoutNanos;
    private final long firstSilenceNanos;
    private final long doublingNanos;

    /** A client that has acknowledged no record, and is silent for longer, may be waiting for more. */
    private long silenceNanosMax;

    /** The client acknowledges even responses without records. */
    private boolean acknowledgesAll;

    /** The first window had to widen before the client acknowledged a record. */
    private boolean waitedAtStart;

    /** The client has acknowledged several deliveries at once, so its rate depends on the window. */
    private boolean collects;

    /** Whether the client has acknowledged a record. Until then, nothing is known about its pace. */
    private boolean started;

    /** The acknowledgements since the last sample: their records, their time, and the longest wait for one. */
    private long pendingRecords;

    private long pendingNanos;
    private long pendingGapNanos;
    private long samples;

    /** The longest wait for an acknowledgement in the last sample. */
    private long lastGapNanos;

    /** The same for the recent samples. Loses an eighth with each. */
    private long gapNanos;

    DeliveryPacer(SubscribeSettings settings) {
        this.settings = settings;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.ackTimeoutMs());
        this.sizer = new DeliverySizer(
                timeoutNanos / DELIVERIES_PER_TIMEOUT, settings.batchRecordsMax(), settings.unackedRecordsMax());
        this.firstSilenceNanos = Math.min(FIRST_SILENCE_NANOS, timeoutNanos / 2);
        this.doublingNanos = Math.min(TimeUnit.SECONDS.toNanos(1), timeoutNanos / 60);
        this.silenceNanosMax = firstSilenceNanos;
    }

    /** @param elapsedNanos since {@link AckWindow#progressNanos} */
    void onAck(long records, long deliveries, long elapsedNanos) {
        waitedAtStart |= !started && elapsedNanos >= silenceNanosMax;
        started = true;
        collects |= deliveries > 1 && !settings.serial();
        pendingRecords += records;
        pendingNanos += elapsedNanos;
        pendingGapNanos = Math.max(pendingGapNanos, elapsedNanos);
        // A sample covers a whole delivery, because a client may write all its records and then acknowledge each.
        // The second condition is for a client that is stuck on one partition, and so completes no delivery.
        if (deliveries > 0 || pendingRecords >= settings.batchRecordsMax()) {
            sizer.onSample(pendingRecords, pendingNanos);
            samples++;
            lastGapNanos = pendingGapNanos;
            gapNanos = Math.max(gapNanos - gapNanos / 8, lastGapNanos);
            pendingRecords = 0;
            pendingNanos = 0;
            pendingGapNanos = 0;
        }
    }

    /** The client sent an acknowledgement that covers no further record. */
    void onEmptyAck(AckWindow window, long now) {
        long elapsedNanos = now - window.progressNanos();
        if (!acknowledgesAll) {
            acknowledgesAll = true;
            silenceNanosMax = timeoutNanos * 3 / 4;
        } else if (awaitsFirstAck(window) && elapsedNanos >= firstSilenceNanos / 2) {
            // It has read past its records to the empty response of pingNanos, so they do not keep it busy.
            silenceNanosMax = Math.min(silenceNanosMax, elapsedNanos);
        }
    }

    /** How many records the next delivery may have. */
    int room(AckWindow window, long now) {
        long unacked = window.unackedRecords();
        int room = (int) Math.min(settings.batchRecordsMax(), settings.unackedRecordsMax() - unacked);
        boolean mayCollect = !settings.paced() && !settings.transactional();
        if (settings.serial() && !mayCollect && window.unackedDeliveries() >= SERIAL_DELIVERIES_MAX) {
            return 0;
        } else if (!settings.paced()) {
            return room;
        } else if (collects) {
            return Math.min(room, sizer.records());
        }
        long overdueNanos = mayWiden(window) ? overdueNanos(window, now) : -1;
        long doublings = Longs.constrainToRange(overdueNanos / doublingNanos, 0, Integer.SIZE);
        if (!started && overdueNanos >= 0) {
            // The client may instead be busy. Growing sizes suit it whether its time is per record or per delivery.
            int last = window.lastDeliveryRecords();
            long limit = (long) FIRST_WINDOW_RECORDS << Math.max(0, doublings - FIRST_WINDOW_PAUSE_DOUBLINGS);
            return unacked < limit ? Ints.min(room, last + (last + 1) / 2, FIRST_DELIVERY_RECORDS_MAX) : 0;
        }
        int size = sizer.nextRecords();
        // Only whole deliveries, or the small ones of the start would each be replaced by another small one.
        return unacked + size <= Math.min(settings.unackedRecordsMax(), (2 * sizer.budget()) << doublings) ? size : 0;
    }

    /** Nanoseconds until {@link #room} can grow without an acknowledgement. */
    long waitNanos(AckWindow window, long now) {
        long overdue = overdueNanos(window, now);
        if (!mayWiden(window)) {
            return Long.MAX_VALUE;
        } else if (overdue >= 0) {
            return doublingNanos - overdue % doublingNanos;
        }
        return started ? doublingNanos - overdue : -overdue;
    }

    /**
     * When the stream sends an empty response, unless it has sent any response since. A client that acknowledges it
     * before its first records is collecting them. Long.MAX_VALUE if none is needed.
     */
    long pingNanos(AckWindow window) {
        return acknowledgesAll && awaitsFirstAck(window)
                ? window.progressNanos() + firstSilenceNanos / 2
                : Long.MAX_VALUE;
    }

    /**
     * For how long after {@link AckWindow#progressNanos} the client may be silent. It is not removed for time in which
     * the pacer withheld records, nor because the pacer gave it more than it acknowledges in a sixth of its timeout.
     */
    long timeoutNanos(AckWindow window) {
        // A serial client acknowledges single records, unless it commits whole deliveries in transactions.
        if (!settings.paced() || (settings.serial() && !settings.transactional())) {
            return timeoutNanos;
        } else if (!started) {
            boolean widened = window.unackedRecords() > 2 * sizer.budget();
            return timeoutNanos + (widened ? silenceNanosMax + FIRST_WINDOW_DOUBLINGS * doublingNanos : 0);
        }
        if (window.unackedRecords() <= window.unackedDeliveries()) {
            return timeoutNanos;
        }
        // With a budget of one record, a larger delivery is a probe of two.
        return Math.max(sizer.budget() == 1 ? 2 * timeoutNanos : timeoutNanos, DELIVERIES_PER_TIMEOUT * gapNanos);
    }

    private boolean isBusyWhileSilent() {
        return acknowledgesAll && !waitedAtStart;
    }

    private boolean awaitsFirstAck(AckWindow window) {
        return settings.paced() && !settings.serial() && !started && window.unackedRecords() > 0;
    }

    private boolean mayWiden(AckWindow window) {
        return settings.paced()
                && !settings.serial()
                && window.unackedRecords() > 0
                && !(isBusyWhileSilent() && samples >= SAMPLES_OF_A_SERIAL_CLIENT);
    }

    /** From 0 on, the client may be waiting for more records, and its window doubles every doublingNanos. */
    private long overdueNanos(AckWindow window, long now) {
        long silentNanos = now - window.progressNanos();
        if (!started) {
            return silentNanos - silenceNanosMax;
        }
        long usualNanos = isBusyWhileSilent() ? Long.MAX_VALUE : 3 * Math.max(lastGapNanos, pendingGapNanos);
        return silentNanos - Math.min(usualNanos, timeoutNanos(window) * 3 / 4);
    }
}
