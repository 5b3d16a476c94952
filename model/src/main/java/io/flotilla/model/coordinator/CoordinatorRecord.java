package io.flotilla.model.coordinator;

import org.jspecify.annotations.Nullable;

/**
 * One record of a coordinator's internal topic. The arrays are shared, and must not be modified.
 *
 * @param value null for a tombstone
 */
@SuppressWarnings("ArrayRecordComponent") // records are never compared
public record CoordinatorRecord(byte[] key, byte @Nullable [] value) {}
