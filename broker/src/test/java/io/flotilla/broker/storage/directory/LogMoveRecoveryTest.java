package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Startup recovery of log moves between three directories, some of which fail or are temporarily absent. */
class LogMoveRecoveryTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private final SimulatedDisk a = new SimulatedDisk("/data/a");
    private final SimulatedDisk b = new SimulatedDisk("/data/b");
    private final SimulatedDisk c = new SimulatedDisk("/data/c");
    private final Map<SimulatedDisk, LogDirectory> directories = new HashMap<>();

    /** Restarts with these log.dirs, and returns whether a move must be resumed. */
    private boolean start(SimulatedDisk... logDirs) {
        List.of(a, b, c).forEach(SimulatedDisk::kill);
        directories.clear();
        var opened = Stream.of(logDirs).map(this::open).toList();
        return !LogMoveRecovery.recover(opened).isEmpty();
    }

    /** Restarts with these log.dirs, one of which fails during recovery. */
    private void startWithout(SimulatedDisk broken, SimulatedDisk... logDirs) {
        List.of(a, b, c).forEach(SimulatedDisk::kill);
        directories.clear();
        var opened = Stream.of(logDirs).map(this::open).toList();
        broken.failSyncs(true);
        LogMoveRecovery.recover(opened);
        broken.failSyncs(false);
        assertThat(in(broken).health().isOffline()).isTrue();
    }

    private LogDirectory open(SimulatedDisk disk) {
        var id = new DirectoryId(new UUID(7, disk.name().hashCode()));
        var settings = new DirectorySettings("cluster", 1, id, LogOnDisk.SMALL);
        directories.put(disk, LogDirectory.open(disk, settings, Runnable::run, failure -> {}));
        return in(disk);
    }

    private LogDirectory in(SimulatedDisk disk) {
        return Objects.requireNonNull(directories.get(disk), disk.name());
    }

    private void create(SimulatedDisk disk) {
        in(disk).create(Map.of(ID, "orders"));
        append(in(disk).openLog(ID), disk);
    }

    private void append(PartitionLog log, SimulatedDisk disk) {
        for (int i = 0; i < 10; i++) {
            log.appendAsLeader(Batches.ofBytes(200), 0, 10);
        }
        in(disk).flusher().submit(log.beginSync(), log::completeSync);
    }

    private LogMove begin(SimulatedDisk from, SimulatedDisk to) {
        return LogMove.begin(in(from), in(to), new LogMove.NamedPartition(ID, "orders"), LogSettings.NONE);
    }

    /** Completes a move, but does not clean up the source. */
    private void move(SimulatedDisk from, SimulatedDisk to) {
        var log = PausedLog.of(in(from).openLogs().get(ID));
        assertThat(begin(from, to).finish(log, LogMove.PAUSED_BYTES_MAX, 0, () -> true))
                .isTrue();
    }

    /** Commits a move in the source, but fails the destination before it promotes the future log. */
    private void leave(SimulatedDisk from, SimulatedDisk to) {
        var log = PausedLog.of(in(from).openLogs().get(ID));
        var move = begin(from, to);
        assertThatThrownBy(() -> move.finish(log, LogMove.PAUSED_BYTES_MAX, 0, () -> {
                    to.failSyncs(true);
                    return true;
                }))
                .isInstanceOf(DiskException.class);
        to.failSyncs(false);
    }

    private void assertOnlyIn(SimulatedDisk disk, long logEnd) {
        directories.forEach((other, directory) -> {
            assertThat(directory.logs()).isEqualTo(other == disk ? List.of(ID) : List.of());
            assertThat(directory.lost()).isEmpty();
            assertThat(filesOf(other)).isEqualTo(other == disk ? 1 : 0);
        });
        assertThat(in(disk).openLog(ID).logEnd()).isEqualTo(logEnd);
    }

    private static long filesOf(SimulatedDisk disk) {
        return disk.list("").stream().filter(name -> name.startsWith("orders")).count();
    }

    @Test
    void committedMoveCompletesEvenIfAnUnrelatedDirectoryFails() {
        start(a, b, c);
        create(a);
        leave(a, b);
        startWithout(c, c, a, b);
        assertOnlyIn(b, 10);
    }

    @Test
    void failedSourceDoesNotReclaimAMovedLog() {
        start(a, b);
        create(a);
        move(a, b);
        startWithout(a, a, b);
        assertThat(in(a).logs()).isEmpty();
        assertThat(in(b).logs()).containsExactly(ID);

        start(a, b);
        assertOnlyIn(b, 10);
    }

    @Test
    void sourceReportsAMovedLogAsLostOnceItsFailedDestinationIsRemoved() {
        start(a, b);
        create(a);
        move(a, b);
        startWithout(b, a, b);
        assertThat(in(b).logs()).containsExactly(ID);
        assertThat(in(a).logs()).isEmpty();
        assertThat(in(a).lost()).isEmpty();
        in(a).create(Map.of(new PartitionId(ID.topic(), 1), "more")); // writes the catalogue

        start(a);
        assertThat(in(a).lost()).containsExactly(ID);
    }

    @Test
    void moveThatCannotCompleteAtOneStartCompletesAtTheNext() {
        start(a, b, c);
        create(a);
        begin(a, c);
        leave(a, b);
        startWithout(a, c, b, a); // the source's commit may not be durable
        assertThat(in(a).logs()).as("lost with its directory").containsExactly(ID);
        assertThat(in(b).logs()).isEmpty();

        start(c, b, a);
        assertOnlyIn(b, 10);
    }

    /** The first directory was absent during the second move. */
    @Test
    void afterTwoCommittedMovesTheLogIsInTheDestinationOfTheSecond() {
        start(a, b);
        create(a);
        move(a, b);
        start(b, c);
        append(in(b).openLog(ID), b);
        leave(b, c);
        start(b, a, c);
        assertOnlyIn(c, 20);
    }

    @Test
    void logWhoseFinalDestinationIsAbsentIsReportedLostOnce() {
        start(a, b);
        create(a);
        move(a, b);
        start(b, c);
        in(b).openLog(ID);
        leave(b, c);
        start(a, b);
        assertThat(Stream.of(a, b).flatMap(disk -> in(disk).lost().stream())).containsExactly(ID);
        assertThat(Stream.of(a, b).flatMap(disk -> in(disk).logs().stream())).containsExactly(ID);

        start(a, b, c);
        assertOnlyIn(c, 10);
    }

    @Test
    void partialCopyIsNotMistakenForTheResultOfAnEarlierMove() {
        start(a, b);
        create(a);
        move(a, b);
        start(b, c);
        in(b).openLog(ID);
        move(b, c);
        start(b, c);
        in(c).openLog(ID);
        begin(c, b);
        assertThat(start(a, b, c)).as("the last move is resumed").isTrue();
        assertThat(in(a).logs()).isEmpty();
        assertThat(in(b).logs()).isEmpty();
        assertThat(in(c).openLog(ID).logEnd()).isEqualTo(10);
    }
}
