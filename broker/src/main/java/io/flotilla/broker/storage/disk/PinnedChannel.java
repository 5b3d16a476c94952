package io.flotilla.broker.storage.disk;

import io.flotilla.model.disk.DiskFile;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;

/**
 * The descriptor of an open file, exempt from eviction so that the kernel can send from it. The caller closes it
 * exactly once, on any thread, and before the file.
 */
public final class PinnedChannel implements AutoCloseable {
    private final ChannelFile file;
    private final FileChannel channel;

    PinnedChannel(ChannelFile file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /**
     * Null if the file is not on a real disk, or if {@link OpenFileCache#pinnedFilesMax} other files are pinned. May
     * reopen an evicted file.
     */
    public static @Nullable PinnedChannel tryPin(DiskFile file) {
        return file instanceof ChannelFile real ? real.tryPinChannel() : null;
    }

    /** For positional reads only. Never close it. */
    public FileChannel channel() {
        return channel;
    }

    @Override
    public void close() {
        file.unpinChannel();
    }
}
