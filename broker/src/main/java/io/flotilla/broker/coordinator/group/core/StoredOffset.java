package io.flotilla.broker.coordinator.group.core;

import java.util.OptionalInt;

/**
 * The persistent state of a committed offset.
 *
 * @param commitTimeMs milliseconds since the Unix epoch
 * @param retentionMs the least time to keep it after its commit; 0 if only offsets.retention.minutes applies
 * @param copied a mirror wrote it, and its source still has it
 */
record StoredOffset(
        long offset, OptionalInt leaderEpoch, String metadata, long commitTimeMs, long retentionMs, boolean copied) {
    StoredOffset(long offset, OptionalInt leaderEpoch, String metadata, long commitTimeMs, long retentionMs) {
        this(offset, leaderEpoch, metadata, commitTimeMs, retentionMs, false);
    }
}
