package io.flotilla.broker.replication.partition.replication;

import io.flotilla.broker.storage.segment.LogSlice;
import org.jspecify.annotations.Nullable;

/**
 * A leader's response to a follower.
 *
 * @param records whole batches from the header's fetch offset, or null. The receiver reads the slice off the loop and
 *     closes it.
 */
public record ReplicaResponse(
        ReplicaResponseHeader header, @Nullable LogSlice records) {}
