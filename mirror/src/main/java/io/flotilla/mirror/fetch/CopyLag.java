package io.flotilla.mirror.fetch;

import io.flotilla.model.time.Clock;
import java.util.concurrent.TimeUnit;

/** How far a partition is behind its source, by this broker's clock: producers choose the records' timestamps. */
final class CopyLag {
    private static final long FIRST_CONTACT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Clock clock;
    private long end;
    private long sourceEnd = -1;
    private boolean caughtUp;

    /** The copy has all that the source had at this time. Initially, when this broker became the leader. */
    private long completeAtNanos;

    /** The source's end at {@link #targetAtNanos}. A busy partition passes it without ever catching up. */
    private long target;

    private long targetAtNanos;

    /** The age of the last record that an earlier leader copied, until this one has reached its first target. */
    private long inheritedMs;

    private long inheritedAtNanos;
    private long confirmedAtNanos;

    CopyLag(Clock clock) {
        this.clock = clock;
        this.completeAtNanos = clock.nanos();
        this.targetAtNanos = completeAtNanos;
        this.confirmedAtNanos = completeAtNanos;
    }

    /** The source still had its known end at this time. A throttle or a suspended process can make that long ago. */
    void confirm(long nanos) {
        confirmedAtNanos = nanos;
    }

    void inherit(long lastTimestampMs) {
        if (sourceEnd < 0) {
            inheritedMs = Math.max(0, clock.wallMs() - lastTimestampMs);
            inheritedAtNanos = clock.nanos();
        }
    }

    void onProgress(long newEnd, long newSourceEnd) {
        if (newEnd >= (sourceEnd < 0 ? newSourceEnd : target)) {
            inheritedMs = 0;
        }
        end = newEnd;
        sourceEnd = newSourceEnd;
        if (end >= target) {
            completeAtNanos = caughtUp ? confirmedAtNanos : targetAtNanos;
            target = sourceEnd;
            targetAtNanos = clock.nanos();
        }
        caughtUp = end >= sourceEnd;
    }

    void onContactLost() {
        if (caughtUp) {
            caughtUp = false;
            completeAtNanos = confirmedAtNanos;
            targetAtNanos = completeAtNanos;
        }
    }

    /** The source's last known high watermark, or -1. */
    long sourceEnd() {
        return sourceEnd;
    }

    long offsets() {
        return Math.max(0, sourceEnd - end);
    }

    /**
     * Includes the time under earlier leaders. An idle partition has old records too, so the source may answer first.
     */
    long estimatedMs() {
        boolean behind = offsets() > 0 || clock.nanos() - inheritedAtNanos > FIRST_CONTACT_NANOS;
        return ms() + (behind ? inheritedMs : 0);
    }

    long ms() {
        return caughtUp ? 0 : TimeUnit.NANOSECONDS.toMillis(clock.nanos() - completeAtNanos);
    }
}
