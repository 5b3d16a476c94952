package io.flotilla.quorum.raft;

import io.flotilla.quorum.log.CapturedState;
import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.config.RaftTuning.SnapshotPolicy;
import io.flotilla.quorum.raft.storage.SnapshotFiles;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes snapshots in two steps: the pool writes an immutable capture, then the apply thread publishes it by renaming.
 */
final class Snapshots {

    private static final Logger LOG = LoggerFactory.getLogger(Snapshots.class);

    /** For the final snapshot; the same retention that Ratis applies after the snapshots that it triggers. */
    private static final SnapshotRetentionPolicy RETENTION = new SnapshotRetentionPolicy() {
        @Override
        public int getNumSnapshotsRetained() {
            return RaftSettings.SNAPSHOTS_KEPT;
        }
    };

    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private final SnapshotPolicy policy;
    private final Executor pool;
    private final AtomicBoolean preparing = new AtomicBoolean();
    private final AtomicReference<@Nullable Prepared> prepared = new AtomicReference<>();

    /** Asks Ratis to call takeSnapshot, which publishes the file. */
    private volatile Runnable publicationRequest = () -> {};

    private final AtomicLong entriesSince = new AtomicLong();
    private final AtomicLong bytesSince = new AtomicLong();

    /** A complete, synced file under its temporary name. */
    private record Prepared(Path file, MD5Hash digest, TermIndex at) {}

    Snapshots(SnapshotPolicy policy, Executor pool) {
        this.policy = policy;
        this.pool = pool;
    }

    void open(RaftStorage raftStorage) throws IOException {
        storage.init(raftStorage);
        SnapshotFiles.deleteLeftovers(
                raftStorage.getStorageDir().getStateMachineDir().toPath());
    }

    void whenPrepared(Runnable request) {
        publicationRequest = request;
    }

    SimpleStateMachineStorage storage() {
        return storage;
    }

    /** The newest snapshot on disk, including one that was just received from the leader. */
    @Nullable
    SingleFileSnapshotInfo latest() {
        return storage.loadLatestSnapshot();
    }

    /** Reads a snapshot into the core, after comparing it with its digest. */
    void load(SingleFileSnapshotInfo snapshot, ReplicatedCore core) throws IOException {
        Path file = snapshot.getFile().getPath();
        if (!snapshot.hasMd5()) {
            throw new IOException("Snapshot " + file + " has no digest file, so it may be incomplete. "
                    + SnapshotFiles.REBUILD_ADVICE);
        }
        if (!MD5FileUtil.computeMd5ForFile(file.toFile())
                .equals(snapshot.getFile().getFileDigest())) {
            throw new IOException("Snapshot " + file + " does not match its digest: the file is corrupt. "
                    + SnapshotFiles.REBUILD_ADVICE);
        }
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
            core.load(in);
        }
        resetCounters();
    }

    void applied(int bytes) {
        entriesSince.incrementAndGet();
        bytesSince.addAndGet(bytes);
    }

    boolean isDue() {
        return !preparing.get()
                && (bytesSince.get() >= policy.logBytes()
                        || (entriesSince.get() >= policy.firstAfterEntries() && storage.getLatestSnapshot() == null));
    }

    /** Whether a written snapshot awaits publication. */
    boolean isPrepared() {
        return prepared.get() != null;
    }

    /** Whether any entry was applied since the last snapshot. */
    boolean hasNewEntries() {
        return entriesSince.get() > 0;
    }

    /** See {@link FreeSpace#isSavedBy}. */
    boolean wouldSave(FreeSpace space) {
        SingleFileSnapshotInfo newest = storage.getLatestSnapshot();
        return space.isSavedBy(
                bytesSince.get(), newest == null ? 0 : newest.getFile().getFileSize());
    }

    /** Starts writing a snapshot unless one is in progress. The state must have been captured at {@code at}. */
    void prepare(CapturedState state, TermIndex at) {
        if (at.getIndex() < 0 || !preparing.compareAndSet(false, true)) {
            return;
        }
        resetCounters();
        try {
            pool.execute(() -> {
                if (write(state, at)) {
                    publicationRequest.run();
                }
            });
        } catch (RejectedExecutionException closing) {
            preparing.set(false);
        }
    }

    /**
     * Writes and publishes a snapshot at shutdown, so that the next start need not replay the log, which takes seconds
     * for 10,000 partitions. The state must have been captured at {@code at}.
     */
    void takeFinal(CapturedState state, TermIndex at) throws IOException {
        if (hasNewEntries() && at.getIndex() >= 0 && preparing.compareAndSet(false, true) && write(state, at)) {
            publish();
            storage.cleanupOldSnapshots(RETENTION);
        }
    }

    /** On failure, deletes the partial file and returns false. */
    private boolean write(CapturedState state, TermIndex at) {
        Path file = SnapshotFiles.temporary(
                storage.getSnapshotFile(at.getTerm(), at.getIndex()).toPath());
        try {
            prepared.set(new Prepared(file, SnapshotFiles.write(file, state), at));
        } catch (IOException | RuntimeException e) {
            LOG.error("Writing a snapshot at {} failed; retrying when the next one is due", at, e);
            SnapshotFiles.deleteQuietly(file);
            preparing.set(false);
            return false;
        }
        return true;
    }

    /** Renames the prepared snapshot into place. Returns null if there is none, or a newer one was installed. */
    @Nullable
    TermIndex publish() throws IOException {
        Prepared ready = prepared.getAndSet(null);
        if (ready == null) {
            return null;
        }
        try {
            SingleFileSnapshotInfo newest = storage.getLatestSnapshot();
            if (newest != null && newest.getIndex() >= ready.at().getIndex()) {
                SnapshotFiles.deleteQuietly(ready.file());
                return null;
            }
            Path file = storage.getSnapshotFile(ready.at().getTerm(), ready.at().getIndex())
                    .toPath();
            SnapshotFiles.publish(ready.file(), file, ready.digest());
            storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file, ready.digest()), ready.at()));
            return ready.at();
        } finally {
            preparing.set(false);
        }
    }

    private void resetCounters() {
        entriesSince.set(0);
        bytesSince.set(0);
    }
}
