package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the {@code offsets} file. Without a commit journal, it starts with the generation, which is positive.
 * With one, the generation is preceded by a marker (-2, or -3 if preallocated) and the journal's state. A zero byte
 * follows -3, so that the odd length keeps older versions from parsing the file as a generation and a list of logs.
 *
 * @param journal null while the directory uses {@link RecoveryPointJournal}
 */
public record CheckpointContents(
        long generation,
        NavigableMap<PartitionId, LogOffsets> offsets,
        @Nullable JournalState journal) {
    private static final long WITH_JOURNAL = -2;
    private static final long WITH_PREALLOCATED_JOURNAL = -3;
    private static final int ID_BYTES = 16;
    static final int PARTITION_BYTES = ID_BYTES + Integer.BYTES;
    static final int ROW_BYTES = PARTITION_BYTES + 3 * Long.BYTES;

    /**
     * The journal files that must exist: {@code firstFile} to {@code lastFile}, inclusive.
     *
     * @param replayFrom for each log whose segment may lack journaled data, the oldest generation to replay
     * @param syncedBytes for each preallocated file, the position at which its fsynced entries end
     */
    public record JournalState(
            long firstFile, long lastFile, Map<PartitionId, Long> replayFrom, List<Long> syncedBytes) {
        static JournalState empty(long file) {
            return new JournalState(file, file, Map.of(), CommitJournal.isPreallocated(file) ? List.of(0L) : List.of());
        }

        /** How much of a file is known to have been fsynced. */
        long syncedBytesOf(long file) {
            if (CommitJournal.isPreallocated(file)) {
                return syncedBytes.get((int) (file - firstFile));
            }
            return file < lastFile ? Long.MAX_VALUE : 0;
        }
    }

    public static CheckpointContents read(DirectoryFile file) {
        var bytes = file.read();
        try {
            long first = bytes.getLong();
            if (first == WITH_PREALLOCATED_JOURNAL) {
                bytes.get();
            }
            var journal = first == WITH_JOURNAL || first == WITH_PREALLOCATED_JOURNAL ? readJournalState(bytes) : null;
            long generation = journal == null ? first : bytes.getLong();
            var offsets = new TreeMap<PartitionId, LogOffsets>();
            while (bytes.hasRemaining()) {
                offsets.put(readPartition(bytes), readOffsets(bytes));
            }
            return new CheckpointContents(generation, offsets, journal);
        } catch (BufferUnderflowException e) {
            throw file.unreadable();
        }
    }

    private static JournalState readJournalState(ByteBuffer bytes) {
        var state = new JournalState(bytes.getLong(), bytes.getLong(), new TreeMap<>(), new ArrayList<>());
        for (long file = state.firstFile(); file <= state.lastFile() && CommitJournal.isPreallocated(file); file++) {
            state.syncedBytes().add(bytes.getLong());
        }
        for (int left = bytes.getInt(); left > 0; left--) {
            state.replayFrom().put(readPartition(bytes), bytes.getLong());
        }
        return state;
    }

    static PartitionId readPartition(ByteBuffer bytes) {
        var id = new byte[ID_BYTES];
        bytes.get(id);
        return new PartitionId(TopicId.of(id), bytes.getInt());
    }

    static LogOffsets readOffsets(ByteBuffer bytes) {
        return new LogOffsets(bytes.getLong(), bytes.getLong(), bytes.getLong());
    }

    LogOffsets of(PartitionId partition) {
        return offsets.getOrDefault(partition, LogOffsets.NONE);
    }

    /** Applies a journaled recovery point, in memory. */
    void raise(PartitionId partition, long end) {
        var known = of(partition);
        if (end > known.recoveryPoint()) {
            offsets.put(partition, new LogOffsets(known.logStart(), end, known.highWatermark()));
        }
    }

    ByteBuffer encode() {
        int journalBytes = journal == null
                ? 0
                : (3 + journal.syncedBytes().size()) * Long.BYTES
                        + Byte.BYTES
                        + Integer.BYTES
                        + journal.replayFrom().size() * (PARTITION_BYTES + Long.BYTES);
        var bytes = ByteBuffer.allocate(journalBytes + Long.BYTES + offsets.size() * ROW_BYTES);
        if (journal != null) {
            if (CommitJournal.isPreallocated(journal.firstFile())) {
                bytes.putLong(WITH_PREALLOCATED_JOURNAL).put((byte) 0);
            } else {
                bytes.putLong(WITH_JOURNAL);
            }
            bytes.putLong(journal.firstFile()).putLong(journal.lastFile());
            journal.syncedBytes().forEach(bytes::putLong);
            bytes.putInt(journal.replayFrom().size());
            journal.replayFrom()
                    .forEach((partition, from) -> putPartition(bytes, partition).putLong(from));
        }
        bytes.putLong(generation);
        offsets.forEach((partition, log) -> putRow(bytes, partition, log));
        return bytes.flip();
    }

    static void putRow(ByteBuffer bytes, PartitionId partition, LogOffsets log) {
        putPartition(bytes, partition)
                .putLong(log.logStart())
                .putLong(log.recoveryPoint())
                .putLong(log.highWatermark());
    }

    static ByteBuffer putPartition(ByteBuffer bytes, PartitionId partition) {
        partition.topic().writeTo(bytes);
        return bytes.putInt(partition.partition());
    }
}
