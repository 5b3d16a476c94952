package io.flotilla.broker.storage.truncation;

import java.util.Optional;

/**
 * A leader's response to a follower, without the batches.
 *
 * @param leaderEpoch the epoch of the responding leader
 * @param session the session of the request
 * @param fetchOffset the follower's log end offset in the request
 * @param maxBatchEpoch the largest epoch among the returned batches, or -1 without batches
 * @param highWatermark the leader's high watermark
 * @param logStart the leader's log start offset
 * @param round a counter that the follower echoes to confirm the leadership (R15)
 * @param diverging where the follower's last epoch ends on the leader, if the logs diverge
 */
public record LeaderResponse(
        int leaderEpoch,
        long session,
        long fetchOffset,
        int maxBatchEpoch,
        long highWatermark,
        long logStart,
        long round,
        Optional<EpochEnd> diverging) {}
