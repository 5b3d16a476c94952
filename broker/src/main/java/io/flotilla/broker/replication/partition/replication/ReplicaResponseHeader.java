package io.flotilla.broker.replication.partition.replication;

import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.FlotillaError;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The header of a leader's response to a follower for one partition.
 *
 * @param leaderEpoch the leader's epoch; the request's when an error is set
 * @param session echoed from the request
 * @param fetchOffset the log end offset in the request, or where the fetch's previous response ended
 * @param round the leader's confirmation round when it built the response
 * @param diverging where the follower's last epoch ends in the leader's log, if the logs diverge
 * @param epochEnd the result of an epoch end request
 * @param producerSnapshot producer state below the log start, for a follower that may have to restart there
 * @param fetchContinues the fetch stays pending, and its next response starts where this one ends
 * @param markerCleanupOffset no replica needs the transaction markers below this offset
 */
public record ReplicaResponseHeader(
        int leaderEpoch,
        long session,
        long fetchOffset,
        long highWatermark,
        long logStart,
        long round,
        @Nullable EpochEnd diverging,
        @Nullable EpochEnd epochEnd,
        @Nullable FlotillaError error,
        @Nullable ByteBuffer producerSnapshot,
        boolean fetchContinues,
        long markerCleanupOffset,
        TrashMark trashMark) {
    public ReplicaResponseHeader(
            int leaderEpoch,
            long session,
            long fetchOffset,
            long highWatermark,
            long logStart,
            long round,
            @Nullable EpochEnd diverging,
            @Nullable EpochEnd epochEnd,
            @Nullable FlotillaError error) {
        this(
                leaderEpoch,
                session,
                fetchOffset,
                highWatermark,
                logStart,
                round,
                diverging,
                epochEnd,
                error,
                null,
                false,
                0,
                TrashMark.NONE);
    }
}
