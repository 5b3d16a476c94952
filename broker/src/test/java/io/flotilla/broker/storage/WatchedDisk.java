package io.flotilla.broker.storage;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** A disk that reports the size of each write, on the writing thread. */
public final class WatchedDisk extends ForwardingDisk {
    private final LongConsumer written;

    public WatchedDisk(Disk disk, LongConsumer written) {
        super(disk);
        this.written = written;
    }

    @Override
    public DiskFile open(String path) {
        return watched(super.open(path));
    }

    @Override
    public DiskFile create(String path) {
        return watched(super.create(path));
    }

    private DiskFile watched(DiskFile file) {
        return new ForwardingFile(file) {
            @Override
            public void append(ByteBuffer... buffers) {
                long bytes = 0;
                for (ByteBuffer buffer : buffers) {
                    bytes += buffer.remaining();
                }
                super.append(buffers);
                written.accept(bytes);
            }
        };
    }
}
