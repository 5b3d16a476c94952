package io.flotilla.broker.coordinator.share.core;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What a share partition needs to know of a record in the log. Times are milliseconds since the Unix epoch.
 *
 * @param batchOffset the base offset of its batch
 * @param dueMs it must not be delivered before this time
 * @param keyHash from {@link #hash}, or {@link #UNORDERED}
 * @param sizeBytes the average of its batch, uncompressed
 * @param problem why the group's filter cannot read it; null for a record to deliver
 */
public record ScannedRecord(
        long offset,
        long batchOffset,
        long appendMs,
        long dueMs,
        long keyHash,
        int sizeBytes,
        @Nullable String problem) {

    public static final long UNORDERED = 0;

    private static final long FNV_OFFSET_BASIS = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    public ScannedRecord(long offset, long batchOffset, long appendMs, long dueMs, long keyHash, int sizeBytes) {
        this(offset, batchOffset, appendMs, dueMs, keyHash, sizeBytes, null);
    }

    /** FNV-1a. Hashes are stored, so the function must not change. Keys that collide are ordered as one key. */
    public static long hash(ByteBuffer key) {
        long hash = FNV_OFFSET_BASIS;
        for (int i = key.position(); i < key.limit(); i++) {
            hash = (hash ^ Byte.toUnsignedLong(key.get(i))) * FNV_PRIME;
        }
        return hash == UNORDERED ? 1 : hash;
    }
}
