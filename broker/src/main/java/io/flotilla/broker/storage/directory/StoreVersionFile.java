package io.flotilla.broker.storage.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.model.disk.Disk;
import java.nio.ByteBuffer;

/**
 * The last version that this broker has published in the object store. A missing or corrupt file counts as version 0,
 * which every store has. Thread-safe, with one caller of {@link #advance}.
 */
public final class StoreVersionFile {
    static final String FILE = "remote-store-version";

    private final DirectoryFile file;
    private volatile Version current = new Version("", 0);
    private Version stored;

    private record Version(String generation, long number) {}

    StoreVersionFile(Disk disk) {
        this.file = new DirectoryFile(disk, FILE);
        ByteBuffer bytes = ChecksummedFile.read(disk, FILE).bytes();
        if (bytes != null && bytes.remaining() > Long.BYTES) {
            long number = bytes.getLong();
            current = new Version(UTF_8.decode(bytes).toString(), number);
        }
        this.stored = current;
    }

    /** The generation to which the directory's broker has last uploaded; empty if there is none. Reads the disk. */
    public static String generationOn(Disk disk) {
        return new StoreVersionFile(disk).current.generation;
    }

    public long versionIn(String generation) {
        Version version = current;
        return version.generation.equals(generation) ? version.number : 0;
    }

    /** No I/O; {@link LogDirectory#flushMetadataPosition} writes it. */
    public void advance(String generation, long number) {
        if (number > versionIn(generation)) {
            current = new Version(generation, number);
        }
    }

    /** If the disk is full, throws and keeps the old file. */
    synchronized void flush() {
        Version version = current;
        if (!version.equals(stored)) {
            byte[] generation = version.generation.getBytes(UTF_8);
            file.replace(ByteBuffer.allocate(Long.BYTES + generation.length)
                    .putLong(version.number)
                    .put(generation)
                    .flip());
            stored = version;
        }
    }
}
