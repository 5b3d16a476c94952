package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the corrupt or missing files of a log directory from its log folders, before they are loaded.
 *
 * <p>The folders cannot prove that a log is complete or current. So the repair first erases the directory's
 * incarnations: the controller then treats the broker like one with a restored disk, and does not elect it cleanly
 * until it has caught up with a leader (R6). No segment is truncated, and an interrupted repair is repeated.
 */
final class DirectoryRepair {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryRepair.class);

    private DirectoryRepair() {}

    /** @param replayFailure why the commit journal could not be replayed; the logs must not be used then */
    record Result(CheckpointContents checkpoint, @Nullable DiskException replayFailure) {}

    /** Also replays the commit journal, and fsyncs its segments on the given threads. */
    static Result run(DirectoryFile incarnations, DirectoryFile catalogue, DirectoryFile offsets, Executor threads) {
        var disk = offsets.disk();
        var checkpoint = offsets.defect() == null ? CheckpointContents.read(offsets) : null;
        var journalDefect = new AtomicReference<@Nullable String>();
        DiskException failure = null;
        try {
            if (checkpoint != null) {
                offsets.ballast().runWithReserve(() -> journalDefect.set(recoverJournal(disk, checkpoint, threads)));
            }
        } catch (DiskException e) {
            failure = new DiskException(
                    DiskException.Kind.IO,
                    "cannot replay the commit journal of " + disk.name() + ": " + e.getMessage()
                            + ". Free space or repair the disk, and restart; do not delete the .journal files",
                    e);
        }
        return new Result(rebuild(incarnations, catalogue, offsets, checkpoint, journalDefect.get()), failure);
    }

    private static CheckpointContents rebuild(
            DirectoryFile incarnations,
            DirectoryFile catalogue,
            DirectoryFile offsets,
            @Nullable CheckpointContents checkpoint,
            @Nullable String journalDefect) {
        var disk = catalogue.disk();
        String catalogueDefect = catalogue.defect();
        String offsetsDefect = offsets.defect();
        var defects = Stream.of(incarnations.defect(), catalogueDefect, offsetsDefect, journalDefect)
                .filter(Objects::nonNull)
                .toList();
        if (checkpoint != null && defects.isEmpty()) {
            return checkpoint;
        }
        LOG.error(
                "{}; rebuilding from the partition directories. Check the disk. Segments are kept, but this"
                        + " broker's replicas cannot lead until they have caught up with a leader. For a partition that"
                        + " has no other replica, run: flotilla leader-election --election-type unclean{}",
                String.join(", ", defects),
                offsetsDefect == null
                        ? ""
                        : ". Then repeat any delete-records on it, since log start offsets were lost");
        IncarnationsFile.create(incarnations);
        var folders = logFolders(disk);
        if (catalogueDefect != null) {
            LogCatalogue.create(catalogue, folders.keySet());
        }
        if (checkpoint != null && journalDefect == null) {
            return checkpoint;
        }
        Map<PartitionId, LogOffsets> known = checkpoint == null ? new TreeMap<>() : checkpoint.offsets();
        folders.forEach((partition, folder) -> known.put(partition, offsetsOf(disk, folder, known.get(partition))));
        setJournalAside(disk);
        OffsetCheckpoint.create(offsets, known);
        return CheckpointContents.read(offsets);
    }

    private static void setJournalAside(Disk disk) {
        for (String name : disk.list("")) {
            if (name.endsWith(CommitJournal.SUFFIX)) {
                LOG.warn(
                        "Kept the commit journal as {}/{}. After a power loss it may hold records"
                                + " that the segments lack",
                        disk.name(),
                        LogFolders.renameWithSuffix(disk, name, ".damaged-"));
            }
        }
    }

    /** Returns the journal's defect, if any. */
    private static @Nullable String recoverJournal(Disk disk, CheckpointContents checkpoint, Executor threads) {
        var state = checkpoint.journal();
        if (state != null) {
            return new JournalReplay(disk, checkpoint, state).run(threads);
        }
        return disk.exists(RecoveryPointJournal.FILE)
                ? null
                : disk.name() + "/" + RecoveryPointJournal.FILE + " is missing";
    }

    static Map<PartitionId, String> logFolders(Disk disk) {
        var folders = new TreeMap<PartitionId, String>();
        for (String name : disk.list("")) {
            var partition = disk.isDirectory(name) ? LogFolder.parse(name) : null;
            if (partition != null) {
                folders.putIfAbsent(partition, name);
            }
        }
        return folders;
    }

    /** Any stored byte may have been acknowledged, so the recovery point is set past even an invalid tail (R19). */
    private static LogOffsets offsetsOf(Disk disk, String folder, @Nullable LogOffsets known) {
        var segments = new TreeMap<Long, String>();
        for (String name : disk.list(folder)) {
            LogFileNames.parseOffset(name, LogFileNames.SEGMENT)
                    .ifPresent(base -> segments.put(base, folder + "/" + name));
        }
        long end = 0;
        for (var segment : segments.entrySet()) {
            try (var file = disk.open(segment.getValue())) {
                file.sync();
                if (segment.getKey().equals(segments.lastKey())) {
                    var scan = new SegmentScan(file, 0, segment.getKey(), 0);
                    end = scan.run(batch -> {}) == null ? scan.nextOffset() : scan.nextOffset() + 1;
                }
            }
        }
        disk.syncDirectory(folder);
        long start = segments.isEmpty() ? 0 : segments.firstKey();
        return known == null
                ? new LogOffsets(start, end, start)
                : new LogOffsets(known.logStart(), Math.max(end, known.recoveryPoint()), known.highWatermark());
    }
}
