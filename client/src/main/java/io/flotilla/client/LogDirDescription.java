package io.flotilla.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of a broker's log directory.
 *
 * @param failure why it is offline until the broker restarts; empty if it is online
 * @param logBytes the total size of its logs, including those filtered out by the request
 * @param freeBytes the usable space on its file system; -1 if unknown
 * @param replicas the requested logs in this directory
 * @param scrub the scrub results
 */
public record LogDirDescription(
        String path, String failure, long logBytes, long freeBytes, List<ReplicaDescription> replicas, Scrub scrub) {
    public LogDirDescription {
        replicas = List.copyOf(replicas);
    }

    /** Returns true unless the directory has failed. */
    public boolean online() {
        return failure.isEmpty();
    }

    /**
     * The log of one replica.
     *
     * @param topic empty if the topic is not in the metadata
     * @param durableEnd records below this offset survive a power loss on this broker
     * @param damage describes a corrupt or missing log; empty if the log is healthy
     * @param future whether it is a future replica, which will replace the current log in another directory
     * @param offsetLag how many offsets a future replica lags behind the current log
     * @param remoteBytes the partition's size in remote storage; 0 except on the leader of a tiered partition
     */
    public record ReplicaDescription(
            String topic,
            int partition,
            long sizeBytes,
            long logStart,
            long logEnd,
            long durableEnd,
            String damage,
            boolean future,
            long offsetLag,
            long remoteBytes) {}

    /**
     * Results of scrubbing (periodically rereading) a directory's logs since the broker started.
     *
     * @param lastEnd when the last complete pass ended, if any
     * @param last the results of that pass
     * @param present the pass in progress; empty between passes
     * @param damagedLogs logs found corrupt while online, by the scrubber or any other reader
     * @param differentLogs how often a readable log differed from another replica; each log counts once per pass
     */
    public record Scrub(
            Optional<Instant> lastEnd,
            ScrubPass last,
            Optional<ScrubPass> present,
            long damagedLogs,
            long differentLogs) {}

    /**
     * A complete or partial scrub pass over a directory.
     *
     * @param logs the number of logs fully scanned
     * @param comparedBytes scanned bytes compared with other replicas; each broker compares the partitions that it
     *     leads
     */
    public record ScrubPass(long logs, long bytes, long comparedBytes, long damagedLogs, long differentLogs) {}
}
