package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.model.disk.Inodes;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.quorum.raft.config.RaftTuning.ElectionTiming;
import io.flotilla.quorum.raft.config.RaftTuning.SnapshotPolicy;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Low disk space is detected before the disk is full, and the log is then purged early. */
class FreeSpaceTest {

    private static final long MIB = 1 << 20;

    /** A free space threshold that no disk can meet. */
    private static final long NEVER_ENOUGH = Long.MAX_VALUE / 4;

    @TempDir
    Path directory;

    @Test
    void shortageReportsTheLimitAndEndsWithHysteresis() {
        FreeSpace space = new FreeSpace(directory, 80 * MIB);

        space.update(80 * MIB);
        assertThat(space.shortage()).isEmpty();

        space.update(79 * MIB);
        assertThat(space.shortage())
                .hasValueSatisfying(logged -> assertThat(logged)
                        .contains("79 MiB")
                        .contains(directory.toString())
                        .contains("metadata.log.free.bytes.min (80 MiB)"));

        space.update(89 * MIB);
        assertThat(space.isShort()).isTrue();
        space.update(90 * MIB);
        assertThat(space.isShort()).isFalse();
    }

    @Test
    void freeSpaceIsReadFromTheFileSystem() {
        FreeSpace enough = new FreeSpace(directory, 1);
        FreeSpace tooLittle = new FreeSpace(directory, NEVER_ENOUGH);

        enough.refresh();
        tooLittle.refresh();

        assertThat(enough.isShort()).isFalse();
        assertThat(tooLittle.isShort()).isTrue();
    }

    @Test
    void spareInodesAreFreedOnDemandAndHalfOfThemOnlyForAStart() throws Exception {
        long[] takenByOthers = {0};
        Path spare = directory.resolve("metadata-ballast-inodes");
        LongSupplier held = () -> Files.exists(spare) ? spare.toFile().list().length : 0;
        FreeSpace space =
                new FreeSpace(directory, 1, any -> new Inodes(200, 200 - takenByOthers[0] - held.getAsLong()));
        space.refresh();
        assertThat(space.shortage()).isEmpty();

        for (int expected : new int[] {24, 16, 16}) {
            takenByOthers[0] = 200 - held.getAsLong();
            space.refresh();
            assertThat(held.getAsLong()).isEqualTo(expected);
        }
        assertThat(space.shortage().orElseThrow()).contains("Only 0 inodes are free", directory.toString());
        space.releaseInodesForStart();
        assertThat(held.getAsLong()).isEqualTo(8);

        takenByOthers[0] = 0;
        space.refresh();
        assertThat(space.shortage()).isEmpty();
        assertThat(held.getAsLong()).isEqualTo(32);
    }

    @Test
    void ballastIsAdjustedAlthoughTheSpareInodesCannotBeCreated() throws Exception {
        Files.createFile(directory.resolve("metadata-ballast-inodes")); // fails the mkdir, as a full disk does

        new FreeSpace(directory, 1, any -> new Inodes(200, 200)).refresh();

        assertThat(directory.resolve("metadata-ballast")).exists();
    }

