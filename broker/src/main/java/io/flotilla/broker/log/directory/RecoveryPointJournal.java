package io.flotilla.broker.log.directory;

import io.flotilla.broker.log.file.DirectoryHealth;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.Crc32c;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append-only journal of recovery points since the last checkpoint, 40 bytes per flush: CRC32C, checkpoint
 * generation, partition and offset, big endian. An entry with a bad checksum or another generation is skipped without
 * affecting its neighbours. Guarded by its {@link OffsetCheckpoint}, except for {@link #sync}.
 */
public final class RecoveryPointJournal {
    public static final String FILE = "synced";

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryPointJournal.class);

    private static final int ID_BYTES = 16;
    private static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES + ID_BYTES + Integer.BYTES + Long.BYTES;

    private final Disk disk;
    private final DiskFile file;

    /** Entries were written that no sync covers yet. */
    private volatile boolean unsynced;

    /** Guarded by {@code syncing}: why a sync failed; none is tried after that. */
    private @Nullable DiskException failure;

    private final Object syncing = new Object();

    /** The last entry did not fit. */
    private boolean full;

    private RecoveryPointJournal(Disk disk, DiskFile file) {
        this.disk = disk;
        this.file = file;
        this.unsynced = file.size() > 0; // after a crash, entries may be only in the page cache
    }

    public static RecoveryPointJournal open(DirectoryFile name) {
        if (!name.disk().exists(name.name())) {
            throw name.missing();
        }
        return new RecoveryPointJournal(name.disk(), name.disk().open(name.name()));
    }

    /** Truncates a torn last entry, so that new entries are aligned. */
    void dropPartialEntry() {
        long size = file.size();
        if (size % ENTRY_BYTES != 0) {
            file.truncate(size - size % ENTRY_BYTES);
        }
    }

    public interface Visitor {
        /** {@code number} is the checkpoint generation and {@code end} the recovery point. */
        void entry(long number, PartitionId partition, long end);
    }

    /** Visits all valid entries, oldest first. */
    public void read(Visitor visitor) {
        var bytes = ByteBuffer.allocate((int) Math.min(file.size(), Integer.MAX_VALUE - ENTRY_BYTES));
        file.read(0, bytes);
        for (int at = 0; at + ENTRY_BYTES <= bytes.position(); at += ENTRY_BYTES) {
            if (bytes.getInt(at) == Crc32c.of(bytes, at + Integer.BYTES, at + ENTRY_BYTES)) {
                readEntry(bytes.duplicate().position(at + Integer.BYTES), visitor);
            }
        }
    }

    private static void readEntry(ByteBuffer entry, Visitor visitor) {
        long number = entry.getLong();
        var id = new byte[ID_BYTES];
        entry.get(id);
        visitor.entry(number, new PartitionId(TopicId.of(id), entry.getInt()), entry.getLong());
    }

    /**
     * Appends an entry, durable after {@link #sync}. Returns false on a full disk: the flush must not count then,
     * because corruption of its data would look like a torn write.
     */
    boolean add(long number, PartitionId partition, long end) {
        var entry = ByteBuffer.allocate(ENTRY_BYTES).position(Integer.BYTES);
        entry.putLong(number).put(partition.topic().bytes()).putInt(partition.partition());
        entry.putLong(end).flip();
        entry.putInt(0, Crc32c.of(entry, Integer.BYTES, ENTRY_BYTES));
        long size = file.size();
        boolean added = DirectoryHealth.runIfSpace(() -> file.append(entry));
        if (added) {
            unsynced = true;
        } else {
            file.truncate(size);
        }
        logSpaceChange(added);
        return added;
    }

    private void logSpaceChange(boolean found) {
        if (!found && !full) {
            LOG.warn(
                    "{} has no space for a 40-byte recovery point entry; writes to its topics that"
                            + " require fsync are not acknowledged until it does. Free disk space",
                    disk.name());
        } else if (found && full) {
            LOG.info("{} has space for recovery point entries again", disk.name());
        }
        full = !found;
    }

    /** Makes all entries added so far survive a power loss. Any thread. */
    void sync() {
        synchronized (syncing) {
            if (failure != null) {
                throw failure;
            }
            if (unsynced) {
                unsynced = false; // before the sync: what is added from here on, it need not cover
                syncFile();
            }
        }
    }

    private void syncFile() {
        try {
            file.sync();
        } catch (DiskException e) {
            failure = e;
            throw e;
        }
    }

    boolean isEmpty() {
        return file.size() == 0;
    }

    /** Drops all entries once a newer checkpoint is durable. */
    void clear() {
        file.truncate(0);
    }

    public void close() {
        file.close();
    }
}
