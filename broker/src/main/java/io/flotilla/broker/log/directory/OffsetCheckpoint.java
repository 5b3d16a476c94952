package io.flotilla.broker.log.directory;

import io.flotilla.broker.log.LogOffsets;
import io.flotilla.broker.log.LogStorage;
import io.flotilla.broker.log.PartitionLog;
import io.flotilla.broker.log.file.DirectoryHealth;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The durable offsets of a directory's logs: a periodic checkpoint file, plus {@link RecoveryPointJournal} for flushes
 * since. Recovery thus knows every acknowledged flush and can tell corruption from a torn write. Shared by the loops,
 * the flusher and the checkpoint thread. The lock is held from reading offsets until they are written, so an older
 * value never overwrites a newer one.
 */
public final class OffsetCheckpoint {
    public static final String FILE = "offsets";

    private static final int ID_BYTES = 16;
    private static final int ENTRY_BYTES = ID_BYTES + Integer.BYTES + 3 * Long.BYTES;

    private final DirectoryFile file;
    private final RecoveryPointJournal synced;

    /** Guarded by this: as on disk, both files taken together. */
    private TreeMap<PartitionId, LogOffsets> offsets;

    /** Guarded by this: the handles of open logs. Handles of removed logs are fenced. */
    private final TreeMap<PartitionId, LogCheckpoint> openCheckpoints = new TreeMap<>();

    /** Guarded by this: the checkpoint generation. Journal entries of other generations are ignored. */
    private long number;

    private OffsetCheckpoint(
            DirectoryFile file, RecoveryPointJournal synced, TreeMap<PartitionId, LogOffsets> offsets, long number) {
        this.file = file;
        this.synced = synced;
        this.offsets = offsets;
        this.number = number;
    }

    /** Writes the first generation and an empty journal; durable on return. The journal is missing until the end. */
    static void create(DirectoryFile file, Map<PartitionId, LogOffsets> offsets) {
        var disk = file.disk();
        if (disk.deleteIfExists(RecoveryPointJournal.FILE)) {
            disk.syncDirectory(""); // its entries could match a new generation
        }
        file.replace(encode(1, offsets));
        disk.create(RecoveryPointJournal.FILE).close();
        disk.syncDirectory("");
    }

    /** Reads both files and, if space allows, folds the journal into the checkpoint. */
    static OffsetCheckpoint read(DirectoryFile file) {
        var checkpointed = decode(file);
        var synced = RecoveryPointJournal.open(new DirectoryFile(file.disk(), RecoveryPointJournal.FILE));
        var checkpoint = new OffsetCheckpoint(file, synced, checkpointed.offsets(), checkpointed.number());
        synced.read((number, partition, end) -> {
            if (number == checkpointed.number()) {
                checkpoint.raise(partition, end);
            }
        });
        if (!synced.isEmpty()) {
            synced.dropPartialEntry();
            DirectoryHealth.runIfSpace(() -> checkpoint.write(Map.of()));
        }
        return checkpoint;
    }

    /** The generation and offsets in the checkpoint file. */
    public record Contents(long number, TreeMap<PartitionId, LogOffsets> offsets) {}

    public static Contents decode(DirectoryFile file) {
        var bytes = file.read();
        var offsets = new TreeMap<PartitionId, LogOffsets>();
        try {
            long number = bytes.getLong();
            while (bytes.hasRemaining()) {
                var id = new byte[ID_BYTES];
                bytes.get(id);
                var partition = new PartitionId(TopicId.of(id), bytes.getInt());
                offsets.put(partition, new LogOffsets(bytes.getLong(), bytes.getLong(), bytes.getLong()));
            }
            return new Contents(number, offsets);
        } catch (BufferUnderflowException e) {
            throw file.unreadable();
        }
    }

    private boolean advances(PartitionId partition, long end) {
        return end > of(partition).recoveryPoint();
    }

    private void raise(PartitionId partition, long end) {
        if (advances(partition, end)) {
            var checkpointed = of(partition);
            offsets.put(partition, new LogOffsets(checkpointed.logStart(), end, checkpointed.highWatermark()));
        }
    }

    synchronized LogOffsets of(PartitionId partition) {
        return offsets.getOrDefault(partition, LogOffsets.NONE);
    }

