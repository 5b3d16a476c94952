package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.directory.LogCatalogue.Status;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The state of a locked log directory, loaded after formatting or validating it and completing interrupted operations.
 * Loading removes only logs whose deletion was recorded. Modified under the directory's lock; any thread may read the
 * folders and missing logs.
 *
 * @param folders folders of the catalogued logs
 * @param missingLogs catalogued logs whose required folder is missing
 * @param strayFolders folders not in the catalogue, renamed for the operator to inspect
 */
record DirectoryMetadata(
        DirectoryIdentity identity,
        IncarnationsFile mark,
        LogCatalogue catalogue,
        OffsetCheckpoint offsets,
        LogFolders folders,
        NavigableSet<PartitionId> missingLogs,
        List<String> strayFolders,
        RecoveredMovesFile recoveredMoves,
        MetadataPositionFile metadataPosition,
        StoreVersionFile storeVersion,
        CleanShutdownFile cleanShutdown,
        Ballast ballast) {
    static final String LOCK = ".lock";

    private static final String SET_ASIDE = ".unknown-";
    private static final Set<String> HARMLESS = Set.of(
            LOCK, "lost+found", "__metadata", "bootstrap.properties", "voters", "remote-cache", "restore-in-progress");

    static DirectoryMetadata load(Disk disk, DirectorySettings settings, Executor recovery) {
        disk.syncDirectory(""); // after a crash, a rename may not be durable yet
        var identity = readIdentity(disk, settings);
        DuplicateNodeIdFile.refuseIfPresent(disk, settings.nodeId());
        var ballast = new Ballast(disk, settings.freeBytesMin());
        var mark = new DirectoryFile(disk, IncarnationsFile.FILE, ballast);
        var catalogue = new DirectoryFile(disk, LogCatalogue.FILE, ballast);
        var offsets = new DirectoryFile(disk, OffsetCheckpoint.FILE, ballast);
        if (identity == null) {
            identity = new DirectoryIdentity(settings.clusterId(), settings.nodeId(), settings.idWhenNew());
            IncarnationsFile.create(mark);
            LogCatalogue.create(catalogue, List.of());
            OffsetCheckpoint.create(offsets, Map.of());
            identity.write(disk);
        }
        var checkpoint = DirectoryRepair.run(mark, catalogue, offsets, recovery);
        var runs = IncarnationsFile.read(mark);
        var logs = LogCatalogue.read(catalogue);
        var content = new DirectoryMetadata(
                identity,
                runs,
                logs,
                OffsetCheckpoint.open(offsets, checkpoint),
                new LogFolders(disk),
                new ConcurrentSkipListSet<>(),
                new ArrayList<>(),
                new RecoveredMovesFile(new DirectoryFile(disk, RecoveredMovesFile.FILE, ballast), logs),
                new MetadataPositionFile(disk),
                new StoreVersionFile(disk),
                CleanShutdownFile.consume(disk, runs),
                ballast);
        content.findFolders(disk);
        return content;
    }

    /**
     * Returns null if the directory must be formatted. A bad identity file is never rebuilt: only the operator knows
     * whose logs these are. The error suggests one with a new directory id, so the controller does not trust the logs
     * (R6).
     */
    private static @Nullable DirectoryIdentity readIdentity(Disk disk, DirectorySettings settings) {
        try {
            var identity = DirectoryIdentity.read(disk);
            if (identity == null) {
                refuseForeign(disk);
            } else {
                identity.verifyOwner(disk, settings.clusterId(), settings.nodeId());
            }
            return identity;
        } catch (InvalidLogDirectoryException e) {
            if (!disk.exists(LogCatalogue.FILE)) {
                throw e;
            }
            var replacement = new DirectoryIdentity(settings.clusterId(), settings.nodeId(), settings.idWhenNew());
            throw new InvalidLogDirectoryException(e.getMessage() + ". Only if this broker owns the directory and "
                    + DirectoryIdentity.FILE + " is corrupt or lost, replace that file with these four lines: "
                    + String.join(", ", replacement.lines()));
        }
    }

    /** Rejects an unformatted directory that holds anything but the leftovers of an interrupted formatting. */
    private static void refuseForeign(Disk disk) {
        var foreign = new ArrayList<>(disk.list(""));
        foreign.removeAll(HARMLESS);
        foreign.removeAll(List.of(
                Ballast.FILE,
                IncarnationsFile.FILE,
                LogCatalogue.FILE,
                MetadataPositionFile.FILE,
                OffsetCheckpoint.FILE,
                RecoveryPointJournal.FILE));
        foreign.removeIf(name -> name.endsWith(LogFileNames.TEMPORARY) || LogFileNames.isDaemonOutput(name));
        if (!foreign.isEmpty()) {
            throw new InvalidLogDirectoryException("log directory " + disk.name() + " has no " + DirectoryIdentity.FILE
                    + " but holds " + foreign.subList(0, Math.min(3, foreign.size()))
                    + "; it is not a Flotilla log directory, or its " + DirectoryIdentity.FILE
                    + " was lost. Choose an empty directory for log.dirs, or restore the file");
        }
    }

    private void findFolders(Disk disk) {
        var deleting = new TreeSet<>(catalogue.with(Status.DELETING));
        boolean changed = false;
        for (var name : disk.list("")) {
            var partition = disk.isDirectory(name) ? LogFolder.parse(name) : null;
            if (partition == null) {
                continue;
            }
            if (deleting.contains(partition)) {
                LogFolders.delete(disk, name);
                changed = true;
            } else if (catalogue.status(partition) == null || folders.has(partition)) {
                quarantine(disk, name);
                changed = true;
            } else {
                folders.found(partition, name);
            }
        }
        catalogue.endDelete(deleting);
        if (changed) {
            disk.syncDirectory("");
        }
        markCreatedFoldersPresent(disk); // after a crash, the folders may not be durable yet
        catalogue.listed().stream().filter(partition -> !folders.has(partition)).forEach(this::missing);
        catalogue.with(Status.COPY).stream()
                .filter(partition -> !folders.has(partition))
                .forEach(this::planCopy);
        missingLogs.addAll(catalogue.with(Status.LEFT)); // until move recovery finds them elsewhere
    }

    private void planCopy(PartitionId partition) {
        String name = catalogue.plannedName(partition);
        if (name != null) {
            folders.plan(partition, name);
        }
    }

    /** Handles a listed log without a folder: it is lost, unless it is PLANNED and never had durable records. */
    private void missing(PartitionId partition) {
        String name = catalogue.plannedName(partition);
        if (name != null && !wasSynced(partition)) {
            folders.plan(partition, name);
        } else {
            missingLogs.add(partition);
        }
    }

    /**
     * Marks logs whose folders now exist as PRESENT, so that every later start detects a lost folder, even if the log
     * has no recovery point. On a full disk the next call retries.
     */
    void markCreatedFoldersPresent(Disk disk) {
        var made =
                catalogue.with(Status.PLANNED).stream().filter(folders::exists).toList();
        if (!made.isEmpty()) {
            disk.syncDirectory("");
            DirectoryHealth.runIfSpace(() -> catalogue.requireFolders(made));
        }
    }

    /** Durably promotes a complete future log. It counts as missing if its folder was lost. */
    void promoteFutureLog(PartitionId partition) {
        boolean lost = !folders.exists(partition) && wasSynced(partition);
        catalogue.promoteFutureLog(partition, lost || folders.exists(partition));
        if (lost) {
            missingLogs.add(partition);
        }
    }

    /** Records that a lost log was replaced, and that its new folder is durable. */
    void replaced(PartitionId partition) {
        if (catalogue.status(partition) == Status.LEFT) {
            catalogue.requireFolders(List.of(partition));
        }
        missingLogs.remove(partition);
    }

    /** Whether the log had durable records, which implies that it had a durable folder. */
    private boolean wasSynced(PartitionId partition) {
        var checkpointed = offsets.of(partition);
        return checkpointed.recoveryPoint() > checkpointed.logStart();
    }

    /** Renames a stray folder. An empty one is an interrupted creation and is deleted. */
    private void quarantine(Disk disk, String name) {
        if (disk.list(name).isEmpty()) {
            disk.delete(name);
        } else {
            strayFolders.add(LogFolders.renameWithSuffix(disk, name, SET_ASIDE));
        }
    }
}
