package io.flotilla.gateway.queue;

import com.google.common.primitives.Ints;
import java.util.concurrent.TimeUnit;

/**
 * How many records a ReceiveStream may hold: enough to keep its worker busy, but few that wait there, out of reach of
 * idle workers and ahead of more urgent jobs. It rises only when the worker finishes a record, or reports that it is
 * idle. See "Prefetch" in docs/design/queues.md. One thread.
 */
final class PrefetchLimit {
    static final int PAUSE_MS = 1_000;

    /** How long a record may wait at its worker. */
    private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final int initial;
    private final int max;

    /** From initial to max. */
    private int limit;

    /** How long a record takes that does not wait at the worker; 0 until one is finished. */
    private long jobNanos;

    /** The records finished in this round and in the previous one. A round lasts one job, or SLACK_NANOS. */
    private int finished;

    private int finishedBefore;
    private long roundNanos;

    PrefetchLimit(int initial, int max) {
        this.initial = initial;
        this.max = max;
        this.limit = initial;
    }

    static PrefetchLimit fixed(int records) {
        return new PrefetchLimit(records, records);
    }

    int records() {
        return limit;
    }

    int max() {
        return max;
    }

    boolean isAdaptive() {
        return initial < max;
    }

    /**
     * @param heldNanos since the record's delivery
     * @param sizeThen the size of the window after that delivery
     * @param overtaken the older records that are not finished, and so run concurrently
     */
    void onFinished(long heldNanos, int sizeThen, int overtaken, long nowNanos) {
        if (overtaken == 0) {
            jobNanos = sizeThen <= initial ? heldNanos : Math.min(jobNanos, heldNanos);
        }
        if (finished == 0 || nowNanos - roundNanos >= Math.max(SLACK_NANOS, jobNanos)) {
            roundNanos = nowNanos;
            finishedBefore = finished;
            finished = 0;
        }
        finished++;
        if (heldNanos > jobNanos + Math.max(SLACK_NANOS, jobNanos / 2)) {
            limit--;
        } else if (limit < 2 * sizeThen) {
            limit++;
        }
        raiseTo(Ints.max(initial, finished, finishedBefore, 2 * overtaken + 1));
    }

    /** Whether {@link #onPause} would lower the limit. */
    boolean hasGrown() {
        return limit > initial + 1;
    }

    /** The worker has no records, and none has arrived for PAUSE_MS. The next jobs may be slower than the last. */
    void onPause() {
        if (hasGrown()) {
            limit = initial + 1;
            finished = 0;
        }
    }

    /** The worker holds this many records, and has reported that it waits for more. */
    void onIdle(int size) {
        raiseTo(2 * size);
    }

    private void raiseTo(int records) {
        limit = Math.min(max, Math.max(limit, records));
    }
}
