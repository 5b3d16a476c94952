package io.flotilla.broker.storage.segment;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Replaces segments with their cleaned file, atomically across a power loss. One rename commits the swap; with several
 * inputs, a marker written first records which ones become obsolete. Runs off the loop, with exclusive access to these
 * files.
 */
public final class SegmentSwap {
    private final Disk disk;
    private final String folder;

    public SegmentSwap(Disk disk, String folder) {
        this.disk = disk;
        this.folder = folder;
    }

    private String path(long offset, String kind) {
        return folder + "/" + LogFileNames.name(offset, kind);
    }

    /**
     * Durably replaces the segments, whose files must be open. A {@link DiskException} of kind FULL means that nothing
     * changed; after any other the directory is unusable.
     *
     * @param cleaned written, fsynced and closed
     * @param snapshotsBelow producer snapshots below this offset are deleted, because replay no longer reproduces them
     */
    public void replace(List<LogSegment> segments, LogSegment cleaned, long snapshotsBelow) {
        long base = cleaned.baseOffset();
        boolean merges = segments.size() > 1;
        try {
            if (merges) {
                disk.syncDirectory(folder); // the marker must not exist without the cleaned file
                ChecksummedFile.replace(
                        disk,
                        path(base, LogFileNames.MERGED),
                        ByteBuffer.allocate(Long.BYTES).putLong(0, cleaned.nextOffset()));
            }
            disk.deleteIfExists(path(base, LogFileNames.INDEX)); // its positions are about to be stale
            deleteSnapshotsBelow(snapshotsBelow);
            disk.syncDirectory(folder);
            disk.rename(path(base, LogFileNames.CLEANED), path(base, LogFileNames.SEGMENT));
        } catch (DiskException e) {
            if (e.kind() == DiskException.Kind.FULL && merges) {
                disk.deleteIfExists(path(base, LogFileNames.MERGED));
                disk.syncDirectory(folder);
            }
            throw e;
        }
        disk.syncDirectory(folder);
        DirectoryHealth.runIfSpace(() -> ChecksummedFile.replace(
                disk, cleaned.indexPath(), cleaned.summary().encode()));
        if (merges) {
            finish(base, cleaned.nextOffset());
        }
    }

    /** After the rename is durable, deletes the obsolete segments and then the marker. */
    private void finish(long base, long end) {
        for (long superfluous : between(base, end)) {
            disk.deleteIfExists(path(superfluous, LogFileNames.SEGMENT));
            disk.deleteIfExists(path(superfluous, LogFileNames.INDEX));
        }
        disk.syncDirectory(folder);
        disk.delete(path(base, LogFileNames.MERGED));
        disk.syncDirectory(folder); // a stale marker would delete future segments
    }

    /** Completes or rolls back interrupted swaps, as the first step of recovery. Returns the updated file names. */
    public NavigableSet<String> recover(List<String> files) {
        boolean interrupted = files.stream()
                .anyMatch(name -> name.endsWith(LogFileNames.MERGED) || name.endsWith(LogFileNames.CLEANED));
        if (interrupted) {
            recoverSwaps();
        }
        return new TreeSet<>(interrupted ? disk.list(folder) : files);
    }

    private void recoverSwaps() {
        for (String name : disk.list(folder)) {
            var checkpointed = LogFileNames.parseOffset(name, LogFileNames.MERGED);
            if (checkpointed.isEmpty()) {
                continue;
            }
            long base = checkpointed.getAsLong();
            if (disk.exists(path(base, LogFileNames.CLEANED))) { // the swap was not committed
                disk.delete(path(base, LogFileNames.MERGED));
                disk.syncDirectory(folder);
            } else {
                Long end = endOf(base);
                if (end != null) { // otherwise recovery reports the overlap as corruption
                    finish(base, end);
                }
            }
        }
        for (String name : disk.list(folder)) {
            if (LogFileNames.parseOffset(name, LogFileNames.CLEANED).isPresent()) {
                disk.delete(folder + "/" + name);
            }
        }
    }

    /** First offsets of segments that {@link #recoverSwaps} would delete. */
    public TreeSet<Long> obsoleteSegments() {
        var superfluous = new TreeSet<Long>();
        for (String name : disk.list(folder)) {
            LogFileNames.parseOffset(name, LogFileNames.MERGED).ifPresent(base -> {
                Long end = disk.exists(path(base, LogFileNames.CLEANED)) ? null : endOf(base);
                if (end != null) {
                    superfluous.addAll(between(base, end));
                }
            });
        }
        return superfluous;
    }

    private @Nullable Long endOf(long base) {
        var bytes = ChecksummedFile.read(disk, path(base, LogFileNames.MERGED)).bytes();
        return bytes == null || bytes.remaining() != Long.BYTES ? null : bytes.getLong();
    }

    private List<Long> between(long base, long end) {
        return disk.list(folder).stream()
                .map(name -> LogFileNames.parseOffset(name, LogFileNames.SEGMENT))
                .filter(offset -> offset.isPresent() && offset.getAsLong() > base && offset.getAsLong() < end)
                .map(offset -> offset.getAsLong())
                .toList();
    }

    private void deleteSnapshotsBelow(long offset) {
        for (String name : disk.list(folder)) {
            var snapshot = LogFileNames.parseOffset(name, LogFileNames.PRODUCERS);
            if (snapshot.isPresent() && snapshot.getAsLong() < offset) {
                disk.deleteIfExists(folder + "/" + name);
            }
        }
    }
}
