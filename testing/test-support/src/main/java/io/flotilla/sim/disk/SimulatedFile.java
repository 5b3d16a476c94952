package io.flotilla.sim.disk;

import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/**
 * A file's bytes, both as the process sees them and as they would survive a power loss. The two share a prefix; durable
 * bytes that an unsynced truncation removed are kept separately.
 */
final class SimulatedFile implements SimulatedNode {
    private static final int SECTOR_BYTES = 512;

    /** For each sector overwritten since the last fsync, by position: its earlier contents, oldest first. */
    private final TreeMap<Integer, List<byte[]>> overwritten = new TreeMap<>();

    private byte[] bytes = new byte[256];
    private int size;

    /** The length of the prefix that is both visible and durable, except overwritten sectors. At most {@code size}. */
    private int common;

    /** The durable bytes from {@code common} on, which an unsynced truncation has hidden. */
    private byte[] truncatedTail = {};

    /** An fsync failed: the unsynced bytes are still visible, but no later fsync persists them. */
    private boolean dropped;

    /** Changes whenever existing bytes are modified or removed; while it is constant, the file has only grown. */
    private long rewrites;

    private final SimulatedDirectory parent;

    /**
     * Creates an empty file.
     *
     * @param parent its directory, which is notified of every change
     * @param number unique on this disk, to distinguish the file from a later one with the same name
     */
    SimulatedFile(SimulatedDirectory parent, long number) {
        this.parent = parent;
        this.rewrites = number << 32;
    }

    int size() {
        return size;
    }

    /** The length of the prefix that is certain to survive a power loss. */
    int storedSize() {
        return common;
    }

    /** Whether a power loss may restore truncated bytes. */
    boolean mayGrowBack() {
        return truncatedTail.length > 0;
    }

    long rewrites() {
        return rewrites;
    }

    byte[] content(int from, int to) {
        return Arrays.copyOfRange(bytes, from, to);
    }

    /** Like {@link #content(int, int)}, but without the overwrites since the last fsync. */
    byte[] storedContent(int from, int to) {
        byte[] content = content(from, to);
        overwritten.subMap(from - SECTOR_BYTES, to).forEach((sector, versions) -> {
            int start = Math.max(from, sector);
            int end = Math.min(to, sector + versions.get(0).length);
            if (start < end) {
                System.arraycopy(versions.get(0), start - sector, content, start - from, end - start);
            }
        });
        return content;
    }

    byte[] content() {
        return Arrays.copyOf(bytes, size);
    }

    int read(long position, ByteBuffer target) {
        if (position >= size) {
            return 0;
        }
        int count = (int) Math.min(target.remaining(), size - position);
        target.put(bytes, (int) position, count);
        return count;
    }

    void append(ByteBuffer source, int count) {
        if (bytes.length - size < count) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + count));
        }
        source.get(bytes, size, count);
        size += count;
        parent.changed();
    }

    /** Overwrites bytes, but never extends the file. Rewritten pages are dirty again, even after a failed fsync. */
    void overwrite(int position, ByteBuffer source) {
        int end = position + Math.min(source.remaining(), size - position);
        for (int sector = position - position % SECTOR_BYTES; sector < end; sector += SECTOR_BYTES) {
            byte[] before = content(sector, Math.min(size, sector + SECTOR_BYTES));
            int from = Math.max(position, sector);
            source.get(bytes, from, Math.min(end, sector + SECTOR_BYTES) - from);
            if (!Arrays.equals(before, 0, before.length, bytes, sector, sector + before.length)) {
                overwritten.computeIfAbsent(sector, unused -> new ArrayList<>()).add(before);
            }
        }
        dropped &= position > common;
        rewrites++;
        parent.changed();
    }

    void truncate(long newSize) {
        if (newSize < 0 || newSize > size) {
            throw new DiskException(
                    DiskException.Kind.IO, "cannot truncate a file of " + size + " bytes to " + newSize);
        }
        rewrites++;
        parent.changed();
        if (newSize < common) {
            var rest = Arrays.copyOfRange(bytes, (int) newSize, common + truncatedTail.length);
            System.arraycopy(truncatedTail, 0, rest, common - (int) newSize, truncatedTail.length);
            truncatedTail = rest;
            common = (int) newSize;
        }
        size = (int) newSize;
        dropped &= size > common || !overwritten.isEmpty();
    }

    /** Persists everything. After a failed fsync it persists nothing, because the kernel considers the pages clean. */
    void sync() {
        if (dropped) {
            return;
        }
        common = size;
        truncatedTail = new byte[0];
        rewrites += overwritten.isEmpty() ? 0 : 1;
        overwritten.clear();
        parent.changed();
    }

    /** Marks the dirty pages clean without persisting them, as a failed fsync does. */
    void dropUnsynced() {
        dropped = size > common || !overwritten.isEmpty();
    }

    void flipBit(long position, int bit) {
        bytes[(int) position] ^= (byte) (1 << bit);
        rewrites++;
        parent.changed();
    }

    @Override
    public void crash(Random random) {
        rewrites++;
        if (truncatedTail.length > 0 && random.nextBoolean()) {
            truncate(common);
            append(ByteBuffer.wrap(truncatedTail), truncatedTail.length);
        } else {
            truncate(common + random.nextInt(size - common + 1));
            tear(random);
        }
        overwritten.forEach((sector, versions) -> revert(sector, versions, random));
        dropped = false;
        sync();
    }

    /** Randomly restores all or part of an earlier version of the sector, as a lost or torn overwrite does. */
    private void revert(int sector, List<byte[]> versions, Random random) {
        if (random.nextBoolean()) {
            byte[] old = versions.get(random.nextInt(versions.size()));
            int from = random.nextInt(4) == 0 ? random.nextInt(old.length) : 0;
            int to = Math.min(old.length, size - sector);
            if (from < to) {
                System.arraycopy(old, from, bytes, sector + from, to - from);
            }
        }
    }

    /** Simulates a torn write: some devices leave garbage or zeros at the end of the last write. */
    private void tear(Random random) {
        if (size > common && random.nextInt(4) == 0) {
            int torn = 1 + random.nextInt(Math.min(size - common, 512));
            if (random.nextBoolean()) {
                Arrays.fill(bytes, size - torn, size, (byte) 0);
            } else {
                bytes[size - torn] ^= (byte) (1 << random.nextInt(8));
            }
        }
    }
}
