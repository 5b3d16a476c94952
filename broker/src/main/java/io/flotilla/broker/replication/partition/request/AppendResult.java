package io.flotilla.broker.replication.partition.request;

import io.flotilla.model.image.Durability;

/**
 * The result of an acknowledged append.
 *
 * @param baseOffset offset of the first record; the original's for a duplicate
 * @param lastOffset offset of the last record of the last batch
 * @param leaderEpoch the acknowledging leader's epoch
 * @param appendTimeMs wall-clock time of the append; -1 for a duplicate
 * @param durability which failures the acknowledged records survive
 * @param duplicate whether an earlier attempt had appended the batches
 */
public record AppendResult(
        long baseOffset,
        long lastOffset,
        int leaderEpoch,
        long appendTimeMs,
        long logStartOffset,
        Durability durability,
        boolean duplicate) {}
