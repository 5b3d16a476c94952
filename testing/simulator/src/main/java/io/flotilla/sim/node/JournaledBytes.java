package io.flotilla.sim.node;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The segment bytes and recovery points that a disk's commit journal and checkpoint hold durably, parsed independently
 * of the broker's code.
 */
final class JournaledBytes {
    private static final String CHECKPOINT = "offsets";
    private static final int CRC_BYTES = 4;
    private static final int HEADER_BYTES = 84;
    private static final int GENERATION_INDEX = 28;
    private static final long PREALLOCATED = -3;

    /** Consecutive bytes of the segment with this base offset. */
    record Patch(long segment, int position, ByteBuffer bytes) {
        int end() {
            return position + bytes.limit();
        }

        /** Returns the segment's content from {@code from} on as a replay would leave it. */
        byte[] applyTo(byte[] content, int from) {
            byte[] patched = Arrays.copyOf(content, Math.max(content.length, end() - from));
            int start = Math.max(from, position);
            if (start < end()) {
                bytes.get(start - position, patched, start - from, end() - start);
            }
            return patched;
        }
    }

    private final SimulatedDisk disk;
    private final Map<PartitionId, Patch> patches = new TreeMap<>();
    private final Map<PartitionId, Long> replayFrom = new TreeMap<>();
    private final Map<PartitionId, Long> recoveryPoints = new TreeMap<>();

    /** For each journal file that the checkpoint lists, how far it has been read. */
    private final Map<Long, Integer> positions = new TreeMap<>();

    private byte[] checkpoint = {};
    private long format;
    private long generation;
    private long changeCount = -1;

    JournaledBytes(SimulatedDisk disk) {
        this.disk = disk;
    }

    @Nullable
    Patch of(PartitionId partition) {
        refresh();
        return patches.get(partition);
    }

    /** Empty until the directory has a commit journal. */
    OptionalLong recoveryPoint(PartitionId partition) {
        refresh();
        return positions.isEmpty() ? OptionalLong.empty() : OptionalLong.of(recoveryPoints.getOrDefault(partition, 0L));
    }

    /** The feature level that the journal's format needs; 0 without a journal. */
    int featureLevel() {
        refresh();
        return format == PREALLOCATED ? 9 : format < 0 ? 5 : 0;
    }

    private void refresh() {
        if (changeCount != disk.changeCount("")) {
            changeCount = disk.changeCount("");
            readCheckpoint();
            positions.replaceAll(this::readEntries);
        }
    }

    private void readCheckpoint() {
        byte[] current = disk.seen().content(CHECKPOINT, CRC_BYTES);
        if (Arrays.equals(current, checkpoint)) {
            return;
        }
        checkpoint = current;
        patches.clear();
        replayFrom.clear();
        recoveryPoints.clear();
        positions.clear();
        ByteBuffer bytes = ByteBuffer.wrap(current);
        format = bytes.hasRemaining() ? bytes.getLong() : 0;
        if (format == PREALLOCATED) {
            bytes.get(); // padding
        }
        if (format < 0) {
            LongStream.rangeClosed(bytes.getLong(), bytes.getLong()).forEach(file -> positions.put(file, 0));
            if (format == PREALLOCATED) {
                bytes.position(bytes.position() + positions.size() * Long.BYTES); // the fsynced size of each file
            }
            for (int left = bytes.getInt(); left > 0; left--) {
                replayFrom.put(partition(bytes), bytes.getLong());
            }
            generation = bytes.getLong();
            while (bytes.hasRemaining()) {
                PartitionId partition = partition(bytes);
                bytes.getLong(); // log start offset
                recoveryPoints.put(partition, bytes.getLong());
                bytes.getLong(); // high watermark
            }
        }
    }

    /** Returns the position after the last valid entry. */
    private int readEntries(long file, int from) {
        ByteBuffer bytes = ByteBuffer.wrap(disk.stored().content(LogFileNames.name(file, ".journal"), from));
        int at = 0;
        while (at + HEADER_BYTES <= bytes.limit()
                && bytes.getLong(at + CRC_BYTES) == file
                && bytes.getInt(at) == Crc32c.of(bytes, at + CRC_BYTES, at + HEADER_BYTES)) {
            long written = bytes.position(at + GENERATION_INDEX).getLong();
            PartitionId partition = partition(bytes);
            long endOffset = bytes.getLong();
            long segment = bytes.getLong();
            int position = bytes.getInt();
            int length = bytes.getInt();
            int end = at + HEADER_BYTES + length;
            if (end > bytes.limit() || bytes.getInt() != Crc32c.of(bytes, end - length, end)) {
                break;
            }
            if (written == generation) {
                recoveryPoints.merge(partition, endOffset, Math::max);
            }
            if (length == 0) {
                patches.remove(partition);
            } else if (written >= replayFrom.getOrDefault(partition, generation)) {
                patches.merge(
                        partition,
                        new Patch(segment, position, bytes.slice(end - length, length)),
                        JournaledBytes::join);
            }
            at = end;
        }
        return from + at;
    }

    /** Applies the second patch on top of the first, unless it is for another segment or would leave a gap. */
    private static Patch join(Patch first, Patch second) {
        if (first.segment() != second.segment() || second.position() > first.end()) {
            return first;
        }
        int from = first.position();
        return new Patch(
                first.segment(), from, ByteBuffer.wrap(second.applyTo(first.applyTo(new byte[0], from), from)));
    }

    private static PartitionId partition(ByteBuffer bytes) {
        return new PartitionId(new TopicId(new UUID(bytes.getLong(), bytes.getLong())), bytes.getInt());
    }
}
