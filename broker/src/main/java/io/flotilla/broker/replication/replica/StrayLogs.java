package io.flotilla.broker.replication.replica;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs left by a previous incarnation that are no longer assigned to this broker, grouped by cause. A partition absent
 * from the metadata was deleted, unless the quorum was ever recovered from a lost majority. Then its assignment may
 * have been lost instead, since a log can be older than any recovery.
 *
 * @param reassigned logs of partitions reassigned to other brokers
 * @param deleted logs of deleted topics
 * @param unexplained all others, which only an operator may delete
 */
record StrayLogs(List<PartitionId> reassigned, List<PartitionId> deleted, List<PartitionId> unexplained) {
    private static final Logger LOG = LoggerFactory.getLogger(StrayLogs.class);

    /**
     * @param image contains this incarnation's registration, and thus all metadata that the previous one saw
     * @param previousBrokerEpoch of the incarnation that left the logs, or -1 if no directory stores one
     */
    static StrayLogs of(List<PartitionId> logs, MetadataImage image, long previousBrokerEpoch) {
        boolean historyComplete = previousBrokerEpoch >= 0 && MetadataImage.recoveriesBefore(image.revision()) == 0;
        List<PartitionId> moved = new ArrayList<>();
        List<PartitionId> deleted = new ArrayList<>();
        for (PartitionId log : logs) {
            (image.topics().partition(log).isPresent() ? moved : deleted).add(log);
        }
        return historyComplete ? new StrayLogs(moved, deleted, List.of()) : new StrayLogs(List.of(), List.of(), logs);
    }

    /** Logs which of the logs will be deleted and which kept. */
    void logSummary(Duration deletedTopicRetention) {
        for (PartitionId id : reassigned) {
            LOG.info(
                    "Partition {} was reassigned to other brokers while this broker was offline: deleting its log", id);
        }
        if (!deleted.isEmpty()) {
            LOG.warn(
                    "{} logs belong to topics that were deleted while this broker was offline; they will"
                            + " be deleted in {} hours, so stop the broker before then if you need their files: {}",
                    deleted.size(),
                    deletedTopicRetention.toHours(),
                    deleted);
        }
        if (!unexplained.isEmpty()) {
            LOG.warn(
                    "Keeping {} stray logs of partitions that are not assigned to this broker, because"
                            + " their metadata may have been lost: {}",
                    unexplained.size(),
                    unexplained);
        }
    }
}