    @Test
    void failingCheckIsLoggedOncePerOutage() throws Exception {
        Path gone = directory.resolve("gone");
        FreeSpace space = new FreeSpace(gone, 1);
        Logger log = (Logger) LoggerFactory.getLogger(FreeSpace.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        log.setLevel(Level.INFO);
        log.addAppender(logged);
        try {
            space.refresh();
            space.refresh();
            assertThat(logged.list).extracting(ILoggingEvent::getLevel).containsExactly(Level.WARN);

            Files.createDirectory(gone);
            space.refresh();
            space.refresh();
            assertThat(logged.list).extracting(ILoggingEvent::getLevel).containsExactly(Level.WARN, Level.INFO);

            Files.delete(gone.resolve("metadata-ballast"));
            Files.delete(gone);
            space.refresh();
            space.refresh();
            assertThat(logged.list)
                    .extracting(ILoggingEvent::getLevel)
                    .containsExactly(Level.WARN, Level.INFO, Level.WARN);
        } finally {
            log.detachAppender(logged);
            log.setLevel(null); // inherit the level again
        }
    }

    @Test
    void earlySnapshotNeedsTwiceItsSizeFreeAndEnoughLogToPurge() {
        FreeSpace space = new FreeSpace(directory, 80 * MIB);
        assertThat(space.isSavedBy(100 * MIB, 0)).isFalse(); // there is room

        space.update(40 * MIB);
        assertThat(space.isSavedBy(MIB, 0)).isTrue();
        assertThat(space.isSavedBy(MIB - 1, 0)).isFalse();
        assertThat(space.isSavedBy(2 * MIB, 16 * MIB)).isTrue();
        assertThat(space.isSavedBy(2 * MIB - 1, 16 * MIB)).isFalse();
        assertThat(space.isSavedBy(100 * MIB, 20 * MIB)).isTrue();
        assertThat(space.isSavedBy(100 * MIB, 20 * MIB + 1)).isFalse();
    }

    @Test
    void whileSpaceIsShortTheLogIsSnapshottedAndDeletedEarly() throws Exception {
        // With enough space, this policy would take no snapshot and retain 20,000 entries.
        SnapshotPolicy late = new SnapshotPolicy(1_000_000, Long.MAX_VALUE, 3_600_000, 20_000);
        RaftTuning tuning = new RaftTuning(new ElectionTiming(100, 200), late, NEVER_ENOUGH);
        try (Quorum quorum = Quorum.of(1, directory, tuning)) {
            Member member = quorum.leader();
            assertThat(member.raft().spaceShortage()).isPresent();
            String megabyte = "x".repeat(MetadataRaft.COMMAND_BYTES_MAX);
            for (int i = 0; i < 20; i++) { // one log segment, and enough of the next for another snapshot
                member.apply(megabyte);
            }

            Await.until("the first segment is gone", () -> firstLogIndex(quorum) > 0);
            assertThat(member.apply("one more")).isEqualTo("21");
            assertThat(member.stops()).isEmpty();
        }
    }

    @Test
    void soleVoterThatCannotStoreItsVoteStopsAndNamesTheShortage() throws Exception {
        RaftConfig stopped;
        try (Quorum quorum = Quorum.of(1, directory)) {
            quorum.leader().apply("in the final snapshot");
            stopped = quorum.config(1);
        }
        RaftTuning low =
                new RaftTuning(stopped.tuning().election(), stopped.tuning().snapshots(), NEVER_ENOUGH);
        JournalCore core = new JournalCore() {
            @Override
            public void load(InputStream in) throws IOException { // after Ratis has deleted its temporary files
                super.load(in);
                Files.createDirectories(stopped.groupDirectory().resolve("current/raft-meta.tmp/obstacle"));
            }
        };

        try (TestRuntime runtime = new TestRuntime();
                MetadataRaft raft = MetadataRaft.start(
                        Quorum.configOf(1, stopped.voters(), stopped.directory(), low), core, runtime.get())) {
            Await.until("the node stops", () -> !runtime.stops().isEmpty());
            assertThat(runtime.stops().get(0)).contains("cannot store its vote", "metadata.log.free.bytes.min");
            assertThat(raft.isLeader()).isFalse();
        }
    }

    private static long firstLogIndex(Quorum quorum) {
        try {
            List<Path> segments = Directories.filesStartingWith(
                    quorum.config(1).groupDirectory().resolve("current"), "log_");
            return segments.stream()
                    .map(file -> file.getFileName().toString().split("[_-]"))
                    .mapToLong(parts -> Long.parseLong(parts[1].equals("inprogress") ? parts[2] : parts[1]))
                    .min()
                    .orElse(0);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
