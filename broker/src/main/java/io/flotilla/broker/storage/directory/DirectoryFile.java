package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A required file of a log directory, replaced atomically and durably. Reads fail if it is missing or corrupt. */
public record DirectoryFile(Disk disk, String name, Ballast ballast) {
    /** Without ballast, so writes fail on a full disk. */
    public DirectoryFile(Disk disk, String name) {
        this(disk, name, new Ballast(disk, 0));
    }

    void replace(ByteBuffer content) {
        ballast.cover(content.remaining());
        ballast.runWithReserve(() -> ChecksummedFile.replace(disk, name, content));
        try {
            disk.syncDirectory("");
        } catch (DiskException e) { // never FULL, which tells callers that nothing changed
            throw new DiskException(DiskException.Kind.SYNC_FAILED, "failed to fsync the new " + name + ": " + e, e);
        }
    }

    ByteBuffer read() {
        var content = ChecksummedFile.read(disk, name);
        if (content.bytes() != null) {
            return content.bytes();
        }
        throw content.corruption() == null ? missing() : refused(content.corruption());
    }

    /** Describes a missing or corrupt file; null if it matches its checksum. */
    @Nullable
    String defect() {
        return disk.exists(name)
                ? ChecksummedFile.read(disk, name).corruption()
                : disk.name() + "/" + name + " is missing";
    }

    InvalidLogDirectoryException missing() {
        return refused(disk.name() + "/" + name + " is missing");
    }

    InvalidLogDirectoryException unreadable() {
        return new InvalidLogDirectoryException(disk.name() + "/" + name
                + " matches its checksum but cannot be read by this version. Run the version that wrote it, or delete"
                + " only this file, which the broker then rebuilds");
    }

    private static InvalidLogDirectoryException refused(String what) {
        return new InvalidLogDirectoryException(what + "; the broker rebuilds it when it starts");
    }
}
