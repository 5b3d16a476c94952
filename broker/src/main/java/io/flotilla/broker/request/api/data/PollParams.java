package io.flotilla.broker.request.api.data;

import io.flotilla.broker.request.api.TopicReference;

/**
 * The parameters of a fetch of one partition that does not wait for records.
 *
 * @param leaderEpoch the leader epoch known to the client; -1 skips the check
 * @param offset the fetch offset, at least 0
 * @param lastFetchedEpoch the leader epoch of the record before the offset; -1 skips the check for divergence
 * @param maxBytes size limit of the result; the first batch is returned even if it is larger
 * @param onLoop whether to run the fetch on the partition's loop, which alone detects an isolated leader (R13)
 * @param readFailed whether the caller's own read has failed, so that the partition must read and handle the failure
 * @param readCommitted see {@link io.flotilla.broker.replication.partition.request.FetchParams}
 * @param rack the consumer's client.rack; empty if it has none
 */
public record PollParams(
        TopicReference topic,
        int partition,
        int leaderEpoch,
        long offset,
        int lastFetchedEpoch,
        int maxBytes,
        boolean onLoop,
        boolean readFailed,
        boolean readCommitted,
        String rack) {}
