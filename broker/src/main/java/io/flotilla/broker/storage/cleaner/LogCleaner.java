package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.CompactionState;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts logs, dirtiest first. A failure is logged and retried in a later round; corruption is reported to the log.
 * Thread-safe; blocks, so never call it on a partition loop.
 *
 * <p>A pass discards its output after a concurrent truncation or deletion, or if a removed job proves unfinished.
 * Progress is checkpointed last: too low a value repeats work, but too high a value would keep old records for ever.
 */
public final class LogCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);
    private static final double MIB = 1 << 20;

    /** File positions are ints. The margin is for a trailing filler batch. */
    private static final int CLEANED_BYTES_MAX = Integer.MAX_VALUE - (1 << 10);

    private static final long REMOVAL_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A ranking visits every log, so it serves all the cleanings that start within this time. */
    private static final long RANKING_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Busy logs can keep a round from ending, so it looks for overdue active segments again after this time. */
    private static final long LAG_CHECK_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final List<LogDirectory> directories;
    private final CleanerTask.Limits limits;
    private final CleanerThrottler throttler;
    private final Clock clock;

    /** Directories whose lack of space has been logged. */
    private final Set<LogDirectory> waiting = ConcurrentHashMap.newKeySet();

    /** When {@link #removeFinished()} failed, for the partitions that are backing off. */
    private final Map<PartitionId, Long> removalFailedNanos = new ConcurrentHashMap<>();

    /** @param keyBytes offset map memory per cleaner thread */
    public LogCleaner(List<LogDirectory> directories, long keyBytes, CleanerThrottler throttler, Clock clock) {
        this(directories, new CleanerTask.Limits(OffsetMap.keysIn(keyBytes), CLEANED_BYTES_MAX), throttler, clock);
    }

    LogCleaner(List<LogDirectory> directories, CleanerTask.Limits limits, CleanerThrottler throttler, Clock clock) {
        this.directories = List.copyOf(directories);
        this.limits = limits;
        this.throttler = throttler;
        this.clock = clock;
    }

    /** A log as it was when this thread claimed it. */
    private record LogToClean(
            LogDirectory directory,
            PartitionId id,
            PartitionLog log,
            CompactionState.Claim claim,
            CleanableRange part) {}

    /** Cleans until no log is due, and returns the number of cleanings that made progress. */
    public int cleanDirtyLogs() {
        requestLagChecks();
        long checkedNanos = clock.nanos();
        var tried = new HashSet<PartitionId>();
        int done = 0;
        for (var due = rank(tried); !due.isEmpty(); due = rank(tried)) {
            long rankedNanos = clock.nanos();
            if (rankedNanos - checkedNanos >= LAG_CHECK_NANOS) {
                requestLagChecks();
                checkedNanos = rankedNanos;
            }
            for (var each : due) {
                done += cleanIfDue(each, tried) ? 1 : 0;
                if (clock.nanos() - rankedNanos >= RANKING_NANOS || !throttler.acquire(0)) {
                    break;
                }
            }
        }
        return done;
    }

    private void requestLagChecks() {
        for (var directory : directories) {
            directory.openLogs().values().forEach(log -> log.compaction().requestLagCheck());
        }
    }

    private boolean cleanIfDue(LogToClean ranked, Set<PartitionId> tried) {
        if (!claim(ranked.directory(), ranked.log())) {
            return false;
        }
        try {
            var current = due(ranked.directory(), ranked.id(), ranked.log(), tried);
            boolean progress = current != null && clean(current);
            if (!progress && current != null) {
                tried.add(ranked.id());
            }
            return progress;
        } finally {
            ranked.log().compaction().unclaim();
        }
    }

    /**
     * Removes finished records from the logs that an unfinished one keeps too large, and returns the number of
     * cleanings. Cheap if there are none.
     */
    public int removeFinished() {
        removalFailedNanos.values().removeIf(failedNanos -> clock.nanos() - failedNanos >= REMOVAL_BACKOFF_NANOS);
        int done = 0;
        for (var directory : directories) {
            for (var each : directory.logsRetainedByShareGroups().entrySet()) {
                var log = each.getValue();
                boolean may = log.shareRetention().excessBytes() > 0
                        && !removalFailedNanos.containsKey(each.getKey())
                        && log.corruption() == null
                        && !directory.health().isOffline();
                if (may && log.compaction().claim()) {
                    try {
                        done += removeFinished(directory, each.getKey(), log) ? 1 : 0;
                    } catch (DiskException | CorruptLogException e) {
                        removalFailedNanos.put(each.getKey(), clock.nanos());
                        failed(each.getKey(), log, e);
                    } finally {
                        log.compaction().unclaim();
                    }
                }
            }
        }
        return done;
    }

    private boolean removeFinished(LogDirectory directory, PartitionId id, PartitionLog log) {
        var claim = log.compaction().snapshot();
        var segments = new FinishedSegments(log, claim, clock.nanos());
        var range = segments.nextRange();
        if (range.isEmpty()) {
            return false;
        }
        var report = new CleanerTask(log, claim, range, limits, throttler, directory, clock).removeFinished();
        if (report.isProgress()) {
            segments.onCleaned(range);
            waiting.remove(directory);
            LOG.info(
                    "Removed finished records of partition {} from offset {} to {}: {} MiB to {} MiB",
                    directory.describe(id),
                    range.from(),
                    range.end(),
                    mib(report.bytesBefore()),
                    mib(report.bytesAfter()));
        } else if (report.end() == CleanerStats.Outcome.NO_SPACE) {
            warnNoSpace(new LogToClean(directory, id, log, claim, range));
        } else if (report.end() != CleanerStats.Outcome.LOG_CHANGED) {
            removalFailedNanos.put(id, clock.nanos());
            logResult(directory.describe(id), report, 0);
        }
        return report.isProgress();
    }

    /** The logs that are due, most urgent first. None stays claimed, so that other threads can take them. */
    private List<LogToClean> rank(Set<PartitionId> tried) {
        var ranked = new ArrayList<LogToClean>();
        if (!throttler.acquire(0)) {
            return ranked;
        }
        for (var directory : directories) {
            directory.openLogs().forEach((id, log) -> {
                if (!tried.contains(id) && claim(directory, log)) {
                    var found = due(directory, id, log, tried);
                    log.compaction().unclaim();
                    if (found != null) {
                        ranked.add(found);
                    }
                }
            });
        }
        ranked.sort((a, b) ->
                Boolean.compare(b.part().isMoreUrgentThan(a.part()), a.part().isMoreUrgentThan(b.part())));
        return ranked;
    }

    private static boolean claim(LogDirectory directory, PartitionLog log) {
        return log.compaction().isEnabled()
                && log.corruption() == null
                && !directory.health().isOffline()
                && log.compaction().claim();
    }

    /** Null if the log is not due or cannot be read. */
    private @Nullable LogToClean due(LogDirectory directory, PartitionId id, PartitionLog log, Set<PartitionId> tried) {
        try {
            var claim = log.compaction().snapshot();
            var part = CleanerTask.cleanableRange(log, claim, clock);
            return part.isDue(log.compaction().config().compaction())
                    ? new LogToClean(directory, id, log, claim, part)
                    : null;
        } catch (DiskException | CorruptLogException e) {
            failed(id, log, e);
            tried.add(id);
            return null;
        }
    }

    private boolean clean(LogToClean chosen) {
        long begunNanos = clock.nanos();
        CleanerStats report;
        try {
            report = new CleanerTask(
                            chosen.log(), chosen.claim(), chosen.part(), limits, throttler, chosen.directory(), clock)
                    .run();
        } catch (DiskException | CorruptLogException e) {
            if (!(e instanceof DiskException disk && disk.isFull())) {
                failed(chosen.id(), chosen.log(), e);
                return false;
            }
            report = CleanerStats.aborted(CleanerStats.Outcome.NO_SPACE);
        }
        if (report.end() == CleanerStats.Outcome.NO_SPACE) {
            warnNoSpace(chosen);
        } else {
            logResult(
                    chosen.directory().describe(chosen.id()),
                    report,
                    TimeUnit.NANOSECONDS.toMillis(clock.nanos() - begunNanos));
        }
        if (report.isProgress()) {
            waiting.remove(chosen.directory());
        }
        return report.isProgress();
    }

    /** Warns once per directory, not in every round. */
    private void warnNoSpace(LogToClean chosen) {
        if (waiting.add(chosen.directory())) {
            LOG.warn(
                    "Cannot compact partition {} and possibly others: {} No data is lost, and the log"
                            + " cleaner resumes automatically",
                    chosen.directory().describe(chosen.id()),
                    chosen.directory().space().noRoomToCleanMessage());
        }
    }

    private static void failed(PartitionId id, PartitionLog log, RuntimeException cause) {
        if (cause instanceof CorruptLogException found) {
            log.view().reportCorruption(found.corruption());
        }
        LOG.warn(
                "Compaction of partition {} failed and will be retried in the next round; its records"
                        + " are intact, though some superseded values may have been removed: {}",
                id,
                cause.toString());
    }

    private static void logResult(String id, CleanerStats report, long ms) {
        switch (report.end()) {
            case WHOLE, PART ->
                LOG.info(
                        "Compacted partition {} from offset {} to {}{}: {} MiB to {} MiB, {} records to"
                                + " {}, in {} ms; {} keys in a dedupe buffer of {} MiB",
                        id,
                        report.from(),
                        report.upTo(),
                        report.end() == CleanerStats.Outcome.PART ? " (limited by the dedupe buffer)" : "",
                        mib(report.bytesBefore()),
                        mib(report.bytesAfter()),
                        report.recordsBefore(),
                        report.recordsAfter(),
                        ms,
                        report.keys(),
                        mib(report.keyBytes()));
            case KEYS_DO_NOT_FIT ->
                LOG.warn(
                        "Cannot compact partition {}: the keys of a single batch exceed the cleaner"
                                + " thread's share of log.cleaner.dedupe.buffer.size; raise it",
                        id);
            case SEGMENT_TOO_LARGE ->
                LOG.warn(
                        "Cannot compact partition {}: a segment would grow past 2 GiB when its batches are"
                                + " rewritten. No data is lost; lower segment.bytes to avoid this in new segments",
                        id);
            case CORRUPT ->
                LOG.warn(
                        "Compaction of partition {} aborted: the log is corrupt; see the earlier error for details",
                        id);
            case LOG_CHANGED, NO_SPACE, STOPPED ->
                LOG.debug("Compaction of partition {} aborted: {}", id, report.end());
        }
        if (report.isProgress() && report.keyless() + report.unreadable() > 0) {
            LOG.warn(
                    "Compaction of partition {} removed {} records without a key and retained {} batches"
                            + " with unreadable records; both were written before cleanup.policy enabled compaction",
                    id,
                    report.keyless(),
                    report.unreadable());
        }
    }

    private static String mib(long bytes) {
        return String.format(Locale.ROOT, "%.1f", bytes / MIB);
    }
}
