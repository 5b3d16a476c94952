package io.flotilla.broker.group;

import org.jspecify.annotations.Nullable;

/**
 * One record of {@code __consumer_offsets}. The arrays must not be modified.
 *
 * @param key a serialized GroupRecordKey
 * @param value a serialized GroupRecordValue, or null for a tombstone
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record GroupRecord(byte[] key, byte @Nullable [] value) {}
