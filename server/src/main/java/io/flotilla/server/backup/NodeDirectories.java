package io.flotilla.server.backup;

import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.storage.directory.StoreVersionFile;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.quorum.raft.storage.DurableFiles;
import io.flotilla.quorum.raft.storage.StrictFiles;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A node's log and metadata directories, as absolute paths. One may be inside another. */
public final class NodeDirectories {
    static final String LOCK = ".lock";

    /** Marks a directory from the start of a restore until all the node's directories are complete. */
    static final String RESTORE_MARKER = "restore-in-progress";

    /**
     * The file of {@code storage format} is configuration, like server.properties. A metadata folder that is not in use
     * may hold the halt of a start without the right disk, which must not halt the restored node.
     */
    private static final Set<String> NOT_DATA = Set.of(
            LOCK,
            RESTORE_MARKER,
            "lost+found",
            "bootstrap.properties",
            "metadata-ballast",
            "metadata-ballast-inodes",
            RemotePorts.CACHE_FOLDER,
            NodeConfig.METADATA_FOLDER);

    /** Empty on a controller-only node. */
    final List<Path> logs;

    /** Empty on a broker-only node. */
    final Optional<Path> metadata;

    public NodeDirectories(NodeConfig config) {
        this.logs = config.broker()
                ? config.storage().logDirs().stream()
                        .map(NodeDirectories::absolute)
                        .toList()
                : List.of();
        this.metadata =
                config.controller() ? Optional.of(absolute(config.quorum().metadataDir())) : Optional.empty();
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    List<Path> all() {
        return Stream.concat(logs.stream(), metadata.stream()).toList();
    }

    /** The children of one directory that hold its data, without those that lead to another directory. */
    List<Path> contents(Path directory) throws IOException {
        return FileTrees.list(directory).stream()
                .filter(child -> !NOT_DATA.contains(String.valueOf(child.getFileName())))
                .filter(child -> !LogFileNames.isDaemonOutput(String.valueOf(child.getFileName())))
                .filter(child -> all().stream().noneMatch(other -> other.startsWith(child)))
                .toList();
    }

    /** Throws if the backup is inside a directory, where it would be copied or deleted with the data. */
    void requireOutside(Path backup) throws IOException {
        for (Path directory : all()) {
            if (absolute(backup).startsWith(directory)) {
                throw new IOException("the backup " + backup + " is inside the node's directory " + directory
                        + "; keep it elsewhere");
            }
        }
    }

    /** The generation in the object store of the node's cluster; empty if its directories do not tell. */
    public String generation() {
        return logs.stream()
                .filter(Files::isReadable)
                .map(directory -> StoreVersionFile.generationOn(FileDisk.readOnly(directory)))
                .filter(name -> !name.isEmpty())
                .findFirst()
                .orElse("");
    }

    static boolean isMarked(Path directory) throws IOException {
        return StrictFiles.exists(directory.resolve(RESTORE_MARKER));
    }

    /** Accepts what an interrupted restore has left. */
    void requireEmpty(List<Path> targets) throws IOException {
        for (Path directory : targets) {
            List<Path> contents = contents(directory);
            if (!contents.isEmpty() && !isMarked(directory)) {
                throw new IOException(directory + " is not empty: it holds "
                        + contents.get(0).getFileName() + "; stop the node, and move the contents elsewhere");
            }
        }
    }

    /**
     * Marks the directories with the generation, if any, and deletes only what an interrupted restore has left in them.
     */
    void beginRestore(List<Path> targets, String generation) throws IOException {
        requireEmpty(targets);
        for (Path directory : targets) {
            DurableFiles.createDirectories(directory);
            for (Path leftover : contents(directory)) {
                FileTrees.delete(leftover);
            }
            mark(directory, generation);
        }
    }

    /** As {@link #beginRestore}, but keeps the contents if the directory has the expected mark. */
    void continueRestore(Path directory, String expected, String next) throws IOException {
        if (isMarked(directory)
                && Files.readString(directory.resolve(RESTORE_MARKER)).strip().equals(expected)) {
            mark(directory, next);
        } else {
            if (isMarked(directory)) {
                mark(directory, "deleting"); // or an attempt with the earlier mark could continue from a part
            }
            beginRestore(List.of(directory), next);
        }
    }

    static void mark(Path directory, String text) throws IOException {
        DurableFiles.replace(directory.resolve(RESTORE_MARKER), text);
    }

    static void finishRestore(List<Path> targets) throws IOException {
        for (Path directory : targets) {
            Files.delete(directory.resolve(RESTORE_MARKER));
            DurableFiles.syncDirectory(directory);
        }
    }

    /** Throws if a restore was interrupted: the node must not start on part of its data. */
    public void refuseUnfinishedRestore() throws IOException {
        for (Path directory : all()) {
            if (isMarked(directory)) {
                throw new IOException(
                        "the restore of " + directory + " did not complete; run flotilla backup restore again");
            }
        }
    }
}
