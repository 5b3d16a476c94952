package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The compacted replacement of one or more segments, in a {@code .cleaned} file. Empty filler batches take the offsets
 * of removed batches, so offsets stay contiguous. Used and closed by one cleaner thread.
 */
public final class CleanedSegment {
    private static final int BUFFER_BYTES = 1 << 20;

    private final LogStorage storage;
    private final LogSegment segment;
    private final DiskFile file;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    /** An unwritten filler batch, which is extended if the next batch is removed too; null if there is none. */
    private @Nullable BatchView pendingFiller;

    private boolean changed;

    private boolean unsynced;

    private CleanedSegment(LogStorage storage, LogSegment segment, DiskFile file) {
        this.storage = storage;
        this.segment = segment;
        this.file = file;
    }

    /** Creates the file, replacing any left by an interrupted cleaning. */
    static CleanedSegment create(LogStorage storage, long baseOffset) {
        String path = storage.path(LogFileNames.name(baseOffset, LogFileNames.CLEANED));
        if (storage.disk().exists(path)) {
            storage.disk().delete(path);
        }
        var segment = LogSegment.existing(
                storage.disk(), storage.folder(), baseOffset, storage.config().indexIntervalBytes());
        return new CleanedSegment(storage, segment, storage.disk().create(path));
    }

    public long baseOffset() {
        return segment.baseOffset();
    }

    /** The size of the batches added so far, including buffered ones. */
    public long sizeBytes() {
        var filler = pendingFiller;
        return segment.sizeBytes() + (filler == null ? 0L : filler.sizeBytes());
    }

    /** Appends {@code entry}, the retained part of {@code batch}, or a filler batch if {@code entry} is null. */
    public void add(BatchView batch, @Nullable ByteBuffer entry) {
        if (entry == null) {
            replaceWithFiller(batch);
        } else if (!batch.isFiller() && BatchView.at(entry, 0).isFiller()) {
            changed = true;
            replaceWithFiller(BatchView.at(entry, 0));
        } else {
            flushFiller();
            var left = BatchView.at(entry, 0);
            changed |= left.crc() != batch.crc() || left.sizeBytes() != batch.sizeBytes();
            write(left);
        }
    }

    private void replaceWithFiller(BatchView batch) {
        var filler = pendingFiller;
        boolean grows = filler != null
                && filler.leaderEpoch() == batch.leaderEpoch()
                && batch.lastOffset() - filler.baseOffset() <= Integer.MAX_VALUE;
        changed |= grows || !batch.isFiller();
        if (filler != null && grows) {
            BatchPatch.endAt(filler, batch.lastOffset());
        } else {
            flushFiller();
            filler = BatchView.at(BatchRewrite.filler(batch, batch.lastOffset()), 0);
            pendingFiller = filler;
        }
        if (batch.lastMarkerOffset() >= 0) {
            BatchPatch.lastMarkerOffset(filler, batch.lastMarkerOffset());
        }
    }

    private void flushFiller() {
        var filler = pendingFiller;
        if (filler != null) {
            pendingFiller = null;
            write(filler);
        }
    }

    private void write(BatchView batch) {
        var entry = batch.entry();
        if (entry.remaining() > buffer.remaining()) {
            flush();
        }
        if (entry.remaining() > buffer.capacity()) {
            append(entry);
        } else {
            buffer.put(entry);
        }
        segment.indexBatch(batch);
    }

    private void flush() {
        if (buffer.flip().hasRemaining()) {
            append(buffer);
        }
        buffer.clear();
    }

    /** Fsyncs the previous write first, because dirty pages delay other fsyncs and appends on the file system. */
    private void append(ByteBuffer bytes) {
        storage.health().runOrFailUnlessFull(() -> {
            if (unsynced) {
                file.sync();
            }
            file.append(bytes);
        });
        unsynced = true;
    }

    /** Flushes and fsyncs without closing. Returns false if cleaning changed nothing. */
    public boolean finish() {
        flushFiller();
        flush();
        storage.health().runOrFailUnlessFull(file::sync);
        return changed;
    }

    /** The resulting segment, valid after {@link #finish}. */
    public LogSegment segment() {
        return segment;
    }

    public void close() {
        file.close();
    }

    void delete() {
        storage.disk().delete(storage.path(LogFileNames.name(segment.baseOffset(), LogFileNames.CLEANED)));
    }
}
