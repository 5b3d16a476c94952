package io.flotilla.broker.storage.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one-byte file that a {@link DiskProbe} overwrites. On Unix it is unlinked as soon as it is open, so a crash
 * leaves nothing behind. Used by one thread at a time; closed by its creator.
 */
public final class ProbeFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProbeFile.class);

    private final Path path;
    private @Nullable FileChannel channel;

    public ProbeFile(Path directory) {
        this.path = directory.resolve(".probe");
    }

    /** Ignores errors such as a full disk. They are not stalls, and only the logs' own I/O fails a directory. */
    public void writeAndSync() {
        try {
            if (channel == null) {
                channel = FileChannel.open(
                        path, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
            }
            channel.write(ByteBuffer.allocate(1), 0);
            channel.force(false);
        } catch (IOException e) {
            LOG.debug("Failed to write {}", path, e);
        }
    }

    @Override
    public void close() {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            LOG.debug("Failed to close {}", path, e);
        }
    }
}
