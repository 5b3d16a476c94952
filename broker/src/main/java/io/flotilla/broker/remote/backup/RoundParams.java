package io.flotilla.broker.remote.backup;

import io.flotilla.proto.internal.v1.Checkpoint;

/**
 * What a broker's uploads in one round depend on.
 *
 * @param previous the default instance if there is no checkpoint yet
 * @param incremental whether the feature level permits the second format of indexes
 * @param retentionMs of checkpoints
 */
public record RoundParams(
        long number, long nowMs, Checkpoint previous, boolean incremental, long intervalMs, long retentionMs) {}
