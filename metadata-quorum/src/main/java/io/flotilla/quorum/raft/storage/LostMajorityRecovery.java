package io.flotilla.quorum.raft.storage;

import io.flotilla.quorum.log.CapturedState;
import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.Voter;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * Recovers from the loss of a majority by making a stopped, surviving voter the only voter of a new quorum. The new
 * quorum has its own id, so that the lost voters are ignored if they return; otherwise they would treat this node as a
 * lagging follower and overwrite its log.
 *
 * <p>Holds the directory's lock from {@link #open} to {@link #close}.
 */
public final class LostMajorityRecovery implements AutoCloseable {

    private static final String STAGED = "raft.recovered";
    private static final String RAFT = "raft";

    private final Path directory;
    private final DirectoryLock lock;
    private MetaProperties meta;
    private @Nullable StoredLog log;

    private LostMajorityRecovery(Path directory, DirectoryLock lock, MetaProperties meta) {
        this.directory = directory;
        this.lock = lock;
        this.meta = meta;
    }

    /**
     * The state found in the surviving voter's directory.
     *
     * @param voters from the last configuration in its log
     * @param term of the last entry
     * @param index of the last entry
     * @param writtenAtMs time of the last write, milliseconds since the Unix epoch
     */
    public record Survivor(NodeIdentity identity, List<Voter> voters, long term, long index, long writtenAtMs) {
        public Survivor {
            voters = List.copyOf(voters);
        }

        /** Whether this node is the only voter. */
        public boolean isAlone() {
            return voters.size() == 1 && voters.get(0).id() == identity.nodeId();
        }
    }

    /** The last entry of a snapshot, and the highest term that its voter has seen. */
    public record Position(long term, long index, long termMax) {
        public static final Position FIRST = new Position(1, 1, 1);
    }

    /**
     * Locks the directory.
     *
     * @throws StorageRefusedException if it is in use or does not belong to a voter
     */
    public static LostMajorityRecovery open(Path directory) throws IOException {
        Path identity = directory.resolve(RaftConfig.IDENTITY_FILE);
        Optional<MetaProperties> meta;
        try {
            meta = MetaProperties.read(identity);
        } catch (StorageRefusedException corrupt) { // its message advises wiping the directory
            throw new StorageRefusedException(identity + " cannot be read. " + StoredLog.BACKUP_ADVICE);
        }
        if (meta.isEmpty() || !meta.get().formatted()) {
            throw new StorageRefusedException("There is no metadata log in " + directory + ": " + identity
                    + (meta.isEmpty() ? " does not exist" : " shows that this node never voted")
                    + ". Specify the node's metadata.log.dir, or __metadata in one of its log.dirs.");
        }
        return new LostMajorityRecovery(directory, DirectoryLock.take(directory), meta.get());
    }

    /**
     * Finishes a recovery that was interrupted.
     *
     * @return the backup of the old storage; empty if no recovery was in progress
     */
    public Optional<Path> finishInterrupted() throws IOException {
        Optional<RecoveryMarker> marker = RecoveryMarker.read(directory);
        return marker.isPresent() ? Optional.of(finish(marker.get())) : Optional.empty();
    }

    /** Replays the whole log into the core, including entries that may not have been committed. */
    public Survivor replay(ReplicatedCore core) throws IOException {
        RecoveryMarker.refuseUnfinished(directory);
        Path group = directory.resolve(RAFT).resolve(meta.identity().quorumId().toString());
        long writtenAtMs = lastWrittenMs(group.resolve("current"));
        StorageSync.undoInterruptedInstall(group);
        StoredLog read = StoredLog.replay(group, core);
        if (read.isEmpty()) {
            throw new StorageRefusedException("The metadata log in " + directory
                    + " is empty, so nothing can be recovered from this node. Choose another voter.");
        }
        log = read;
        return new Survivor(
                meta.identity(),
                read.voters().stream().map(LostMajorityRecovery::voter).toList(),
                read.term(),
                read.index(),
                writtenAtMs);
    }

