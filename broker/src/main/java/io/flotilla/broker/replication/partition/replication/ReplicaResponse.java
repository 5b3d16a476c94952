package io.flotilla.broker.replication.partition.replication;

import io.flotilla.broker.storage.segment.LogSlice;
import org.jspecify.annotations.Nullable;

/**
 * A leader's response to a follower.
 *
 * @param records whole batches from the header's fetch offset, or null. The receiver reads the slice off the loop and
 *     closes it.
 * @param onSent renews the fetch. The receiver runs it, on any thread, once the transport has read the records.
 */
public record ReplicaResponse(
        ReplicaResponseHeader header,
        @Nullable LogSlice records,
        @Nullable Runnable onSent) {
    public ReplicaResponse(ReplicaResponseHeader header, @Nullable LogSlice records) {
        this(header, records, null);
    }
}
