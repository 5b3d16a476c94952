package io.flotilla.mirror.fetch;

/**
 * Totals over a mirror's partitions that this broker leads. The lags exclude stopped partitions.
 *
 * @param lagMs that of the partition that is furthest behind
 * @param tombstoneRisk compacted partitions that are behind by more than their delete.retention.ms, or whose topic may
 *     have missed tombstones
 */
public record MirrorStats(
        String mirror, long lagOffsets, long lagMs, int stopped, int failing, int tombstoneRisk, long fetchedBytes) {}
