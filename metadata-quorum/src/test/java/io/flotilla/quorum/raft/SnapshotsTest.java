package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.RaftTuning.SnapshotPolicy;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When snapshots are taken, and how they are retained, loaded and installed on lagging followers. */
@Tag("slow")
@Tag("ci")
class SnapshotsTest {

    private static final int MEGABYTE = MetadataRaft.COMMAND_BYTES_MAX - 8;

    @TempDir
    Path directory;

    @Test
    void firstSnapshotIsTakenEarlyAndLoadedBeforeALeaderIsKnown() throws Exception {
        SnapshotPolicy afterThree = new SnapshotPolicy(3, Long.MAX_VALUE, 3_600_000, 0);
        try (Quorum quorum = Quorum.of(3, directory, Quorum.tuning(3, afterThree))) {
            for (int i = 0; i < 5; i++) {
                quorum.leader().apply("command " + i);
            }
            int id = quorum.leader().id();
            Await.until("a snapshot", () -> snapshots(quorum, id).size() == 1);
            quorum.stopAll();

            Member alone = quorum.start(id);

            assertThat(alone.raft().isLeader()).isFalse();
            assertThat(alone.core().commands()).startsWith("command 0", "command 1", "command 2");
        }
    }

    @Test
    void cleanShutdownTakesASnapshot() throws Exception {
        SnapshotPolicy never = new SnapshotPolicy(1_000_000, Long.MAX_VALUE, 3_600_000, 0);
        try (Quorum quorum = Quorum.of(3, directory, Quorum.tuning(3, never))) {
            int id = quorum.leader().id();
            quorum.leader().apply("a");
            quorum.leader().apply("b");
            assertThat(snapshots(quorum, id)).isEmpty();
            quorum.stopAll();

            Member alone = quorum.start(id);

            assertThat(alone.raft().isLeader()).isFalse();
            assertThat(alone.core().commands()).containsExactly("a", "b");
        }
    }

    @Test
    void snapshotsAreTakenByLogSizeAndThreeAreKept() throws Exception {
        SnapshotPolicy everyKilobyte = new SnapshotPolicy(1_000_000, 1_000, 3_600_000, 0);
        try (Quorum quorum = Quorum.of(1, directory, Quorum.tuning(1, everyKilobyte))) {
            for (int round = 1; round <= 5; round++) {
                int taken = round;
                quorum.leader().apply(round + "x".repeat(1_000));
                Await.until("snapshot " + round, () -> latestIndex(quorum) >= taken);
            }
            Await.until("three are kept", () -> snapshots(quorum, 1).size() == 3);
            assertThat(Directories.filesStartingWith(machineDirectory(quorum, 1), "snapshot."))
                    .allSatisfy(file -> assertThat(file.toString()).doesNotEndWith(".tmp"));
        }
    }

    @Test
    void snapshotIsTakenByTimeIfAnEntryWasApplied() throws Exception {
        SnapshotPolicy everyInstant = new SnapshotPolicy(1_000_000, Long.MAX_VALUE, 200, 0);
        try (Quorum quorum = Quorum.of(1, directory, Quorum.tuning(1, everyInstant))) {
            quorum.leader().apply("a");

            Await.until("a snapshot", () -> snapshots(quorum, 1).size() == 1);
        }
    }

    /** A same-thread pool finishes the write while Ratis is still handling the request that started it. */
    @Test
    void snapshotThatIsWrittenSynchronouslyIsStillPublished() throws Exception {
        SnapshotPolicy everyInstant = new SnapshotPolicy(1_000_000, Long.MAX_VALUE, 200, 0);
        RaftConfig config = Quorum.configOf(1, Quorum.freeVoters(1), directory, Quorum.tuning(1, everyInstant));
        try (TestRuntime runtime = new TestRuntime()) {
            RaftRuntime usual = runtime.get();
            RaftRuntime direct = new RaftRuntime(
                    MoreExecutors.newDirectExecutorService(), usual.timer(), usual.fatal(), usual.leadership());
            try (MetadataRaft raft = MetadataRaft.start(config, new JournalCore(), direct)) {
                Await.until("a leader", raft::isLeader);
                SubmitOutcome.Applied applied =
                        (SubmitOutcome.Applied) raft.barrier(Quorum.TIMEOUT).join();

                Path snapshot =
                        config.groupDirectory().resolve("sm/snapshot." + applied.term() + "_" + applied.index());
                Await.until("a snapshot", () -> Files.exists(snapshot));
            }
        }
    }

