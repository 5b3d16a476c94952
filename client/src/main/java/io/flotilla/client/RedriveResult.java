package io.flotilla.client;

import java.util.List;

/**
 * The outcome of one {@link ShareGroupAdmin#redrive} call. Offsets are those of the dead-letter partition.
 *
 * @param nextOffset the call covered the offsets from {@code firstOffset} up to, but not including, this one
 * @param endOffset the end of the partition
 * @param reopened the records that will be delivered again
 * @param skipped dead letters of other groups, duplicates, and those whose source is unfinished, or was delivered again
 *     after a reset
 * @param goneOffsets the dead letters whose source record was deleted or replaced, or cannot be reopened
 */
public record RedriveResult(
        long firstOffset, long nextOffset, long endOffset, int reopened, int skipped, List<Long> goneOffsets) {}
