package io.flotilla.quorum.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.Directories;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.Quorum;
import io.flotilla.quorum.raft.QuorumChange;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.RaftTuning.SnapshotPolicy;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the order of the JVM's actual fsyncs, Ratis's included, as Flight Recorder reports them. */
@Tag("system")
class StorageSyncTest {
    private static final String GROUP = "raft/" + NodeIdentity.initialQuorumId(Quorum.CLUSTER);
    private static final SnapshotPolicy NEVER = new SnapshotPolicy(1_000_000, Long.MAX_VALUE, 3_600_000, 0);
    private static final SnapshotPolicy ALWAYS = new SnapshotPolicy(1, 1, 200, 0);

    private final Recording recording = new Recording();

    @TempDir
    Path directory;

    @AfterEach
    void closeRecording() {
        recording.close();
    }

    @Test
    void bothVotesAreDurableBeforeTheLeaderWritesItsLog() throws IOException {
        startRecording();
        Quorum.of(2, directory, Quorum.stableLeader()).close();

        List<String> election = fsyncs().stream()
                .takeWhile(path -> !path.contains("log_inprogress"))
                .toList();
        for (String node : List.of("node-1/", "node-2/")) {
            String current = node + GROUP + "/current";
            List<String> own =
                    election.stream().filter(path -> path.startsWith(current)).toList();
            int vote = own.lastIndexOf(current + "/raft-meta.tmp");
            assertThat(vote).as("the vote's fsync in %s", own).isNotNegative();
            // Creating the first segment may fsync the directory once more.
            assertThat(own.subList(vote + 1, own.size())).containsOnly(current).hasSizeLessThanOrEqualTo(2);
        }
    }

    @Test
    void aNewSegmentIsDurableBeforeItsFirstEntryIsAcknowledged() throws IOException {
        String current = "node-1/" + GROUP + "/current";
        String large = "x".repeat(MetadataRaft.COMMAND_BYTES_MAX);
        try (Quorum quorum = Quorum.of(1, directory, Quorum.tuning(1, NEVER))) {
            quorum.leader().apply("a");
            quorum.leader().apply("b");
            startRecording();
            while (Files.exists(directory.resolve(current + "/log_inprogress_0"))) {
                quorum.leader().apply(large);
            }

            List<String> fsyncs = fsyncs();
            String segment = directory
                    .relativize(Directories.filesStartingWith(directory.resolve(current), "log_inprogress_")
                            .get(0))
                    .toString();
            assertThat(fsyncs).containsSubsequence(segment, current, segment);
            assertThat(fsyncs).as("appends to an existing segment").containsOnlyOnce(current);
        }
    }

    @Test
    void anInstalledSnapshotIsDurableBeforeTheLogContinuesFromIt() throws IOException {
        try (Quorum quorum = Quorum.of(1, directory, Quorum.tuning(1, ALWAYS))) {
            purgeFirstSegment(quorum);
            Voter added = new Voter(2, "127.0.0.1", Quorum.freeVoters(1).get(0).port());
            quorum.join(added);
            startRecording();

            QuorumChange change =
                    quorum.leader().raft().addVoter(added, "127.0.0.1:9093").join();

            assertThat(change.succeeded()).as(change.detail()).isTrue();
            String group = "node-2/" + GROUP;
            assertThat(fsyncs().stream().takeWhile(path -> !path.startsWith(group + "/current/log_")))
                    .map(path ->
                            path.replaceAll("snapshot-[^/]+", "snapshot-ID").replaceAll("\\.\\d+_\\d+", ".N"))
                    .containsSubsequence(group + "/tmp/snapshot-ID/snapshot.N", group + "/tmp/snapshot-ID", group);
        }
    }

    @Test
    void aRestartFsyncsWhatACrashedProcessMayHaveLeftInThePageCache() throws IOException {
        try (Quorum quorum = Quorum.of(2, directory, Quorum.tuning(2, NEVER))) {
            int id = quorum.leader().id();
            quorum.stopAll();
            Path current = quorum.config(id).groupDirectory().resolve("current");
            Path segment =
                    Directories.filesStartingWith(current, "log_inprogress_").get(0);
            startRecording();

            quorum.start(id);

            assertThat(fsyncs())
                    .contains(
                            directory.relativize(segment).toString(),
                            directory.relativize(current).toString());
        }
    }

    @Test
    void aCrashBetweenTheRenamesOfAnInstallKeepsTheOldSnapshot() throws IOException {
        try (Quorum quorum = Quorum.of(1, directory, Quorum.tuning(1, ALWAYS))) {
            purgeFirstSegment(quorum);
            quorum.stopAll();
            Path snapshots = quorum.config(1).groupDirectory().resolve("sm");
            Files.move(snapshots, snapshots.resolveSibling("sm.tmp2026-01-01T00:00:00"));

            assertThat(quorum.start(1).core().commands()).startsWith("a");
        }
    }

    /** A new term closes the segment, and the next snapshot purges it. */
    private static void purgeFirstSegment(Quorum quorum) throws IOException {
        quorum.leader().apply("a");
        quorum.stopAll();
        quorum.start(1);
        quorum.leader().apply("b");
        Path current = quorum.config(1).groupDirectory().resolve("current");
        Await.until("the first segment is purged", () -> !Files.exists(current.resolve("log_0-1")));
    }

    private void startRecording() {
        recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
        recording.start();
    }

    /** The fsynced paths so far, relative to the test's directory, in order of completion. */
    private List<String> fsyncs() throws IOException {
        Path file = directory.resolve("fsyncs.jfr");
        recording.stop();
        recording.dump(file);
        return RecordingFile.readAllEvents(file).stream()
                .sorted(Comparator.comparing(RecordedEvent::getEndTime))
                .map(event -> Path.of(event.getString("path")))
                .filter(path -> path.startsWith(directory))
                .map(path -> directory.relativize(path).toString())
                .toList();
    }
}
