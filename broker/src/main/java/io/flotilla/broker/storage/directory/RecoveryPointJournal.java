package io.flotilla.broker.storage.directory;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;

/**
 * An append-only journal of recovery points since the last checkpoint, 40 bytes per flush: CRC32C, checkpoint
 * generation, partition and offset, big endian. An entry with a bad checksum or another generation is skipped without
 * affecting its neighbours. Used until the feature level allows {@link CommitJournal}.
 */
public final class RecoveryPointJournal implements FlushJournal {
    public static final String FILE = "synced";

    private static final int ID_BYTES = 16;
    private static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES + ID_BYTES + Integer.BYTES + Long.BYTES;

    private final JournalFile file;

    private RecoveryPointJournal(Disk disk, DiskFile file) {
        this.file = new JournalFile(disk, file);
    }

    /** Opens the file and applies its entries to the checkpoint, in memory. */
    static RecoveryPointJournal replay(Disk disk, CheckpointContents checkpoint) {
        var journal = open(new DirectoryFile(disk, FILE));
        journal.read((generation, partition, end) -> {
            if (generation == checkpoint.generation()) {
                checkpoint.raise(partition, end);
            }
        });
        journal.dropPartialEntry();
        return journal;
    }

    public static RecoveryPointJournal open(DirectoryFile name) {
        if (!name.disk().exists(name.name())) {
            throw name.missing();
        }
        return new RecoveryPointJournal(name.disk(), name.disk().open(name.name()));
    }

    /** Truncates a torn last entry, so that new entries are aligned. */
    private void dropPartialEntry() {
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
        file.read(bytes);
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

    @Override
    public boolean add(long number, PartitionId partition, long end) {
        var entry = ByteBuffer.allocate(ENTRY_BYTES).position(Integer.BYTES);
        entry.putLong(number).put(partition.topic().bytes()).putInt(partition.partition());
        entry.putLong(end).flip();
        entry.putInt(0, Crc32c.of(entry, Integer.BYTES, ENTRY_BYTES));
        return file.append(entry);
    }

    @Override
    public void sync() {
        file.sync();
    }

    @Override
    public boolean hasNewEntries() {
        return file.size() > 0;
    }

    @Override
    public void onCheckpoint() {
        file.truncate(0);
    }

    @Override
    public void close() {
        file.close();
    }
}