    private static long lastWrittenMs(Path current) throws IOException {
        long latestMs = 0;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(current)) {
            for (Path file : files) {
                latestMs = Math.max(latestMs, Files.getLastModifiedTime(file).toMillis());
            }
        } catch (NoSuchFileException e) {
            throw new StorageRefusedException("There is no Raft log in " + current
                    + ", though this node had one: its disk was lost or is not mounted. Choose another voter.");
        }
        return latestMs;
    }

    private static Voter voter(RaftPeerProto peer) {
        return Voter.parse(peer.getId().toStringUtf8() + "@" + peer.getAddress());
    }

    /**
     * Creates a quorum with the survivor as its only voter. Call it after {@link #replay}.
     *
     * @param state the initial state, captured from the replayed core
     * @return the backup of the old storage
     */
    public Path createQuorum(UUID quorumId, CapturedState state) throws IOException {
        StoredLog read = Objects.requireNonNull(log, "the log must be replayed first");
        Path staged = directory.resolve(STAGED);
        StoragePreflight.deleteRecursively(staged);
        writeGroup(staged.resolve(quorumId.toString()), List.of(ownPeer(read)), state, position());
        DurableFiles.syncDirectory(staged);

        RecoveryMarker marker = new RecoveryMarker(quorumId, freeName());
        marker.write(directory);
        return finish(marker);
    }

    /**
     * Formats an empty metadata directory for one voter of a new quorum. All voters must get the same state and voters.
     * Call it after {@link #replay}.
     */
    public void formatVoter(Path target, NodeIdentity voter, List<Voter> voters, CapturedState state)
            throws IOException {
        formatVoter(target, voter, voters, state, position());
    }

    /** Likewise, without a surviving voter. */
    public static void formatVoter(
            Path target, NodeIdentity voter, List<Voter> voters, CapturedState state, Position at) throws IOException {
        List<RaftPeerProto> peers = voters.stream()
                .map(each -> RaftPeer.newBuilder()
                        .setId(Integer.toString(each.id()))
                        .setAddress(each.address())
                        .build()
                        .getRaftPeerProto())
                .toList();
        Path raft = target.resolve(RAFT);
        writeGroup(raft.resolve(voter.quorumId().toString()), peers, state, at);
        DurableFiles.syncDirectory(raft);
        MetaProperties.fresh(voter).asFormatted().write(target.resolve(RaftConfig.IDENTITY_FILE));
    }

    private Position position() {
        StoredLog read = Objects.requireNonNull(log, "the log must be replayed first");
        return new Position(read.term(), read.index(), read.termMax());
    }

    /** Writes Raft storage that has a snapshot, and no log. */
    private static void writeGroup(Path group, List<RaftPeerProto> peers, CapturedState state, Position at)
            throws IOException {
        Path current = Files.createDirectories(group.resolve("current"));
        Path machine = Files.createDirectories(group.resolve("sm"));

        Path snapshot = machine.resolve("snapshot." + at.term() + "_" + at.index());
        Path temporary = SnapshotFiles.temporary(snapshot);
        SnapshotFiles.publish(temporary, snapshot, SnapshotFiles.write(temporary, state));
        LogEntryProto configuration = LogEntryProto.newBuilder()
                .setTerm(at.term())
                .setIndex(at.index())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(peers))
                .build();
        DurableFiles.replace(current.resolve("raft-meta.conf"), configuration.toByteArray());
        DurableFiles.replace(current.resolve("raft-meta"), "term=" + (at.termMax() + 1) + "\nvotedFor=\n");
        DurableFiles.syncDirectory(group);
    }

    /** Returns this node, at its previous endpoint. */
    private RaftPeerProto ownPeer(StoredLog read) throws StorageRefusedException {
        String self = Integer.toString(meta.identity().nodeId());
        return read.voters().stream()
                .filter(voter -> voter.getId().toStringUtf8().equals(self))
                .findFirst()
                .orElseThrow(() -> new StorageRefusedException("Node " + self
                        + " is not among the voters in its own log, so it may lack committed entries. Choose one"
                        + " of the voters."));
    }

    /** Every step is idempotent, so an interrupted recovery can run this again. */
    private Path finish(RecoveryMarker marker) throws IOException {
        Path raft = directory.resolve(RAFT);
        Path staged = directory.resolve(STAGED);
        Path backup = directory.resolve(marker.backup());
        if (StrictFiles.exists(staged)) {
            if (StrictFiles.exists(raft)) {
                Files.move(raft, backup);
                DurableFiles.syncDirectory(directory);
            }
            DurableFiles.replace(
                    backup.resolve(RaftConfig.IDENTITY_FILE),
                    Files.readAllBytes(directory.resolve(RaftConfig.IDENTITY_FILE)));
            Files.move(staged, raft);
            DurableFiles.syncDirectory(directory);
        }
        meta = meta.recoveredIn(marker.quorumId());
        meta.write(directory.resolve(RaftConfig.IDENTITY_FILE));
        RejoinMarker.finish(directory);
        HaltMarker.delete(directory);
        RecoveryMarker.delete(directory);
        return backup;
    }

    private String freeName() throws IOException {
        int number = 1;
        while (StrictFiles.exists(directory.resolve(backupName(number)))) {
            number++;
        }
        return backupName(number);
    }

    private static String backupName(int number) {
        return "raft.before-recovery-" + number;
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
