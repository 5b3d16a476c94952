package io.flotilla.broker.storage.file;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Tracks new log folders, so that one fsync of the log directory makes them all durable. Thread-safe. */
public final class UnsyncedFolders {
    private final Disk disk;

    private final AtomicLong created = new AtomicLong();

    /** Folders up to this sequence number are durable. Written under {@code syncLock}. */
    private volatile long durable;

    /** The kernel reports a writeback error once, so a concurrent or later fsync would wrongly succeed. */
    private final Object syncLock = new Object();

    /** Guarded by {@code syncLock}. */
    private @Nullable DiskException failure;

    public UnsyncedFolders(Disk disk) {
        this.disk = disk;
    }

    /** Creates a folder if needed and returns its sequence number. */
    long create(String name) {
        disk.createDirectory(name);
        return created.incrementAndGet();
    }

    /** Fsyncs the directory unless the folder with this sequence number is already durable. */
    void sync(long number) {
        if (number <= durable) {
            return;
        }
        synchronized (syncLock) {
            if (failure != null) {
                throw failure;
            }
            if (number > durable) {
                long covered = created.get();
                try {
                    disk.syncDirectory("");
                } catch (DiskException e) {
                    failure = e;
                    throw e;
                }
                durable = covered;
            }
        }
    }
}
