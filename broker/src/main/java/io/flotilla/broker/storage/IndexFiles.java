package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.SegmentSummary;
import io.flotilla.broker.storage.segment.TruncationTracker;
import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files that let recovery skip rolled segments: indexes, producer snapshots and the leader epoch checkpoint.
 * Captured on the loop when a segment rolls, and written off the loop by the next flush.
 */
final class IndexFiles {
    /** Snapshots kept in addition to the newest, for truncations below it. */
    private static final int OLDER_SNAPSHOTS = 2;

    /** A larger snapshot is dropped if the log rolls again before it is written, so that they do not pile up. */
    private static final int SUPERSEDED_SNAPSHOT_BYTES_MAX = 4 << 10;

    private final List<RolledSegment> finished = new ArrayList<>();

    /** Bytes of batches that no written or pending index file covers, and that recovery would have to replay. */
    private long bytesUncovered;

    /** A flush may still write files for segments from this offset on. Written by the loop. */
    private volatile long pendingFrom = Long.MAX_VALUE;

    private @Nullable ByteBuffer epochs;

    /** A rolled segment and the producer snapshot at its end, unless that was dropped. */
    record RolledSegment(
            LogSegment segment,
            SegmentSummary summary,
            @Nullable ByteBuffer producers) {}

    /** The files that one flush writes; immutable. */
    record PendingWrite(
            List<RolledSegment> finished, @Nullable ByteBuffer epochs, TruncationTracker.Generation current) {
        /**
         * The order is irrelevant: recovery trusts a snapshot only if the epoch checkpoint reaches as far, and that
         * never extends past its log (see {@link #deleteAbove}).
         */
        void write(LogStorage storage) {
            if (epochs != null) {
                replace(storage, storage.path(LogFileNames.EPOCHS), epochs);
            }
            for (var each : finished) {
                if (!each.segment().isReleasedByLog()) {
                    replace(storage, each.segment().indexPath(), each.summary().encode());
                }
                if (each.producers() != null) {
                    long after = each.summary().nextOffset();
                    replace(storage, storage.path(LogFileNames.name(after, LogFileNames.PRODUCERS)), each.producers());
                }
            }
            storage.disk().syncDirectory(storage.folder());
        }

        /** Writes a file unless the log is truncated. A truncation that starts after the last check deletes it. */
        private void replace(LogStorage storage, String path, ByteBuffer content) {
            current.check(); // check first too: a crash before the deletion below would leave a stale file
            ChecksummedFile.replace(storage.disk(), path, content);
            if (!current.isCurrent()) {
                storage.disk().deleteIfExists(path);
                storage.disk().syncDirectory(storage.folder());
                throw new LogTruncatedException();
            }
        }

        boolean isEmpty() {
            return finished.isEmpty() && epochs == null;
        }
    }

    /** Queues the files of a segment that receives no more appends. */
    void onRoll(LogSegment segment, LeaderEpochCache epochCache, ProducerState producers) {
        finished.replaceAll(
                each -> each.producers() != null && each.producers().remaining() > SUPERSEDED_SNAPSHOT_BYTES_MAX
                        ? new RolledSegment(each.segment(), each.summary(), null)
                        : each);
        finished.add(new RolledSegment(segment, segment.summary(), producers.encode()));
        epochs = epochCache.encode(segment.nextOffset());
        bytesUncovered = 0;
        pendingFrom = Math.min(pendingFrom, segment.baseOffset());
    }

    long bytesUncovered() {
        return bytesUncovered;
    }

    void setBytesUncovered(long bytes) {
        bytesUncovered = bytes;
    }

    void countAppend(int bytes) {
        bytesUncovered += bytes;
    }

    /** No file will be written for segments below this offset. Any thread, for segments in its view. */
    long pendingFrom() {
        return pendingFrom;
    }

    boolean isEmpty() {
        return finished.isEmpty() && epochs == null;
    }

    /** The files to write; they stay pending until {@link #written}. */
    PendingWrite pending(TruncationTracker.Generation current) {
        return new PendingWrite(List.copyOf(finished), epochs, current);
    }

    void written(PendingWrite batch) {
        batch.finished()
                .forEach(written -> finished.removeIf(each -> each.summary().equals(written.summary())));
        if (epochs == batch.epochs()) {
            epochs = null;
        }
        pendingFrom =
                finished.isEmpty() ? Long.MAX_VALUE : finished.get(0).segment().baseOffset();
    }

    /** Drops pending files on truncation. A running flush may still be writing them. */
    void clear() {
        finished.clear();
        epochs = null;
    }

    /** Durably deletes the snapshots and epoch checkpoint that extend past {@code logEnd}, as offsets get reused. */
    static void deleteAbove(LogStorage storage, long logEnd) { // a concurrent flush deletes its own stale files
        boolean deleted = historyReaches(storage, logEnd);
        if (deleted) {
            storage.disk().deleteIfExists(storage.path(LogFileNames.EPOCHS));
        }
        for (var name : storage.files()) {
            var offset = LogFileNames.parseOffset(name, LogFileNames.PRODUCERS);
            if (offset.isPresent() && offset.getAsLong() > logEnd) {
                storage.disk().deleteIfExists(storage.path(name));
                deleted = true;
            }
        }
        if (deleted) {
            storage.disk().syncDirectory(storage.folder());
        }
    }

    private static boolean historyReaches(LogStorage storage, long logEnd) {
        try {
            var bytes = ChecksummedFile.read(storage.disk(), storage.path(LogFileNames.EPOCHS))
                    .bytes();
            var restored = bytes == null ? null : LeaderEpochCache.decode(bytes);
            return restored != null && restored.coveredTo() > logEnd;
        } catch (DiskException e) {
            if (e.kind() == DiskException.Kind.NOT_FOUND) { // deleted by a concurrent flush
                return false;
            }
            throw e;
        }
    }

    /** Durably writes one producer snapshot. */
    static void writeSnapshot(LogStorage storage, long offset, ProducerState producers) {
        storage.logFolder().create();
        ChecksummedFile.replace(
                storage.disk(), storage.path(LogFileNames.name(offset, LogFileNames.PRODUCERS)), producers.encode());
        storage.disk().syncDirectory(storage.folder());
    }

    /**
     * Deletes all but the newest snapshots. Recovery trusts none above the stored recovery point, which is at least
     * {@code durableEnd}, so a snapshot stays until that has reached the next one.
     */
    static void deleteOldSnapshots(LogStorage storage, long durableEnd) {
        long[] offsets = storage.disk().list(storage.folder()).stream()
                .flatMapToLong(name -> LogFileNames.parseOffset(name, LogFileNames.PRODUCERS).stream())
                .toArray();
        for (int i = 0; i < offsets.length - 1 - OLDER_SNAPSHOTS && offsets[i + 1] <= durableEnd; i++) {
            storage.disk().deleteIfExists(storage.path(LogFileNames.name(offsets[i], LogFileNames.PRODUCERS)));
        }
    }
}
