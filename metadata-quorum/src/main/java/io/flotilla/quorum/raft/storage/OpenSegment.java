package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a torn write after a power loss: a partial last record in the open, preallocated segment, followed only by
 * zeros. That record was never fsynced, so it was never acknowledged.
 *
 * <p>Any other corruption prevents startup, as it does in Ratis, but with a clearer message. The format is Ratis's
 * {@code SegmentedRaftLogFormat}: a header, then records of a varint length, that many bytes, and the CRC32C of both;
 * zeros end the log.
 */
final class OpenSegment {

    private static final Logger LOG = LoggerFactory.getLogger(OpenSegment.class);
    private static final int HEADER_BYTES = 8;
    private static final int CRC_BYTES = 4;
    private static final int SECTOR_BYTES = 512;
    private static final int VARINT_BYTES_MAX = 5;

    private final Path file;
    private final byte[] bytes;

    private OpenSegment(Path file, byte[] bytes) {
        this.file = file;
        this.bytes = bytes;
    }

    /**
     * Truncates a torn last record of the open segment in {@code directory}, and returns the number of records left.
     *
     * @throws StorageRefusedException if the segment is corrupt in any other way
     */
    static int repairTail(Path directory) throws IOException {
        int records = 0;
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(directory, "log_inprogress_*")) {
            for (Path segment : segments) { // there is at most one
                records += new OpenSegment(segment, Files.readAllBytes(segment)).repair();
            }
        }
        return records;
    }

    private int repair() throws IOException {
        int end = lastNonZero() + 1; // Ratis deletes a segment with a partial header or no records
        int position = HEADER_BYTES;
        int records = 0;
        while (position < end) {
            int length = recordLength(position);
            if (!isWhole(position, length)) {
                truncateAt(position, length, end);
                return records;
            }
            position += length;
            records++;
        }
        return records;
    }

    private void truncateAt(int position, int length, int end) throws IOException {
        boolean isLast = length > 0 && end <= (long) position + length;
        if (!isLast || !looksUnwritten(position, position + length)) {
            throw new StorageRefusedException("Raft log segment " + file + " is corrupt at byte " + position
                    + ": this is not a torn write from a power loss, so committed metadata may be affected."
                    + " Keep the file for analysis. " + SnapshotFiles.REBUILD_ADVICE);
        }
        LOG.warn(
                "Truncated a torn record of {} bytes from {} at byte {}; it was never acknowledged",
                length,
                file,
                position);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(position);
            channel.force(true);
        }
    }

    /** The size of the record at {@code position}, including varint and checksum; 0 if its length is invalid. */
    private int recordLength(int position) {
        int body = 0;
        for (int i = 0; i < VARINT_BYTES_MAX && position + i < bytes.length; i++) {
            byte b = bytes[position + i];
            body |= (b & 0x7f) << (7 * i);
            if (b >= 0) {
                boolean sane = body > 0 && body <= RaftConfig.APPENDER_BYTES_MAX;
                return sane ? i + 1 + body + CRC_BYTES : 0;
            }
        }
        return 0;
    }

    private boolean isWhole(int position, int length) {
        if (length == 0 || position + length > bytes.length) {
            return false;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes, position, length - CRC_BYTES);
        return (int) crc.getValue() == ByteBuffer.wrap(bytes).getInt(position + length - CRC_BYTES);
    }

    /**
     * A torn write leaves zeros in the trailing checksum or in a whole sector. A record with neither was fully written
     * and corrupted later, so it may have been acknowledged.
     */
    private boolean looksUnwritten(int from, int to) {
        if (to > bytes.length || isZero(to - CRC_BYTES, to)) {
            return true;
        }
        int firstSector = (from + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES;
        for (int sector = firstSector; sector + SECTOR_BYTES <= to; sector += SECTOR_BYTES) {
            if (isZero(sector, sector + SECTOR_BYTES)) {
                return true;
            }
        }
        return false;
    }

    private boolean isZero(int from, int to) {
        for (int i = from; i < to; i++) {
            if (bytes[i] != 0) {
                return false;
            }
        }
        return true;
    }

    private int lastNonZero() {
        int last = bytes.length - 1;
        while (last >= 0 && bytes[last] == 0) {
            last--;
        }
        return last;
    }
}
