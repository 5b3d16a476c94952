package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A log's corruption state, and the marker file that preserves corruption found at run time. Recovery treats a marked
 * log as corrupt even if all its batches are valid. Set on the loop, written off the loop, read by any thread.
 */
final class CorruptionMarker {
    static final String FILE = "damage";

    private final LogStorage storage;
    private volatile @Nullable LogCorruption found;

    /** Readers stop at this offset. Only run-time corruption sets it: recovery already ends a log at a defect. */
    private volatile long readableEnd = Long.MAX_VALUE;

    /** The next start will see the corruption, provided the marker could be written. */
    private volatile boolean persisted;

    /** @param found corruption found by recovery, which the next recovery would find again */
    CorruptionMarker(LogStorage storage, @Nullable LogCorruption found) {
        this.storage = storage;
        this.found = found;
        this.persisted = found != null;
    }

    @Nullable
    LogCorruption found() {
        return found;
    }

    boolean isPersisted() {
        return persisted;
    }

    /** Records the first corruption; false for later ones. */
    boolean mark(LogCorruption now) {
        if (found != null) {
            return false;
        }
        readableEnd = now.offset();
        found = now;
        storage.health().recordCorruptLog();
        return true;
    }

    /** Limits a view to the readable prefix. */
    LogView bound(LogView view) {
        return view.below(readableEnd);
    }

    /**
     * Checkpoints the offsets, so the committed prefix stays readable, and writes the marker. Durable on return, unless
     * the disk is full or fails; neither throws.
     */
    void write(Supplier<LogOffsets> offsets) {
        var corruption = found;
        if (corruption != null && !persisted) {
            storage.health().tryRun(() -> storage.checkpoint().replace(offsets));
            storage.health().tryRun(() -> write(corruption));
            persisted = true;
        }
    }

    private void write(LogCorruption corruption) {
        byte[] text = corruption.description().getBytes(StandardCharsets.UTF_8);
        var content = ByteBuffer.allocate(Long.BYTES + text.length);
        content.putLong(corruption.offset()).put(text).flip();
        storage.logFolder().create();
        ChecksummedFile.replace(storage.disk(), storage.path(FILE), content);
        try {
            storage.syncFolder();
        } catch (DiskException e) { // never FULL, which tells callers that nothing changed
            throw new DiskException(DiskException.Kind.SYNC_FAILED, "failed to fsync the corruption marker: " + e, e);
        }
    }

    /** Reads the marker; null if absent. An unreadable marker still means corruption. */
    static @Nullable LogCorruption read(LogStorage storage) {
        var content = ChecksummedFile.read(storage.disk(), storage.path(FILE));
        var bytes = content.bytes();
        if (bytes == null) {
            return content.corruption() == null ? null : new LogCorruption(0, content.corruption());
        }
        if (bytes.remaining() < Long.BYTES) {
            return new LogCorruption(0, storage.path(FILE) + " has " + bytes.remaining() + " bytes");
        }
        long offset = bytes.getLong();
        return new LogCorruption(offset, StandardCharsets.UTF_8.decode(bytes).toString());
    }
}
