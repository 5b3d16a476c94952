package io.flotilla.broker.storage.file;

import io.flotilla.model.disk.Disk;

/** Tracks new log folders, so that one fsync of the log directory makes them all durable. Thread-safe. */
public final class UnsyncedFolders {
    private final Disk disk;

    /** Guarded by this. */
    private long created;

    /** Folders up to this sequence number are durable. Written under this. */
    private volatile long durable;

    public UnsyncedFolders(Disk disk) {
        this.disk = disk;
    }

    /** Creates a folder if needed and returns its sequence number. */
    synchronized long create(String name) {
        disk.createDirectory(name);
        return ++created;
    }

    /** Fsyncs the directory unless the folder with this sequence number is already durable. */
    void sync(long number) {
        if (number <= durable) {
            return;
        }
        long covered = createdCount();
        disk.syncDirectory("");
        markDurable(covered);
    }

    private synchronized long createdCount() {
        return created;
    }

    private synchronized void markDurable(long number) {
        durable = Math.max(durable, number);
    }
}
