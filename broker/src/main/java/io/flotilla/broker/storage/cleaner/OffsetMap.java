package io.flotilla.broker.storage.cleaner;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The cleaner's offset map: the latest offset of each key, in a fixed amount of memory. Uses open addressing, with 24
 * bytes per slot and the first half of the key's SHA-256, so that clients cannot cause collisions. A full map rejects
 * new keys. Not thread-safe.
 */
public final class OffsetMap {
    /** The result of {@link #latest} for an unknown key. */
    public static final long NONE = -1;

    private static final int SLOT_LONGS = 3;
    private static final int SLOT_BYTES = SLOT_LONGS * Long.BYTES;
    private static final double LOAD = 0.9;
    private static final int SLOTS_MAX = (Integer.MAX_VALUE - 8) / SLOT_LONGS;

    private final MessageDigest sha256;
    private final byte[] digest;
    /** Three longs per slot: the 128-bit hash, and the offset plus 1, which is 0 in a free slot. */
    private final long[] slots;

    private final int slotCount;
    private final int keysMax;
    private int size;

    /** @param keys the capacity */
    public OffsetMap(int keys) {
        this.keysMax = Math.max(1, keys);
        this.slotCount = (int) Math.min(SLOTS_MAX, (long) (keysMax / LOAD) + 1);
        this.slots = new long[slotCount * SLOT_LONGS];
        this.sha256 = newSha256();
        this.digest = new byte[sha256.getDigestLength()];
    }

    /** The capacity of a map of this size. */
    public static int keysIn(long bytes) {
        return (int) Math.min((long) (SLOTS_MAX * LOAD), (long) (bytes / SLOT_BYTES * LOAD));
    }

    private static MessageDigest newSha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /** Records the key's latest offset. Returns false if the key is new and the map is full. */
    public boolean put(ByteBuffer key, long offset) {
        int slot = slotOf(key);
        if (slots[slot + 2] == 0) {
            if (size == keysMax) {
                return false;
            }
            size++;
        }
        slots[slot] = high();
        slots[slot + 1] = low();
        slots[slot + 2] = offset + 1;
        return true;
    }

    /** The key's latest offset, or {@link #NONE}. */
    public long latest(ByteBuffer key) {
        return slots[slotOf(key) + 2] - 1;
    }

    public int size() {
        return size;
    }

    /** The allocated memory, which does not depend on the number of entries. */
    public long memoryBytes() {
        return (long) slots.length * Long.BYTES;
    }

    /** The index of the key's slot, or of the free slot for it. Leaves the key's hash in {@code digest}. */
    private int slotOf(ByteBuffer key) {
        sha256.update(key.duplicate());
        try {
            sha256.digest(digest, 0, digest.length);
        } catch (DigestException e) {
            throw new IllegalStateException("the digest buffer is too small", e);
        }
        long high = high();
        long low = low();
        int slot = (int) Long.remainderUnsigned(high, slotCount);
        while (slots[slot * SLOT_LONGS + 2] != 0
                && (slots[slot * SLOT_LONGS] != high || slots[slot * SLOT_LONGS + 1] != low)) {
            slot = slot + 1 == slotCount ? 0 : slot + 1;
        }
        return slot * SLOT_LONGS;
    }

    private long high() {
        return ByteBuffer.wrap(digest).getLong(0);
    }

    private long low() {
        return ByteBuffer.wrap(digest).getLong(Long.BYTES);
    }
}
