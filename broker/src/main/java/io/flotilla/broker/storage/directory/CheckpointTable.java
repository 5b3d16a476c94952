package io.flotilla.broker.storage.directory;

import static io.flotilla.broker.storage.directory.CheckpointContents.PARTITION_BYTES;
import static io.flotilla.broker.storage.directory.CheckpointContents.ROW_BYTES;

import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.directory.CheckpointContents.JournalState;
import io.flotilla.model.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link CheckpointContents} of a running directory. Its rows stay encoded, because commits wait while the file is
 * written. A log whose offsets are {@link LogOffsets#NONE} has no row. Guarded by its {@link OffsetCheckpoint}.
 */
final class CheckpointTable {
    private final Map<PartitionId, Integer> positions = new HashMap<>();

    /** One row per entry of {@code positions}, in any order and without gaps. */
    private ByteBuffer rows = ByteBuffer.allocate(ROW_BYTES);

    private long generation;

    /** What precedes the rows in the file. Null until this table has written it with a commit journal's state. */
    private @Nullable ByteBuffer writtenHeader;

    CheckpointTable(CheckpointContents recovered) {
        generation = recovered.generation();
        recovered.offsets().forEach(this::set);
    }

    long generation() {
        return generation;
    }

    LogOffsets of(PartitionId partition) {
        Integer position = positions.get(partition);
        return position == null
                ? LogOffsets.NONE
                : CheckpointContents.readOffsets(rows.position(position + PARTITION_BYTES));
    }

    /** Applies a journaled recovery point, in memory. */
    void raise(PartitionId partition, long end) {
        var known = of(partition);
        set(partition, new LogOffsets(known.logStart(), Math.max(end, known.recoveryPoint()), known.highWatermark()));
    }

    /** Writes the next generation. If that throws, this table is unchanged. */
    void write(DirectoryFile file, Map<PartitionId, LogOffsets> updates, @Nullable JournalState state) {
        var header = new CheckpointContents(generation + 1, new TreeMap<>(), state).encode();
        file.replace(encode(header, updates));
        updates.forEach(this::set);
        writtenHeader = state == null ? null : header;
        generation++;
    }

    boolean isAmendable() {
        return writtenHeader != null;
    }

    /** The file's content with these updates, in the current generation. Does not apply them. */
    ByteBuffer amended(Map<PartitionId, LogOffsets> updates) {
        return encode(Objects.requireNonNull(writtenHeader), updates);
    }

    private ByteBuffer encode(ByteBuffer header, Map<PartitionId, LogOffsets> updates) {
        var before = new LinkedHashMap<PartitionId, LogOffsets>();
        updates.keySet().forEach(partition -> before.put(partition, of(partition)));
        updates.forEach(this::set);
        var content = ByteBuffer.allocate(header.remaining() + end())
                .put(header.duplicate())
                .put(rows.slice(0, end()));
        before.forEach(this::set);
        return content.flip();
    }

    void set(PartitionId partition, LogOffsets offsets) {
        if (offsets.equals(LogOffsets.NONE)) {
            remove(partition);
            return;
        }
        int position = positions.computeIfAbsent(partition, added -> end());
        if (position == rows.capacity()) {
            rows = ByteBuffer.allocate(2 * position).put(rows.rewind());
        }
        CheckpointContents.putRow(rows.position(position), partition, offsets);
    }

    /** The last row fills the gap. */
    private void remove(PartitionId partition) {
        Integer gap = positions.remove(partition);
        if (gap != null && gap < end()) {
            rows.put(gap, rows, end(), ROW_BYTES);
            positions.put(CheckpointContents.readPartition(rows.position(gap)), gap);
        }
    }

    private int end() {
        return positions.size() * ROW_BYTES;
    }
}
