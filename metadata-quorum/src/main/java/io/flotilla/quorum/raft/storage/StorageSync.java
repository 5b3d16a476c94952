package io.flotilla.quorum.raft.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The fsyncs that Ratis 3.3.0 omits. It fsyncs log entries and its small files, but no directory, no truncated segment
 * and no snapshot received from the leader. Thread-safe, except that only the log worker may call {@link #syncLog}.
 */
public final class StorageSync {
    private final Path group;
    private final Path current;

    /** The segment files as of the last {@link #syncLog}, oldest segment first. */
    private List<Path> segments = List.of();

    private FileTime modified = FileTime.fromMillis(0);

    public StorageSync(Path group) {
        this.group = group;
        this.current = group.resolve("current");
    }

    /** At startup: Ratis treats all that it reads as durable, but after a process crash it may be only cached. */
    public void syncAll() throws IOException {
        syncTree(group);
    }

    /** Makes the renames of {@code raft-meta} (term and vote) and {@code raft-meta.conf} (voters) durable. */
    public void syncRenames() throws IOException {
        DurableFiles.syncDirectory(current);
    }

    /** Makes created, rolled, truncated and deleted segments durable. Opens no file if no segment changed that way. */
    public void syncLog() throws IOException {
        FileTime now = Files.getLastModifiedTime(current);
        // The modification time may be too coarse to show a roll, so also check that the last segment was not renamed.
        if (now.equals(modified) && !segments.isEmpty() && Files.exists(segments.get(segments.size() - 1))) {
            return;
        }
        List<Path> found = StoredLog.allSegments(current);
        for (Path segment : found) {
            if (!segments.contains(segment) && !segment.equals(found.get(found.size() - 1))) {
                DurableFiles.syncFile(segment); // it may have been truncated; Ratis fsyncs the last one
            }
        }
        DurableFiles.syncDirectory(current);
        segments = found;
        modified = now;
    }

    /** Call before Ratis replaces the old snapshots with the one that it has received into {@code tmp}. */
    public void syncReceivedSnapshot() throws IOException {
        syncTree(group.resolve("tmp"));
    }

    /** Makes the installation of a received snapshot durable, along with the term and voters that came with it. */
    public void syncInstalledSnapshot() throws IOException {
        DurableFiles.syncDirectory(group);
        syncRenames();
    }

    /**
     * Ratis replaces the snapshots with two renames. After a crash between them, this undoes the first; the new
     * snapshot was not acknowledged.
     */
    static void undoInterruptedInstall(Path group) throws IOException {
        Path snapshots = group.resolve("sm");
        if (StrictFiles.exists(snapshots)) {
            return;
        }
        List<Path> displaced;
        try (Stream<Path> files = Files.list(group)) {
            displaced = files.filter(file -> String.valueOf(file.getFileName()).startsWith("sm.tmp"))
                    .sorted()
                    .toList();
        }
        if (!displaced.isEmpty()) {
            Files.move(displaced.get(displaced.size() - 1), snapshots); // the names end in a timestamp
        }
    }

    private static void syncTree(Path root) throws IOException {
        List<Path> deepestFirst;
        try (Stream<Path> paths = Files.walk(root)) {
            // Closing any descriptor of Ratis's lock file would release the lock.
            deepestFirst = paths.filter(path -> !path.endsWith("in_use.lock"))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
        for (Path path : deepestFirst) {
            DurableFiles.syncFile(path);
        }
    }
}
