package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.segment.LogSlice;

/**
 * The result of a consumer fetch.
 *
 * @param records whole batches that the isolation level allows, the first containing the fetch offset; empty if none
 *     arrived in time. The receiver reads the slice off the loop and closes it.
 * @param leaderEpoch the responding replica's leader epoch
 * @param preferredReadReplica the follower to fetch from instead, in which case there are no records; otherwise -1
 */
public record FetchResult(
        LogSlice records,
        long highWatermark,
        long lastStableOffset,
        long logStart,
        int leaderEpoch,
        int preferredReadReplica) {
    public boolean isRedirect() {
        return preferredReadReplica >= 0;
    }
}
