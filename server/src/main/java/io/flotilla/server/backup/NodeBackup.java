package io.flotilla.server.backup;

import com.google.common.io.Closer;
import io.flotilla.broker.storage.directory.InvalidLogDirectoryException;
import io.flotilla.broker.storage.directory.StoppedDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.trash.Trash;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.quorum.raft.storage.DurableFiles;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Copies the directories of one stopped node into its folder of a backup. */
public final class NodeBackup {
    private NodeBackup() {}

    /**
     * Keeps the node from starting meanwhile, and changes none of its files. The node's folder appears only once it is
     * complete and durable.
     *
     * @throws IOException if the node runs, did not shut down cleanly, or is already in this backup
     */
    public static Manifest create(NodeConfig config, Path backup, Instant now) throws IOException {
        NodeDirectories directories = new NodeDirectories(config);
        directories.requireOutside(backup);
        directories.refuseUnfinishedRestore();
        Path folder = ClusterBackup.folder(backup, config.nodeId());
        if (StrictFiles.exists(folder)) {
            throw new IOException(folder + " already exists; use a new directory for each backup");
        }
        try (Closer locks = Closer.create()) {
            for (Path directory : directories.all()) {
                lock(directory, locks);
            }
            Optional<StoppedDirectory> lastRun = lastRun(config, directories);
            Path partial = folder.resolveSibling(folder.getFileName() + ".partial");
            FileTrees.delete(partial);
            DurableFiles.createDirectories(backup);
            // Owner only: the metadata holds the users' credentials.
            Files.createDirectory(
                    partial, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            Manifest manifest = new Manifest(
                    config.clusterId(),
                    config.nodeId(),
                    now,
                    directories.logs.size(),
                    lastRun.flatMap(StoppedDirectory::incarnation)
                            .map(IncarnationId::toString)
                            .orElse(""),
                    lastRun.map(StoppedDirectory::brokerEpoch).orElse(-1L),
                    lastRun.map(StoppedDirectory::revision).orElse(0L),
                    copy(directories, partial));
            manifest.write(partial);
            Files.move(partial, folder, StandardCopyOption.ATOMIC_MOVE);
            DurableFiles.syncDirectory(backup);
            return manifest;
        }
    }

    /** A shared lock excludes the node, and works on a read-only snapshot. */
    private static void lock(Path directory, Closer locks) throws IOException {
        Path file = directory.resolve(NodeDirectories.LOCK);
        if (!StrictFiles.exists(file)) {
            throw new IOException("no node has run in " + directory
                    + "; check log.dirs and metadata.log.dir, and that the disk is mounted");
        }
        String inUse = directory + " is in use by a running node; stop the node first";
        try {
            if (locks.register(FileChannel.open(file)).tryLock(0, Long.MAX_VALUE, true) == null) {
                throw new IOException(inUse);
            }
        } catch (OverlappingFileLockException e) {
            throw new IOException(inUse, e);
        }
    }

    /**
     * Refuses a crashed broker, because a snapshot of a running one looks the same. Such a snapshot lists the current
     * incarnation but lacks its later records, so the controller would trust an incomplete log (R6).
     */
    private static Optional<StoppedDirectory> lastRun(NodeConfig config, NodeDirectories directories)
            throws IOException {
        List<StoppedDirectory> found = new ArrayList<>();
        for (Path directory : directories.logs) {
            StoppedDirectory stopped;
            try {
                stopped = StoppedDirectory.read(FileDisk.readOnly(directory), config.clusterId(), config.nodeId());
            } catch (InvalidLogDirectoryException | DiskException e) {
                throw new IOException(e.getMessage(), e);
            }
            if (!stopped.cleanShutdown()) {
                throw new IOException(directory + " is from a crash, or from a snapshot of a running node;"
                        + " start the node, wait until it is ready, and stop it with SIGTERM");
            }
            found.add(stopped);
        }
        if (found.stream().map(StoppedDirectory::incarnation).distinct().count() > 1) {
            throw new IOException("the log directories " + directories.logs
                    + " are from different runs of the node; start it once with all of them");
        }
        return found.stream().max(Comparator.comparingLong(StoppedDirectory::revision));
    }

    private static List<Manifest.Entry> copy(NodeDirectories directories, Path root) throws IOException {
        Map<Path, Path> sources = new LinkedHashMap<>();
        for (int i = 0; i < directories.logs.size(); i++) {
            sources.put(Path.of(Manifest.logFolder(i)), directories.logs.get(i));
        }
        directories.metadata.ifPresent(directory -> sources.put(Path.of(Manifest.METADATA), directory));
        List<Manifest.Entry> entries = new ArrayList<>();
        for (Map.Entry<Path, Path> source : sources.entrySet()) {
            Path folder = Files.createDirectory(root.resolve(source.getKey()));
            entries.add(new Manifest.Entry(Manifest.Entry.FOLDER, 0, source.getKey()));
            for (Path child : directories.contents(source.getValue())) {
                if (!child.endsWith(Trash.FOLDER)) { // a purge could not reach the copy
                    FileTrees.copy(
                            child,
                            root,
                            source.getKey().resolve(source.getValue().relativize(child)),
                            entries);
                }
            }
            DurableFiles.syncDirectory(folder);
        }
        return entries;
    }
}
