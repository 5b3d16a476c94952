package io.flotilla.server.storage;

import io.flotilla.broker.storage.cleaner.LogCleaner;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.time.Clock;
import io.flotilla.server.config.CleanerConfig;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs the log cleaners. As in Kafka, new settings abort the cleanings in progress. Thread-safe; never blocks. */
final class CleanerThreads {
    private static final long QUEUE_INTERVAL_MS = 1_000;

    private final Executor pool;
    private final Clock clock;
    private @Nullable CleanerConfig current;
    private @Nullable SharedCleanerThrottle throttle;
    private boolean stopped;

    /** @param pool has a thread for each task */
    CleanerThreads(Executor pool, Clock clock) {
        this.pool = pool;
        this.clock = clock;
    }

    /** The first call starts the cleaners. */
    synchronized void configure(CleanerConfig config, List<LogDirectory> directories) {
        if (stopped || config.equals(current)) {
            return;
        }
        abort();
        current = config;
        var shared = new SharedCleanerThrottle(config.bytesPerSecond(), clock);
        throttle = shared;
        var cleaner = new LogCleaner(directories, config.keyBytes() / Math.max(1, config.threads()), shared, clock);
        for (int i = 0; i < config.threads(); i++) {
            repeat(cleaner::cleanDirtyLogs, config.backoffMs(), shared);
        }
        // On its own thread, or a long compaction of another topic would let queues fill up.
        repeat(cleaner::removeFinished, QUEUE_INTERVAL_MS, shared);
    }

    private void repeat(Runnable task, long intervalMs, SharedCleanerThrottle shared) {
        pool.execute(() -> {
            while (shared.pause(TimeUnit.MILLISECONDS.toNanos(intervalMs))) {
                task.run();
            }
        });
    }

    synchronized void stop() {
        stopped = true;
        abort();
    }

    private void abort() {
        if (throttle != null) {
            throttle.stop();
        }
    }
}
