package io.flotilla.broker.storage.directory;

import io.flotilla.model.id.PartitionId;

/** Records the flushes since the last checkpoint. Guarded by its {@link OffsetCheckpoint}, except for {@link #sync}. */
sealed interface FlushJournal permits RecoveryPointJournal, CommitJournal {
    /**
     * Records that a log's segments were fsynced up to {@code end}. Returns false on a full disk: the durable end must
     * not advance then, because corruption of the data would look like a torn write.
     */
    boolean add(long generation, PartitionId partition, long end);

    /** Makes all entries added so far durable. If the disk is full, throws FULL and may be retried. Any thread. */
    void sync();

    /** Whether there are entries that the last checkpoint does not reflect. */
    boolean hasNewEntries();

    /** Called once a new checkpoint is durable. */
    void onCheckpoint();

    void close();
}
