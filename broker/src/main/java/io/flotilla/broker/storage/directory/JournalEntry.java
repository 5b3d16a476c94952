package io.flotilla.broker.storage.directory;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The header of a {@link CommitJournal} entry: a CRC32C, then these fields in order, big endian. The data follows.
 *
 * @param file the number of the journal file; with {@code filePosition}, this rules out stale or embedded headers
 * @param syncedBytes how much of the file had been fsynced; an invalid entry below this is corrupt, not torn
 * @param generation the generation of the last checkpoint before the entry
 * @param end the log's new recovery point
 * @param segment the base offset of the segment that the data belongs to
 * @param position where the data starts in that segment
 * @param length bytes of data; 0 if the segment was fsynced instead, which supersedes the log's earlier entries
 */
public record JournalEntry(
        long file,
        long filePosition,
        long syncedBytes,
        long generation,
        PartitionId partition,
        long end,
        long segment,
        int position,
        int length,
        int dataCrc) {
    static final int HEADER_BYTES = 84;

    /** The format's limit for the data of one entry. */
    static final int DATA_BYTES_MAX = 1 << 20;

    public long nextFilePosition() {
        return filePosition + HEADER_BYTES + length;
    }

    /** Writes the header at index 0, without moving the buffer's position. */
    void writeTo(ByteBuffer buffer) {
        var header = buffer.slice(0, HEADER_BYTES).position(Integer.BYTES);
        header.putLong(file).putLong(filePosition).putLong(syncedBytes).putLong(generation);
        CheckpointContents.putPartition(header, partition).putLong(end).putLong(segment);
        header.putInt(position).putInt(length).putInt(dataCrc);
        header.putInt(0, Crc32c.of(header, Integer.BYTES, HEADER_BYTES));
    }

    /** Decodes the header at {@code index}; null unless it is valid and was written at this place. */
    static @Nullable JournalEntry read(ByteBuffer buffer, int index, long file, long filePosition) {
        if (buffer.limit() - index < HEADER_BYTES || buffer.getLong(index + Integer.BYTES) != file) {
            return null;
        }
        var header = buffer.slice(index, HEADER_BYTES);
        if (header.position(Integer.BYTES + Long.BYTES).getLong() != filePosition
                || header.getInt(0) != Crc32c.of(header, Integer.BYTES, HEADER_BYTES)) {
            return null;
        }
        var entry = new JournalEntry(
                file,
                filePosition,
                header.getLong(),
                header.getLong(),
                CheckpointContents.readPartition(header),
                header.getLong(),
                header.getLong(),
                header.getInt(),
                header.getInt(),
                header.getInt());
        return entry.position >= 0 && entry.length >= 0 && entry.length <= DATA_BYTES_MAX ? entry : null;
    }
}