    /** Creates a log's handle, valid until the log is removed or reopened. */
    synchronized LogCheckpoint checkpointOf(PartitionId partition) {
        var ledger = new LogCheckpoint(partition);
        openCheckpoints.put(partition, ledger);
        return ledger;
    }

    /** Makes the recorded recovery points durable. Any thread. */
    void syncJournal() {
        synced.sync();
    }

    final class LogCheckpoint implements LogStorage.Checkpoint {
        private final PartitionId partition;

        private LogCheckpoint(PartitionId partition) {
            this.partition = partition;
        }

        @Override
        public boolean recordSync(LongSupplier end) {
            synchronized (OffsetCheckpoint.this) {
                long now = end.getAsLong();
                if (isCurrent() && advances(partition, now) && synced.add(number, partition, now)) {
                    raise(partition, now);
                }
                return isCurrent() && !advances(partition, now);
            }
        }

        @Override
        public void lower(LogOffsets limit) {
            synchronized (OffsetCheckpoint.this) {
                var checkpointed = of(partition);
                long recoveryPoint = Math.min(checkpointed.recoveryPoint(), limit.recoveryPoint());
                long highWatermark = Math.min(checkpointed.highWatermark(), limit.highWatermark());
                var next = new LogOffsets(checkpointed.logStart(), recoveryPoint, highWatermark);
                if (isCurrent() && !next.equals(checkpointed)) {
                    write(Map.of(partition, next));
                }
            }
        }

        @Override
        public void replace(Supplier<LogOffsets> now) {
            synchronized (OffsetCheckpoint.this) {
                if (isCurrent()) {
                    var next = merged(partition, now.get());
                    if (!next.equals(of(partition))) {
                        write(Map.of(partition, next));
                    }
                }
            }
        }

        private boolean isCurrent() {
            return openCheckpoints.get(partition) == this;
        }
    }

    /** Writes the logs' current offsets if any changed. */
    synchronized void update(Map<PartitionId, PartitionLog> logs) {
        var updates = new TreeMap<PartitionId, LogOffsets>();
        logs.forEach((partition, log) -> {
            if (openCheckpoints.containsKey(partition) && log.corruption() == null) { // skip removed and lost logs
                var next = merged(partition, log.offsets());
                if (!next.equals(of(partition))) {
                    updates.put(partition, next);
                }
            }
        });
        if (!updates.isEmpty() || !synced.isEmpty()) {
            write(updates);
        }
    }

    /** A log sees a flush complete after its checkpoint does, so only {@code lower} reduces the recovery point. */
    private LogOffsets merged(PartitionId partition, LogOffsets now) {
        return new LogOffsets(
                now.logStart(), Math.max(of(partition).recoveryPoint(), now.recoveryPoint()), now.highWatermark());
    }

    synchronized void forget(Collection<PartitionId> partitions) {
        openCheckpoints.keySet().removeAll(partitions);
        if (partitions.stream().anyMatch(offsets::containsKey)) {
            var next = new TreeMap<>(offsets);
            next.keySet().removeAll(partitions);
            replaceAll(next);
        }
    }

    private void write(Map<PartitionId, LogOffsets> updates) {
        var next = new TreeMap<>(offsets);
        next.putAll(updates);
        replaceAll(next);
    }

    /** Replaces the file. A full disk leaves both disk and memory unchanged. */
    private void replaceAll(TreeMap<PartitionId, LogOffsets> next) {
        file.replace(encode(number + 1, next));
        number++;
        offsets = next;
        synced.clear();
    }

    private static ByteBuffer encode(long number, Map<PartitionId, LogOffsets> offsets) {
        var bytes =
                ByteBuffer.allocate(Long.BYTES + offsets.size() * ENTRY_BYTES).putLong(number);
        offsets.forEach((partition, checkpointed) -> {
            partition.topic().writeTo(bytes);
            bytes.putInt(partition.partition())
                    .putLong(checkpointed.logStart())
                    .putLong(checkpointed.recoveryPoint())
                    .putLong(checkpointed.highWatermark());
        });
        return bytes.flip();
    }

    void close() {
        synced.close();
    }
}
