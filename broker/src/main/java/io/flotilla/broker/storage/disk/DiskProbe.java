package io.flotilla.broker.storage.disk;

import io.flotilla.model.time.Clock;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a stalled log directory by timing a small write and fsync. Timing the logs' own I/O would miss an idle
 * directory, and mistake the fsync of a large segment for a stall. Thread-safe, and never waits for the disk.
 */
public final class DiskProbe {
    public static final long POLL_MS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);
    private static final int RECENT_PROBES = 10;

    private final String directory;
    private final Runnable write;
    private final Executor thread;
    private final Clock clock;
    private final long stallMs;

    private final long[] recentMs = new long[RECENT_PROBES];
    private int nextSlot;
    private boolean pending;
    private long startNanos;
    private boolean warned;

    /**
     * @param write writes to the directory and fsyncs; must not throw
     * @param thread runs {@code write}, and may be blocked by it indefinitely
     * @param stallMs the directory is stalled once a probe has been pending this long
     */
    public DiskProbe(String directory, Runnable write, Executor thread, Clock clock, long stallMs) {
        this.directory = directory;
        this.write = write;
        this.thread = thread;
        this.clock = clock;
        this.stallMs = stallMs;
    }

    /** Starts a probe unless one is pending, and logs the start and end of a stall. Called every {@link #POLL_MS}. */
    public synchronized void poll() {
        if (isStalled() && !warned) {
            warned = true;
            LOG.warn(
                    "Log directory {} is stalled: a test write has not completed for {} ms. Check the disk;"
                            + " partitions with healthy replicas fail over",
                    directory,
                    pendingMs());
        } else if (!pending) {
            if (warned) {
                warned = false;
                LOG.info("Log directory {} is no longer stalled", directory);
            }
            pending = true;
            startNanos = clock.nanos();
            thread.execute(() -> {
                write.run();
                complete();
            });
        }
    }

    private synchronized void complete() {
        recentMs[nextSlot] = pendingMs();
        nextSlot = (nextSlot + 1) % RECENT_PROBES;
        pending = false;
    }

    public String directory() {
        return directory;
    }

    public synchronized boolean isStalled() {
        return pendingMs() >= stallMs;
    }

    /** The duration of the current stall, or else of the slowest recent probe, including a pending one. */
    public synchronized long latencyMs() {
        return isStalled() ? pendingMs() : Arrays.stream(recentMs).reduce(pendingMs(), Math::max);
    }

    private long pendingMs() {
        return pending ? TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startNanos) : 0;
    }
}
