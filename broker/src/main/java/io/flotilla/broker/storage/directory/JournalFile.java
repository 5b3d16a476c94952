package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An append-only file of whole entries. Appends need an external lock; any thread may fsync. Closed by its journal. */
final class JournalFile {
    private static final Logger LOG = LoggerFactory.getLogger(JournalFile.class);

    private final String directory;
    private final DiskFile file;

    /** Null unless the file is preallocated. */
    private final @Nullable BlockWriter blocks;

    /** Excludes a partly written entry. */
    private volatile long size;

    private volatile long syncedSize;
    private volatile boolean dirty;

    /** Guarded by this. A failed fsync is never retried. */
    private @Nullable DiskException failure;

    private boolean full;

    JournalFile(Disk disk, DiskFile file) {
        this(disk, file, file.size(), null);
    }

    private JournalFile(Disk disk, DiskFile file, long size, @Nullable BlockWriter blocks) {
        this.directory = disk.name();
        this.file = file;
        this.blocks = blocks;
        this.size = size;
        this.dirty = size > 0; // after a crash, entries may be only in the page cache
    }

    /** Opens a file whose entries end at {@code size}. New entries overwrite the rest. */
    static JournalFile preallocated(Disk disk, String name, long size) {
        var tail = ByteBuffer.allocate((int) (size % Disk.BLOCK_BYTES));
        if (tail.hasRemaining()) {
            try (var file = disk.open(name)) {
                file.read(size - tail.remaining(), tail);
            }
        }
        var file = disk.openDirect(name);
        return new JournalFile(disk, file, size, new BlockWriter(file, size, tail.rewind()));
    }

    /** Opens the file that replaces this one, which must have been fsynced and takes no more entries. */
    JournalFile next(Disk disk, String name) {
        if (blocks == null) {
            return new JournalFile(disk, disk.open(name));
        }
        var next = disk.openDirect(name);
        return new JournalFile(disk, next, 0, blocks.continueIn(next));
    }

    /** The disk space that the file takes. */
    long allocatedBytes() {
        return blocks == null ? size : Math.max(size, blocks.allocatedBytes());
    }

    long size() {
        return size;
    }

    /** The bytes covered by the last completed fsync. */
    long syncedSize() {
        return syncedSize;
    }

    void read(ByteBuffer target) {
        file.read(0, target);
    }

    /** Appends an entry, durable after {@link #sync}. Returns false, with no effect, on a full disk. */
    boolean append(ByteBuffer entry) {
        return append(entry, false);
    }

    /** @param large see {@link BlockWriter#append} */
    boolean append(ByteBuffer entry, boolean large) {
        long end = size + entry.remaining();
        boolean added = DirectoryHealth.runIfSpace(() -> write(entry, large));
        if (added) {
            size = end;
        } else if (blocks == null) {
            file.truncate(size);
        }
        dirty = true;
        if (!added && !full) {
            LOG.warn(
                    "{} has no space for a journal entry; writes to its topics that require fsync are not"
                            + " acknowledged until it does. Free disk space",
                    directory);
        } else if (added && full) {
            LOG.info("{} has space for journal entries again", directory);
        }
        full = !added;
        return added;
    }

    private void write(ByteBuffer entry, boolean large) {
        if (blocks == null) {
            file.append(entry);
        } else {
            blocks.append(entry, large);
        }
    }

    void truncate(long newSize) {
        file.truncate(newSize);
        size = newSize;
    }

    /** Writes and fsyncs the entries. If the disk is full, throws FULL and keeps them buffered for a retry. */
    synchronized void sync() {
        if (failure != null) {
            throw failure;
        }
        if (dirty) {
            dirty = false; // first, since the fsync need not cover later appends
            long covered = size;
            try {
                if (blocks != null) {
                    blocks.flush();
                }
                file.sync();
            } catch (DiskException e) {
                dirty = true;
                failure = e.isFull() ? null : e; // a failed fsync is never FULL
                throw e;
            }
            syncedSize = covered;
        }
    }

    void close() {
        file.close();
    }
}
