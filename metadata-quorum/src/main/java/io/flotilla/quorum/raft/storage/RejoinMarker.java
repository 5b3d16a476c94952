package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Marks the storage of a removed voter until it has been added again. Such storage must not be reopened: it may hold
 * only a prefix of the log, in which the node is still a voter.
 */
public final class RejoinMarker {
    private static final String FILE = "rejoin-in-progress";

    private RejoinMarker() {}

    public static boolean exists(Path directory) {
        return Files.exists(directory.resolve(FILE));
    }

    /** Discards what an earlier attempt has replicated. Call only once the voter's removal is committed. */
    public static void begin(RaftConfig config) throws IOException {
        DirectoryLock lock = DirectoryLock.take(config.directory());
        try (lock) {
            if (!exists(config.directory())) {
                new StoragePreflight(config).check(); // refuses storage of unknown origin
                DurableFiles.replace(config.directory().resolve(FILE), "");
            }
            StoragePreflight.deleteRecursively(config.raftDirectory());
            Files.deleteIfExists(config.identityFile());
        }
    }

    public static void finish(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FILE));
        DurableFiles.syncDirectory(directory);
    }
}
