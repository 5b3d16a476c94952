package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Marks the storage of a removed voter until it has been added again. Such storage may hold only a prefix of the log,
 * in which the node is still a voter. So the file has a log index between the removal and the addition, or is empty if
 * the storage is obsolete.
 */
public final class RejoinMarker {
    private static final String FILE = "rejoin-in-progress";

    private RejoinMarker() {}

    public static boolean exists(Path directory) throws IOException {
        return StrictFiles.exists(directory.resolve(FILE));
    }

    /** Makes the next start rejoin, whatever the storage holds. */
    public static void markObsolete(Path directory) throws IOException {
        DurableFiles.replace(directory.resolve(FILE), "");
    }

    /** Whether marked storage holds the configuration that added this node again, so that it is safe to reopen. */
    public static boolean holdsAddition(RaftConfig config) throws IOException {
        if (!exists(config.directory()) || !StoragePreflight.isFormatted(config.directory())) {
            return false;
        }
        String removedAt = Files.readString(config.directory().resolve(FILE));
        if (!removedAt.matches("-?\\d{1,18}")) {
            return false;
        }
        RecoveryMarker.refuseUnfinished(config.directory());
        DirectoryLock lock = DirectoryLock.take(config.directory());
        try (lock) {
            var preflight = new StoragePreflight(config);
            preflight.check();
            StoredLog log = StoredLog.replay(preflight.config().groupDirectory(), null);
            String self = Integer.toString(config.self().nodeId());
            return log.configurationIndex() > Long.parseLong(removedAt)
                    && log.voters().stream()
                            .anyMatch(voter -> voter.getId().toStringUtf8().equals(self));
        } catch (StorageRefusedException unusable) {
            return false;
        }
    }

    /** Discards what an earlier attempt has replicated. Call only once the voter's removal is committed. */
    public static void begin(RaftConfig config, long commitIndex) throws IOException {
        DirectoryLock lock = DirectoryLock.take(config.directory());
        try (lock) {
            if (!exists(config.directory())) {
                new StoragePreflight(config).check(); // refuses storage of unknown origin
            }
            markObsolete(config.directory());
            StoragePreflight.deleteRecursively(config.raftDirectory());
            Files.deleteIfExists(config.identityFile());
            DurableFiles.syncDirectory(config.directory());
            DurableFiles.replace(config.directory().resolve(FILE), Long.toString(commitIndex));
        }
    }

    public static void finish(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FILE));
        DurableFiles.syncDirectory(directory);
    }
}
