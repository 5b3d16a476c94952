package io.flotilla.broker.storage.scrub;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Schedules, throttles and reports a directory's scrub passes. One thread ticks it several times a second. */
public final class ScrubScheduler {
    /** Caps the initial delay, or a node that restarts daily would never scrub. */
    public static final long FIRST_PAUSE_NANOS_MAX = 60_000_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(ScrubScheduler.class);

    private static final double SECOND_NANOS = 1e9;
    private static final int STEP_BYTES = 64 << 10;
    /** The most steps per tick. The byte budget alone is no bound, because empty logs use none of it. */
    private static final int STEPS_MAX = 1_000;

    private static final long WEEK_SECONDS = TimeUnit.DAYS.toSeconds(7);
    /** A fraction of what one hard disk reads. */
    private static final long SCALED_BYTES_PER_SECOND_MAX = 32 << 20;
    /** Summing a directory's size visits every log. */
    private static final long RESCALE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final LogScrubber scrub;
    private final Settings settings;
    private boolean reading;
    private long beginAtNanos;
    private long begunNanos;
    private long refilledAtNanos;
    private long scaledAtNanos;
    private long bytesPerSecond;
    /** The token bucket; negative after an oversized batch. */
    private double budgetBytes;

    /** The read rate, at least 1, and the pause between passes. With {@code scales}, that rate is a minimum. */
    public record Settings(long bytesPerSecond, long pauseNanos, boolean scales) {
        public Settings(long bytesPerSecond, long pauseNanos) {
            this(bytesPerSecond, pauseNanos, false);
        }

        public Settings {
            if (bytesPerSecond < 1 || pauseNanos < 0) {
                throw new IllegalArgumentException("scrub rate " + bytesPerSecond
                        + " bytes/s must be at least 1, and interval " + pauseNanos + " ns must not be negative");
            }
        }

        long rateFor(long storedBytes) {
            return Math.max(
                    bytesPerSecond, scales ? Math.min(SCALED_BYTES_PER_SECOND_MAX, storedBytes / WEEK_SECONDS) : 0);
        }
    }

    public ScrubScheduler(LogScrubber scrub, Settings settings, long nowNanos) {
        this.scrub = scrub;
        this.settings = settings;
        this.beginAtNanos = nowNanos + Math.min(settings.pauseNanos(), FIRST_PAUSE_NANOS_MAX);
    }

    /** Reads as much as the budget allows. The wall-clock time {@code nowMs} is only reported. */
    public void tick(long nowNanos, long nowMs) {
        if (!reading && nowNanos - beginAtNanos >= 0) {
            begin(nowNanos);
        }
        if (!reading) {
            return;
        }
        if (nowNanos - scaledAtNanos >= RESCALE_NANOS) {
            scale(nowNanos);
        }
        double second = bytesPerSecond;
        budgetBytes = Math.min(second, budgetBytes + (nowNanos - refilledAtNanos) / SECOND_NANOS * second);
        refilledAtNanos = nowNanos;
        for (int steps = 0; steps < STEPS_MAX && budgetBytes > 0 && !scrub.isDone() && !scrub.isWaiting(); steps++) {
            budgetBytes -= scrub.step((int) Math.min(STEP_BYTES, budgetBytes));
        }
        if (scrub.isDone()) {
            scrub.health().recordScrubCompleted(scrub.pass(), nowMs);
            end(nowNanos);
        } else {
            scrub.health().recordScrubProgress(scrub.pass());
        }
    }

    private void scale(long nowNanos) {
        scaledAtNanos = nowNanos;
        bytesPerSecond = settings.rateFor(scrub.storedBytes());
    }

    private void begin(long nowNanos) {
        reading = true;
        begunNanos = nowNanos;
        refilledAtNanos = nowNanos;
        budgetBytes = 0;
        scale(nowNanos);
        scrub.begin();
        LOG.debug("Scrub of {}: started at {} bytes/s", scrub.name(), bytesPerSecond);
    }

    private void end(long nowNanos) {
        reading = false;
        beginAtNanos = nowNanos + settings.pauseNanos();
        var pass = scrub.pass();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(nowNanos - begunNanos);
        if (pass.damaged() > 0 || pass.different() > 0) {
            LOG.warn(
                    "Scrub of {}: read {} logs, {} bytes, in {} s; {} are corrupt, {} differ from other"
                            + " replicas; see the earlier errors for details. Check the disks and the memory"
                            + " of the hosts",
                    scrub.name(),
                    pass.logs(),
                    pass.bytes(),
                    seconds,
                    pass.damaged(),
                    pass.different());
        } else {
            LOG.info(
                    "Scrub of {}: read {} logs, {} bytes, in {} s, no corruption found; the next scrub"
                            + " starts in {} s",
                    scrub.name(),
                    pass.logs(),
                    pass.bytes(),
                    seconds,
                    TimeUnit.NANOSECONDS.toSeconds(settings.pauseNanos()));
        }
    }
}
