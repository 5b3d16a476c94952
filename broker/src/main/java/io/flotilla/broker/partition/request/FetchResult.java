package io.flotilla.broker.partition.request;

import io.flotilla.broker.log.segment.LogSlice;

/**
 * The result of a consumer fetch.
 *
 * @param records whole batches that the isolation level allows, the first containing the fetch offset; empty if none
 *     arrived in time. The receiver reads the slice off the loop and closes it.
 * @param leaderEpoch the responding leader's epoch
 */
public record FetchResult(
        LogSlice records, long highWatermark, long lastStableOffset, long logStart, int leaderEpoch) {}
