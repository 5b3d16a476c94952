package io.flotilla.gateway.queue;

import com.google.common.primitives.Ints;
import java.util.concurrent.TimeUnit;

/**
 * How many records a ReceiveStream may hold: enough to keep its worker busy, but few that wait there, out of reach of
 * idle workers and ahead of more urgent jobs. See "Prefetch" in docs/design/queues.md. One thread.
 */
final class PrefetchLimit {
    static final int PAUSE_MS = 1_000;

    /** How long a record may wait at its worker. */
    private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Twice the later probes that lead from 1 to 100, so that a worker has its batch before the first record times out.
     */
    private static final int PROBES_PER_TIMEOUT = 40;

    /** For how long a new worker may be silent before its limit doubles in steps, to serve a batch within 3 s. */
    private static final long FIRST_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** Steps, not one leap, so that workers that start together share a short backlog. */
    private static final int FIRST_PROBES_PER_SILENCE = 15;

    private final int initial;
    private final int max;
    private final long slowProbeNanos;
    private final long firstSilenceNanos;

    /** From floor to max. The floor starts at initial, and only rises. */
    private int limit;

    private int floor;

    /** How long a record takes that does not wait at the worker; 0 until one is finished. */
    private long jobNanos;

    /** The records finished in this round and in the previous one. A round lasts one job, or SLACK_NANOS. */
    private int finished;

    private int finishedBefore;
    private long roundNanos;

    /** When the last record was finished, and for how long the worker had been silent while it held that one. */
    private long finishedNanos;

    private long silenceNanos;

    /** The last delivery, finished record or probe. */
    private long activeNanos;

    /** Whether a probe has raised the limit since the last finished record. */
    private boolean probing;

    /** What the worker held when it last responded to probes. */
    private int probedSize;

    /** Whether the worker has finished a record. Until then, nothing is known about its pace. */
    private boolean started;

    private long withheldNanos;

    /** False once the worker has finished a record without waiting for more. */
    private boolean mayCollect = true;

    PrefetchLimit(int initial, int max, int processingTimeoutMs) {
        this.initial = initial;
        this.max = max;
        this.slowProbeNanos = TimeUnit.MILLISECONDS.toNanos(processingTimeoutMs) / PROBES_PER_TIMEOUT;
        this.firstSilenceNanos = Math.min(FIRST_SILENCE_NANOS, 4 * slowProbeNanos);
        this.limit = initial;
        this.floor = initial;
    }

    static PrefetchLimit fixed(int records) {
        return new PrefetchLimit(records, records, 0);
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

    /** How long this limit has kept a new worker from its first batch; 0 once the worker has finished a record. */
    long withheldNanos() {
        return withheldNanos;
    }

    void onDelivered(long nowNanos) {
        if (started || !probing) { // the first probes do not wait for each other's round trips
            activeNanos = nowNanos;
        }
    }

    /**
     * @param heldNanos since the record's delivery
     * @param sizeThen the size of the window after that delivery
     * @param size its size now, with the record
     * @param overtaken the older records that are not finished, and so run concurrently
     */
    void onFinished(long heldNanos, int sizeThen, int size, int overtaken, long nowNanos) {
        if (overtaken == 0) {
            jobNanos = sizeThen <= initial ? heldNanos : Math.min(jobNanos, heldNanos);
        }
        if (probing && mayCollect) { // once may be a slow job, but twice suggests a batch
            floor = Math.max(floor, Math.min(probedSize, size));
            probedSize = size;
        }
        mayCollect &= Math.max(sizeThen, size) > initial;
        started = true;
        withheldNanos = 0;
        probing = false;
        activeNanos = nowNanos;
        silenceNanos = finished == 0 ? heldNanos : Math.min(heldNanos, nowNanos - finishedNanos);
        finishedNanos = nowNanos;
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
        raiseTo(Ints.max(floor, finished, finishedBefore, 2 * overtaken + 1));
    }

    /**
     * A worker that has finished nothing since the cutoff gets its maximum at once. A few at a time, it would get the
     * same records again, and use up their attempts.
     */
    void onTimedOut(long cutoffNanos) {
        if (finished == 0 || finishedNanos <= cutoffNanos) {
            raiseTo(max);
        }
    }

    /** Whether {@link #onPause} would lower the limit. A worker that may collect would have to wait for its batch. */
    boolean hasGrown() {
        return !mayCollect && limit > floor + 1;
    }

    /** The worker has no records, and none has arrived for PAUSE_MS. The next jobs may be slower than the last. */
    void onPause() {
        if (hasGrown()) {
            limit = floor + 1;
            finished = 0;
        }
    }

    /** The worker holds this many records, and has reported that it waits for more. */
    void onIdle(int size) {
        raiseTo(2 * size);
    }

    /**
     * Raises the limit of a silent worker whose window is full, since it may be collecting a batch.
     *
     * @return the nanoseconds until the next call is due, or Long.MAX_VALUE
     */
    long probe(int size, long nowNanos) {
        if (size < limit || size >= max) {
            return Long.MAX_VALUE;
        }
        long leftNanos = activeNanos + probeDelayNanos() - nowNanos;
        if (leftNanos > 0) {
            return leftNanos;
        }
        withheldNanos += started ? 0 : probeDelayNanos();
        probing = true;
        activeNanos = nowNanos;
        raiseTo(started ? size + Math.max(1, size / 4) : 2 * size);
        return Long.MAX_VALUE;
    }

    private long probeDelayNanos() {
        if (!started) {
            return probing ? firstSilenceNanos / FIRST_PROBES_PER_SILENCE : firstSilenceNanos;
        }
        long intervalNanos = mayCollect ? Math.min(PROBE_NANOS, slowProbeNanos) : slowProbeNanos;
        return Math.max(intervalNanos, probing ? 0 : 2 * Math.max(jobNanos, silenceNanos));
    }

    private void raiseTo(int records) {
        limit = Math.min(max, Math.max(limit, records));
    }
}
