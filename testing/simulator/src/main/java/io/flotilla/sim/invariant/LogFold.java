package io.flotilla.sim.invariant;

import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;

/**
 * An incremental computation over a log's batches. It resumes where it stopped if the log has only grown.
 *
 * <p>If the last processed batch is unchanged, so are the earlier ones: a batch's hash covers its offset, epoch and
 * append time, and {@code LogMatching} checks that equal batches imply equal prefixes.
 */
abstract class LogFold {
    private int seen;
    private long lastHash;
    private long logStart = -1;

    /** Processes the new batches, or all of them after a truncation. */
    final void follow(StoredLog log) {
        boolean grown = logStart == log.logStart()
                && log.batches().size() >= seen
                && (seen == 0 || log.batches().get(seen - 1).hash() == lastHash);
        if (!grown) {
            seen = 0;
            logStart = log.logStart();
            reset();
        }
        for (; seen < log.batches().size(); seen++) {
            StoredBatch batch = log.batches().get(seen);
            add(batch);
            lastHash = batch.hash();
        }
    }

    /** Whether earlier batches have been deleted. */
    final boolean isTrimmed() {
        return logStart > 0;
    }

    abstract void reset();

    abstract void add(StoredBatch batch);
}