    @Test
    void aFollowerThatIsTooFarBehindGetsASnapshotAndThenTheLog() throws Exception {
        SnapshotPolicy everyEightMegabytes = new SnapshotPolicy(1_000_000, 8L << 20, 3_600_000, 0);
        try (Quorum quorum = Quorum.of(3, directory, Quorum.tuning(3, everyEightMegabytes))) {
            Member behind = quorum.followers().get(0);
            quorum.stop(behind);
            Member leader = quorum.leader();
            int count = 0;
            while (firstLogIndex(quorum, leader.id()) == 0) {
                leader.apply("%08d".formatted(count++) + "x".repeat(MEGABYTE));
            }
            List<String> before = leader.core().commands();

            Member back = quorum.start(behind.id());

            Await.until("the snapshot", () -> back.core().commands().size() >= before.size());
            leader.apply("afterwards");
            Await.until(
                    "the log", () -> back.core().commands().equals(leader.core().commands()));
            // Ratis deletes the log that the snapshot replaced asynchronously.
            Await.until("its own old log is gone", () -> firstLogIndexNow(quorum, back.id()) > 0);
            assertThat(back.stops()).isEmpty();
        }
    }

    @Test
    void corruptSnapshotFailsStartupOnceItsLogIsGone() throws Exception {
        SnapshotPolicy atOnce = new SnapshotPolicy(1, Long.MAX_VALUE, 3_600_000, 0);
        try (Quorum quorum = Quorum.of(1, directory, Quorum.tuning(1, atOnce))) {
            quorum.leader().apply("a");
            Await.until("a snapshot", () -> snapshots(quorum, 1).size() == 1);
            quorum.stop(quorum.leader());
            Path snapshot = snapshots(quorum, 1).get(0);
            byte[] bytes = Files.readAllBytes(snapshot);
            bytes[bytes.length - 1] ^= 1;
            Files.write(snapshot, bytes);
            Files.delete(quorum.config(1).groupDirectory().resolve("current/log_inprogress_0"));

            assertThatThrownBy(() -> quorum.start(1))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("does not match its digest")
                    .hasMessageContaining("add it again as a new voter");
        }
    }

    private static long latestIndex(Quorum quorum) {
        return snapshots(quorum, 1).stream()
                .map(file -> file.getFileName().toString())
                .mapToLong(name -> Long.parseLong(name.substring(name.indexOf('_') + 1)))
                .max()
                .orElse(-1);
    }

    /** Finished snapshots: those with a digest beside them. */
    private static List<Path> snapshots(Quorum quorum, int id) {
        try {
            return Directories.filesStartingWith(machineDirectory(quorum, id), "snapshot.").stream()
                    .filter(file -> Files.exists(file.resolveSibling(file.getFileName() + ".md5")))
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static Path machineDirectory(Quorum quorum, int id) {
        return quorum.config(id).groupDirectory().resolve("sm");
    }

    private static long firstLogIndexNow(Quorum quorum, int id) {
        try {
            return firstLogIndex(quorum, id);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static long firstLogIndex(Quorum quorum, int id) throws IOException {
        Path log = quorum.config(id).groupDirectory().resolve("current");
        return Directories.filesStartingWith(log, "log_").stream()
                .map(file -> file.getFileName().toString().split("[_-]"))
                .mapToLong(parts -> Long.parseLong(parts[1].equals("inprogress") ? parts[2] : parts[1]))
                .min()
                .orElseThrow();
    }
}
