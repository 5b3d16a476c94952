package io.flotilla.broker.log.directory;

import io.flotilla.broker.log.file.DirectoryHealth;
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

    /** Excludes a partly written entry. */
    private volatile long size;

    private volatile long syncedSize;
    private volatile boolean dirty;

    /** Guarded by this. A failed fsync is never retried. */
    private @Nullable DiskException failure;

    private boolean full;

    JournalFile(Disk disk, DiskFile file) {
        this.directory = disk.name();
        this.file = file;
        this.size = file.size();
        this.dirty = size > 0; // after a crash, entries may be only in the page cache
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
        long end = size + entry.remaining();
        boolean added = DirectoryHealth.runIfSpace(() -> file.append(entry));
        if (added) {
            size = end;
        } else {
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

    void truncate(long newSize) {
        file.truncate(newSize);
        size = newSize;
    }

    synchronized void sync() {
        if (failure != null) {
            throw failure;
        }
        if (dirty) {
            dirty = false; // first, since the fsync need not cover later appends
            long covered = size;
            try {
                file.sync();
            } catch (DiskException e) {
                failure = e;
                throw e;
            }
            syncedSize = covered;
        }
    }

    void close() {
        file.close();
    }
}
