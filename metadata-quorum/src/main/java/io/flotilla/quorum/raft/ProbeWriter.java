package io.flotilla.quorum.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Writes to a file on the metadata disk and fsyncs it, blocking for as long as the disk does. */
@FunctionalInterface
public interface ProbeWriter {
    /** Overwrites in place, which needs no free space. */
    ProbeWriter FSYNC = file -> {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(1));
            channel.force(false);
        }
    };

    void write(Path file) throws IOException;
}
