package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.RaftConfig;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;

/**
 * Checks, before Ratis opens the storage, that this node can safely start with it. Ratis would silently format an
 * emptied disk, and the node could then vote twice in one term.
 */
public final class StoragePreflight {

    private RaftConfig config;

    public StoragePreflight(RaftConfig config) {
        this.config = config;
    }

    /** The configuration, with the quorum id from the storage if that is formatted. */
    public RaftConfig config() {
        return config;
    }

    /**
     * Checks identity and storage, makes the safe repairs, and returns how Ratis should open the storage.
     *
     * @throws StorageRefusedException when starting would endanger the cluster
     */
    public StartupOption check() throws IOException {
        RecoveryMarker.refuseUnfinished(config.directory());
        Files.createDirectories(config.raftDirectory());
        Optional<MetaProperties> found = MetaProperties.read(config.identityFile());
        found.filter(MetaProperties::formatted)
                .map(MetaProperties::identity)
                .filter(identity -> identity.clusterId().equals(config.self().clusterId()))
                .ifPresent(identity -> config = config.in(identity.quorumId()));
        refuseForeignGroups();
        if (found.isEmpty()) {
            refuseUnclaimedStorage();
            MetaProperties.fresh(config.self()).write(config.identityFile());
            return StartupOption.FORMAT;
        }
        MetaProperties meta = found.get();
        refuseForeignIdentity(meta.identity());
        if (!meta.formatted()) {
            // The first start was interrupted before the node could vote, so the storage holds nothing of value.
            MetaProperties.fresh(config.self()).write(config.identityFile());
            deleteRecursively(config.groupDirectory());
            return StartupOption.FORMAT;
        }
        refuseLostStorage();
        StorageSync.undoInterruptedInstall(config.groupDirectory());
        int open = OpenSegment.repairTail(config.groupDirectory().resolve("current"));
        StorageRepair.run(config.groupDirectory(), config.directory().resolve("corrupt"));
        StoredLog.dropBehindSnapshot(config.groupDirectory(), open);
        return StartupOption.RECOVER;
    }

    public static boolean isFormatted(Path directory) throws IOException {
        return MetaProperties.read(directory.resolve(RaftConfig.IDENTITY_FILE))
                .filter(MetaProperties::formatted)
                .isPresent();
    }

    /** Records that the storage exists; must be durable before the node may vote. */
    public void markFormatted() throws IOException {
        MetaProperties meta = MetaProperties.read(config.identityFile())
                .orElseThrow(
                        () -> new IOException(config.identityFile() + " disappeared while the node was starting."));
        if (!meta.formatted()) {
            DurableFiles.syncDirectory(config.raftDirectory());
            meta.asFormatted().write(config.identityFile());
        }
    }

    private void refuseForeignGroups() throws IOException {
        try (DirectoryStream<Path> groups = Files.newDirectoryStream(config.raftDirectory())) {
            for (Path group : groups) {
                if (StrictFiles.exists(group.resolve("current")) && !group.equals(config.groupDirectory())) {
                    throw new StorageRefusedException("Directory " + group + " belongs to a cluster other than '"
                            + config.self().clusterId()
                            + "', or to its pre-recovery quorum. Check cluster.id and metadata.log.dir; never share a"
                            + " directory between clusters.");
                }
            }
        }
    }

    private void refuseForeignIdentity(NodeIdentity found) throws StorageRefusedException {
        NodeIdentity self = config.self();
        if (!found.clusterId().equals(self.clusterId())) {
            throw new StorageRefusedException(config.identityFile() + " belongs to cluster '" + found.clusterId()
                    + "', but cluster.id is '" + self.clusterId() + "'. Check cluster.id and metadata.log.dir.");
        }
        if (found.nodeId() != self.nodeId()) {
            throw new StorageRefusedException(config.identityFile() + " belongs to node " + found.nodeId()
                    + ", but node.id is " + self.nodeId() + ". Check node.id and metadata.log.dir.");
        }
    }

    private void refuseUnclaimedStorage() throws IOException {
        if (hasRaftMeta()) {
            throw new StorageRefusedException("Raft storage " + config.groupDirectory() + " exists, but "
                    + config.identityFile() + " does not. Restore that file from a backup, or rebuild this node: "
                    + SnapshotFiles.REBUILD_ADVICE);
        }
    }

    private void refuseLostStorage() throws IOException {
        if (!hasRaftMeta()) {
            throw new StorageRefusedException(
                    config.identityFile() + " shows that this node has Raft storage, but " + config.groupDirectory()
                            + " holds none: a disk was lost, emptied or is not mounted. Voting with an empty log"
                            + " could lose entries that this node acknowledged. Remount the disk, or if it is lost: "
                            + SnapshotFiles.REBUILD_ADVICE);
        }
    }

    private boolean hasRaftMeta() throws IOException {
        return StrictFiles.exists(config.groupDirectory().resolve("current").resolve("raft-meta"));
    }

    static void deleteRecursively(Path directory) throws IOException {
        if (!StrictFiles.exists(directory)) {
            return;
        }
        List<Path> deepestFirst;
        try (Stream<Path> paths = Files.walk(directory)) {
            deepestFirst = paths.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : deepestFirst) {
            Files.delete(path);
        }
    }
}
