package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.model.disk.Disk;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The newest metadata that the logs of a directory may depend on. Thread-safe, with one caller of {@link #advance}. */
final class MetadataPositionFile {
    static final String FILE = "metadata-position";

    private static final Logger LOG = LoggerFactory.getLogger(MetadataPositionFile.class);
    private static final int BYTES = 2 * Long.BYTES;

    private final DirectoryFile file;
    private volatile MetadataPosition current = MetadataPosition.NONE;
    private MetadataPosition stored;

    /** Reads the file, if any. */
    MetadataPositionFile(Disk disk) {
        this.file = new DirectoryFile(disk, FILE);
        var content = ChecksummedFile.read(disk, FILE);
        var bytes = content.bytes();
        if (bytes != null && bytes.remaining() == BYTES) {
            current = new MetadataPosition(bytes.getLong(), bytes.getLong());
        } else if (bytes != null || content.corruption() != null) {
            LOG.warn("{}/{} is corrupt and will be rewritten. Check the disk", disk.name(), FILE);
        }
        this.stored = current;
    }

    MetadataPosition current() {
        return current;
    }

    /** No I/O. */
    void advance(MetadataPosition position) {
        current = current.max(position);
    }

    /** Durably writes the position if it has advanced. If the disk is full, throws and keeps the old file. */
    synchronized void flush() {
        var position = current;
        if (!position.equals(stored)) {
            file.replace(ByteBuffer.allocate(BYTES)
                    .putLong(position.revision())
                    .putLong(position.nextProducerId())
                    .flip());
            stored = position;
        }
    }
}
