package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.directory.CheckpointContents.JournalState;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the segment bytes that only the {@link CommitJournal} holds, before the logs are recovered. It can be
 * repeated after a crash. If both the journal and the segment lack some data, the log ends below its recovery point and
 * is corrupt (R19).
 */
final class JournalReplay {
    private static final Logger LOG = LoggerFactory.getLogger(JournalReplay.class);
    private static final Comparator<JournalEntry> ORDER =
            Comparator.comparingLong(JournalEntry::file).thenComparingLong(JournalEntry::filePosition);

    private final Disk disk;
    private final CheckpointContents checkpoint;
    private final JournalState state;
    private final Map<PartitionId, JournalEntry> lastInPlace = new TreeMap<>();
    private final Map<String, DiskFile> segments = new TreeMap<>();
    private @Nullable Map<PartitionId, String> folders;

    /** The part of the file being validated that is known to have been fsynced. */
    private long syncedBytes;

    private long restoredBytes;

    JournalReplay(Disk disk, CheckpointContents checkpoint, JournalState state) {
        this.disk = disk;
        this.checkpoint = checkpoint;
        this.state = state;
    }

    /**
     * Restores and fsyncs the segments, and raises the checkpoint's recovery points in memory.
     *
     * @return null, or a description of journal corruption after which any log may lack records
     */
    @Nullable
    String run(Executor threads) {
        String defect = null;
        var files = new ArrayList<Long>();
        for (long number = state.firstFile(); number <= state.lastFile(); number++) {
            String name = CommitJournal.fileName(number);
            String found = disk.exists(name) ? validate(number) : "is missing";
            defect = found == null ? defect : disk.name() + "/" + name + " " + found;
            if (disk.exists(name)) {
                files.add(number);
            }
        }
        boolean complete = defect == null;
        try {
            files.forEach(number -> JournalReader.read(
                    disk, CommitJournal.fileName(number), number, (entry, data) -> apply(entry, data, complete)));
            syncSegments(threads);
        } finally {
            segments.values().forEach(DiskFile::close);
        }
        if (restoredBytes > 0) {
            LOG.info("Restored {} bytes of records from the commit journal of {}", restoredBytes, disk.name());
        }
        return defect;
    }

    /** Truncates a torn tail and any unused space, and describes the first corrupt header, if any. */
    private @Nullable String validate(long number) {
        String name = CommitJournal.fileName(number);
        syncedBytes = state.syncedBytesOf(number);
        var invalid = new TreeSet<Long>();
        var invalidHeaders = JournalReader.read(disk, name, number, (entry, data) -> {
            boolean checkpointed = entry.generation() < checkpoint.generation(); // a checkpoint fsyncs the journal
            syncedBytes = Math.max(syncedBytes, checkpointed ? entry.nextFilePosition() : entry.syncedBytes());
            if (data == null) {
                invalid.add(entry.filePosition());
            } else if (entry.length() == 0) {
                lastInPlace.put(entry.partition(), entry);
            }
        });
        invalid.addAll(invalidHeaders);
        Long torn = invalid.ceiling(syncedBytes);
        try (var file = disk.open(name)) {
            if (torn != null) {
                file.truncate(torn);
            }
            file.sync(); // after a process crash, the entries may be only in the page cache
            if (syncedBytes != Long.MAX_VALUE && file.size() < syncedBytes) {
                return "is truncated at byte " + file.size();
            }
        }
        return invalidHeaders.lower(syncedBytes) == null ? null : "is corrupt at byte " + invalidHeaders.first();
    }

    private void apply(JournalEntry entry, @Nullable ByteBuffer data, boolean complete) {
        if (entry.generation() == checkpoint.generation()) {
            checkpoint.raise(entry.partition(), entry.end());
        }
        var superseding = lastInPlace.get(entry.partition());
        if (entry.generation() < state.replayFrom().getOrDefault(entry.partition(), checkpoint.generation())
                || (superseding != null && ORDER.compare(entry, superseding) <= 0)) {
            return;
        }
        var segment = segmentOf(entry);
        if (data == null) {
            LOG.warn(
                    "{}/{} is corrupt at byte {}; relying on the segment of partition {}. Check the disk",
                    disk.name(),
                    CommitJournal.fileName(entry.file()),
                    entry.filePosition(),
                    entry.partition());
        } else if (segment != null && entry.position() <= segment.size()) {
            restore(segment, entry.position(), data, complete);
        }
    }

    /** Null if the log or the segment has been deleted. */
    private @Nullable DiskFile segmentOf(JournalEntry entry) {
        if (folders == null) {
            folders = DirectoryRepair.logFolders(disk);
        }
        String folder = folders.get(entry.partition());
        return folder == null
                ? null
                : segments.computeIfAbsent(
                        folder + "/" + LogFileNames.name(entry.segment(), LogFileNames.SEGMENT),
                        path -> disk.exists(path) ? disk.open(path) : null);
    }

    /**
     * Also rewrites bytes that the segment already has: after a failed fsync, the page cache holds bytes that the disk
     * lacks.
     *
     * @param overwrite false if an unreadable entry may have superseded this one: the segment is then only extended
     */
    private void restore(DiskFile segment, int position, ByteBuffer data, boolean overwrite) {
        int present = (int) Math.min(data.remaining(), segment.size() - position);
        if (overwrite || matches(segment, position, data.slice(0, present))) {
            restoredBytes += data.remaining() - present;
            segment.overwrite(position, data);
        }
    }

    private static boolean matches(DiskFile segment, int position, ByteBuffer data) {
        var stored = ByteBuffer.allocate(data.remaining());
        segment.read(position, stored);
        return stored.flip().equals(data);
    }

    private void syncSegments(Executor threads) {
        var syncs = segments.values().stream().map(segment -> CompletableFuture.runAsync(segment::sync, threads));
        try {
            CompletableFuture.allOf(syncs.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof DiskException failure ? failure : e;
        }
    }
}
