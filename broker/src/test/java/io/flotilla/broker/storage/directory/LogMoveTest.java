package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Moving a log to another directory, with failures at each step. */
class LogMoveTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);

    private final SimulatedDisk firstDisk = new SimulatedDisk("/data/1");
    private final SimulatedDisk secondDisk = new SimulatedDisk("/data/2");
    private final List<DiskException> failures = new ArrayList<>();
    private LogDirectory first = open(firstDisk, 1);
    private LogDirectory second = open(secondDisk, 2);
    private PartitionLog log = create();

    private LogDirectory open(SimulatedDisk disk, int number) {
        var settings = new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, number)), LogOnDisk.SMALL);
        return LogDirectory.open(disk, settings, Runnable::run, failures::add);
    }

    private PartitionLog create() {
        first.create(Map.of(ID, "orders"));
        return first.openLog(ID);
    }

    private void write(int batches) {
        for (int i = 0; i < batches; i++) {
            log.appendAsLeader(Batches.ofBytes(200), 0, 10);
        }
        first.flusher().submit(log.beginSync(), log::completeSync);
    }

    private LogMove begin() {
        return LogMove.begin(first, second, new LogMove.NamedPartition(ID, "orders"), LogSettings.NONE);
    }

    private boolean finish(LogMove move) {
        return move.finish(PausedLog.of(log), LogMove.PAUSED_BYTES_MAX, 0, () -> true);
    }

    private static List<ByteBuffer> content(PartitionLog log) {
        return LogOnDisk.content(log.view(), log.logStart(), Integer.MAX_VALUE);
    }

    private void restart() {
        firstDisk.kill();
        secondDisk.kill();
        first = open(firstDisk, 1);
        second = open(secondDisk, 2);
    }

    @Test
    void movedLogKeepsItsRecordsOffsetsAndProducerState() {
        log.appendAsLeader(Batches.from(7, 0, 0, 3), 0, 10);
        write(30);
        log.updateHighWatermark(20);
        log.advanceLogStart(12);
        var before = content(log);
        var reader = log.view();
        var held = reader.read(12, 1_000, 33);
        var move = begin();

        assertThat(finish(move)).isTrue();
        move.cleanUp();

        assertThat(content(move.copy())).isEqualTo(before);
        assertThat(move.copy().offsets()).isEqualTo(new LogOffsets(12, 33, 20));
        assertThat(move.copy().producers().check(Batches.view(Batches.from(7, 0, 0, 3))))
                .as("producer state of deleted records")
                .isEqualTo(new SequenceCheckResult.Duplicate(0, 2));
        assertThat(first.holds(ID)).isFalse();
        assertThat(second.holds(ID)).isTrue();
        assertThat(firstDisk.list("")).noneMatch(name -> name.startsWith("orders"));
        assertThat(held.copy().remaining()).isPositive();
        held.close();
        assertThatThrownBy(() -> reader.read(12, 1_000, 33)).isInstanceOf(LogTruncatedException.class);
    }

    @Test
    void anEmptyLogMovesWithoutAFolder() {
        assertThat(finish(begin())).isTrue();
        assertThat(second.holds(ID)).isTrue();
        restart();
        assertThat(LogMoveRecovery.recover(List.of(first, second))).isEmpty();
        assertThat(second.lost()).isEmpty();
        assertThat(second.openLog(ID).logEnd()).isZero();
    }

    @Test
    void bulkOfTheLogIsCopiedBeforeThePause() {
        write(30);
        var move = begin();
        assertThat(move.copyNext(log, 1_000))
                .as("before the copy is matched with the log")
                .isZero();
        assertThat(move.finish(PausedLog.of(log), 1_000, 0, () -> true)).isFalse();
        while (move.copyNext(log, 1_000) > 0) {
            write(0);
        }
        assertThat(move.copy().logEnd()).isEqualTo(log.logEnd());
        write(1);
        assertThat(finish(move)).isTrue();
        assertThat(move.copy().logEnd()).isEqualTo(31);
    }

    @Test
    void fullDestinationLeavesTheSourceUnchanged() {
        write(30);
        var move = begin();
        secondDisk.limitFreeBytes(2_000);
        assertThatThrownBy(() -> finish(move))
                .isInstanceOfSatisfying(
                        DiskException.class, e -> assertThat(e.isFull()).isTrue());
        write(1);
        assertThat(first.holds(ID)).isTrue();
        assertThat(move.isDone()).isFalse();
        secondDisk.limitFreeBytes(Long.MAX_VALUE);
        assertThat(finish(move)).isTrue();
        assertThat(move.copy().logEnd()).isEqualTo(31);
        assertThat(failures).isEmpty();
    }

    @Test
    void fullSourceCannotCommitTheMove() {
        write(3);
        var move = begin();
        firstDisk.limitFreeBytes(10);
        assertThatThrownBy(() -> finish(move)).isInstanceOf(DiskException.class);
        assertThat(move.isDone()).isFalse();
        assertThat(second.holds(ID)).isFalse();
        firstDisk.limitFreeBytes(Long.MAX_VALUE);
        write(1);
        assertThat(finish(move)).isTrue();
        assertThat(failures).isEmpty();
    }

    @Test
    void moveIsRolledBackIfTheDestinationFillsAfterTheCommit() {
        for (int batches : List.of(0, 3)) { // without a folder, and with one
            write(batches);
            var move = begin();
            assertThatThrownBy(() -> move.finish(PausedLog.of(log), LogMove.PAUSED_BYTES_MAX, 0, () -> {
                        secondDisk.limitFreeBytes(10);
                        return true;
                    }))
                    .isInstanceOfSatisfying(
                            DiskException.class, e -> assertThat(e.isFull()).isTrue());
            secondDisk.limitFreeBytes(Long.MAX_VALUE);
            assertThat(failures).isEmpty();
            assertThat(move.isDone()).isFalse();
            assertThat(second.holds(ID)).isFalse();
            write(1);
            long end = log.logEnd();

            restart();
            assertThat(LogMoveRecovery.recover(List.of(first, second))).isEqualTo(Map.of(ID, second));
            assertThat(first.lost()).isEmpty();
            log = first.openLog(ID);
            assertThat(log.logEnd()).isEqualTo(end);
        }
        assertThat(finish(begin())).isTrue();
    }

    /** Deleting a large log holds a directory's lock for a long time, and a committed pause cannot time out. */
    @Test
    void moveTakesBothDirectoryLocksBeforeItCommits() throws InterruptedException {
        write(3);
        var move = begin();
        for (var busy : List.of(first, second)) {
            var decided = new AtomicBoolean();
            var paused = PausedLog.of(log);
            var mover = new Thread(() -> move.finish(paused, LogMove.PAUSED_BYTES_MAX, 0, () -> {
                decided.set(true);
                return false;
            }));
            synchronized (busy) {
                mover.start();
                while (mover.getState() != Thread.State.BLOCKED) {
                    assertThat(mover.isAlive()).isTrue();
                    Thread.onSpinWait();
                }
                assertThat(decided).isFalse();
            }
            mover.join();
            assertThat(decided).isTrue();
        }
    }

    @Test
    void failedDestinationLeavesTheSourceOnline() {
        write(30);
        var move = begin();
        secondDisk.failSyncs(true);
        assertThatThrownBy(() -> finish(move)).isInstanceOf(DiskException.class);
        assertThat(second.health().isOffline()).isTrue();
        assertThat(first.health().isOffline()).isFalse();
        assertThat(first.holds(ID)).isTrue();
        assertThat(move.isDone()).isFalse();
    }

    /** The destination fails after the source has committed the move, and before the future log is promoted. */
    @Test
    void logOfACommittedMoveIsLostUntilItsDestinationReturns() {
        write(30);
        var move = begin();
        assertThatThrownBy(() -> move.finish(PausedLog.of(log), LogMove.PAUSED_BYTES_MAX, 0, () -> {
                    secondDisk.failSyncs(true);
                    return true;
                }))
                .isInstanceOf(DiskException.class);
        assertThat(move.isDone()).isTrue();
        assertThat(second.health().isOffline()).isTrue();

        firstDisk.kill();
        first = open(firstDisk, 1);
        assertThat(LogMoveRecovery.recover(List.of(first))).isEmpty();
        assertThat(first.lost()).as("the copy may have more").containsExactly(ID);
        first.close();

        secondDisk.failSyncs(false);
        restart();
        assertThat(LogMoveRecovery.recover(List.of(first, second))).isEmpty();
        assertThat(first.lost()).isEmpty();
        assertThat(first.holds(ID)).isFalse();
        assertThat(second.openLog(ID).logEnd()).isEqualTo(30);
    }

    @Test
    void logLostInAMoveCanBeReplacedInItsSource() {
        write(3);
        first.futureLogs.commitMove(ID, second.id());
        restart();
        LogMoveRecovery.recover(List.of(first));
        assertThat(first.replaceLost(ID, "orders")).isPresent();
        first.openLog(ID).appendAsLeader(Batches.at(1), 1, 10);
        restart();
        assertThat(LogMoveRecovery.recover(List.of(first))).isEmpty();
        assertThat(first.lost()).isEmpty();
    }

    @Test
    void moveResumesFromItsPartialCopyAfterARestart() {
        write(30);
        var move = begin();
        move.finish(PausedLog.of(log), 1_000, 0, () -> true);
        move.copyNext(log, 3_000);
        long copied = move.copy().logEnd();
        restart();

        assertThat(LogMoveRecovery.recover(List.of(first, second))).isEqualTo(Map.of(ID, second));
        log = first.openLog(ID);
        assertThat(copied).isPositive();
        var again = begin();
        assertThat(again.copy().logEnd()).isEqualTo(copied);
        again.abort();
        restart();
        assertThat(LogMoveRecovery.recover(List.of(first, second))).isEmpty();
        assertThat(secondDisk.list("")).noneMatch(name -> name.startsWith("orders"));
    }

    @Test
    void aFutureLogWhoseSourceIsMissingIsKeptUnderAnotherName() {
        write(3);
        begin().finish(PausedLog.of(log), 1_000, 0, () -> false);
        restart();
        assertThat(LogMoveRecovery.recover(List.of(second))).isEmpty();
        assertThat(second.holds(ID)).isFalse();
        assertThat(secondDisk.list("")).anyMatch(name -> name.endsWith(".copy-1"));
    }
}
