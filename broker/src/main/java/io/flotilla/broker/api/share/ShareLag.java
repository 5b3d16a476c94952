package io.flotilla.broker.api.share;

import io.flotilla.broker.share.SharePartitionSummary;
import java.util.Optional;

/**
 * How far a share group is behind on one partition.
 *
 * @param backlog empty if the partition's leader did not respond
 */
public record ShareLag(
        String group,
        String topic,
        SharePartitionSummary stored,
        Optional<Backlog> backlog,
        boolean deadLettersBlocked) {
    /**
     * The stored state, combined with the log.
     *
     * @param depth unfinished records plus unscanned offsets
     * @param oldestAgeMs since the oldest of them was appended or became due; 0 if none is due
     * @param lost includes deleted records that the leader will count when a consumer returns
     */
    public record Backlog(long depth, long oldestAgeMs, long lost) {}
}
