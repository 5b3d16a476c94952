package io.flotilla.broker.storage.file;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.bytes.Crc32c;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Small files prefixed with a CRC32C and replaced atomically: write a temporary file, fsync, rename. */
public final class ChecksummedFile {
    public static final int CRC_BYTES = Integer.BYTES;
    private static final int SIZE_MAX = 1 << 30;

    private ChecksummedFile() {}

    /** The content, or null bytes if the file is missing or corrupt. Only a corrupt file has a description. */
    public record Content(
            @Nullable ByteBuffer bytes, @Nullable String corruption) {}

    /**
     * Replaces the file atomically. If the disk is full, throws and leaves the old file unchanged. The caller must call
     * {@link Disk#syncDirectory}.
     */
    public static void replace(Disk disk, String path, ByteBuffer content) {
        String temporary = path + LogFileNames.TEMPORARY;
        if (disk.exists(temporary)) {
            disk.delete(temporary);
        }
        var crc = ByteBuffer.allocate(CRC_BYTES);
        crc.putInt(0, Crc32c.of(content, content.position(), content.limit()));
        try (var file = disk.create(temporary)) {
            file.append(crc, content.duplicate());
            file.sync();
        } catch (DiskException e) {
            if (e.isFull()) {
                disk.deleteIfExists(temporary); // frees its space; without an inode, it was never created
            }
            throw e;
        }
        disk.rename(temporary, path);
    }

    /** The error for a file with a valid checksum but the wrong format. */
    public static String wrongFormatMessage(String path) {
        return path + " matches its checksum but is not a valid file of this type";
    }

    public static Content read(Disk disk, String path) {
        if (!disk.exists(path)) {
            return new Content(null, null);
        }
        try (var file = disk.open(path)) {
            long size = file.size();
            if (size < CRC_BYTES || size > SIZE_MAX) {
                return new Content(null, disk.name() + "/" + path + " has " + size + " bytes");
            }
            var bytes = ByteBuffer.allocate((int) size);
            if (file.read(0, bytes) != size) {
                throw new DiskException(DiskException.Kind.IO, "cannot read " + disk.name() + "/" + path + " in full");
            }
            int crc = bytes.getInt(0);
            if (crc != Crc32c.of(bytes, CRC_BYTES, bytes.capacity())) {
                return new Content(null, disk.name() + "/" + path + " does not match its checksum");
            }
            return new Content(bytes.position(CRC_BYTES).slice(), null);
        }
    }
}
