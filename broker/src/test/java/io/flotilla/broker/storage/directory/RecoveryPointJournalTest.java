package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Recovery points survive a restart without a checkpoint. */
class RecoveryPointJournalTest {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final DirectorySettings SETTINGS =
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL);

    private SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();
    private final ArrayDeque<Runnable> flushes = new ArrayDeque<>();

    /** Finished flush tasks that have not been passed to the log yet. */
    private final ArrayDeque<FlushTask> done = new ArrayDeque<>();

    private LogDirectory directory = open();
    private PartitionLog log = newLog();
    private int timestamp;

    private LogDirectory open() {
        flushes.clear();
        done.clear();
        return LogDirectory.open(disk, SETTINGS, flushes::add, failures::add);
    }

    private PartitionLog newLog() {
        directory.create(Map.of(PARTITION, "orders"));
        return directory.openLog(PARTITION);
    }

    private void reset() {
        failures.clear();
        disk = new SimulatedDisk("/data");
        directory = open();
        log = newLog();
    }

    private void append() {
        log.appendAsLeader(Batches.at(++timestamp), 0, 10);
    }

    private void submit() {
        directory.flusher().submit(log.beginSync(), done::add);
    }

    private void run() {
        while (!flushes.isEmpty()) {
            flushes.poll().run();
        }
    }

    private void completeFlush() {
        while (!done.isEmpty()) {
            log.completeSync(done.poll());
        }
    }

    private void flush() {
        run();
        completeFlush();
    }

    private void appendSynced() {
        append();
        submit();
        flush();
    }

    private void restart() {
        directory = open();
        log = directory.openLog(PARTITION);
    }

    /** Inverts a bit of the second batch, as stored. */
    private void corruptSecondBatch() {
        disk.flipBit(segment(), Batches.at(1).remaining() + 40, 0);
    }

    private String segment() {
        return LogFolder.name(PARTITION, "orders") + "/" + LogFileNames.name(0, LogFileNames.SEGMENT);
    }

    @Test
    void flippedBitInFsyncedDataIsCorruptionNotATornTail() {
        int bytes = Batches.at(1).remaining();
        for (int bit = 0; bit < bytes * 8; bit++) {
            reset();
            appendSynced();
            appendSynced();
            disk.crash(new Random(bit));
            disk.flipBit(segment(), bytes + bit / 8, bit % 8);
            restart();
            assertThat(log.corruption()).as("bit %d", bit).isNotNull();
            assertThat(log.corruption().offset()).isEqualTo(1);
            assertThat(directory.lost()).containsExactly(PARTITION);
        }
    }

    @Test
    void flippedBitInUnsyncedDataIsATornTail() {
        appendSynced();
        append();
        disk.kill();
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNull();
        assertThat(log.logEnd()).isEqualTo(1);
    }

    @Test
    void recoveryPointRecordedDuringRecoverySurvivesAPowerLoss() {
        append();
        disk.kill();
        restart();
        assertThat(log.durableEnd()).isEqualTo(1);
        disk.crash(new Random(1));
        disk.flipBit(segment(), 40, 0);
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void truncationLowersTheRecoveryPoint() {
        appendSynced();
        appendSynced();
        log.truncateTo(1);
        disk.crash(new Random(1));
        restart();
        assertThat(log.corruption()).isNull();
    }

    @Test
    void fsyncOvertakenByATruncationRecordsOnlyTheRemainingOffsets() {
        appendSynced();
        append();
        submit();
        log.truncateTo(1);
        flush();
        append();
        disk.kill();
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNull();
        assertThat(log.logEnd()).isEqualTo(1);
    }

    @Test
    void truncationAboveAFinishedFsyncKeepsItsRecoveryPoint() {
        appendSynced();
        append();
        submit();
        append();
        run();
        log.truncateTo(2);
        completeFlush();
        assertThat(log.durableEnd()).isEqualTo(2);
        disk.crash(new Random(4));
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void fsyncOfAReplacedLogDoesNotAffectItsSuccessor() {
        append();
        submit();
        var given = log;
        directory.replaceLost(PARTITION, "orders");
        log = directory.openLog(PARTITION);
        run();
        given.completeSync(done.poll());
        disk.kill();
        restart();
        assertThat(log.corruption()).isNull();
        assertThat(failures).isEmpty();
    }

    @Test
    void flippedBitInTheJournalNeverMarksAnIntactLogCorrupt() {
        for (int bit = 0; bit < 3 * 40 * 8; bit++) {
            reset();
            appendSynced();
            appendSynced();
            appendSynced();
            disk.kill();
            disk.flipBit(RecoveryPointJournal.FILE, bit / 8, bit % 8);
            restart();
            assertThat(log.corruption()).as("bit %d", bit).isNull();
            assertThat(log.logEnd()).isEqualTo(3);
        }
    }

    @Test
    void corruptEntryDoesNotHideLaterOnes() {
        appendSynced();
        appendSynced();
        disk.kill();
        disk.flipBit(RecoveryPointJournal.FILE, 5, 0);
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void checkpointEmptiesTheJournal() {
        appendSynced();
        appendSynced();
        assertThat(disk.contentOf(RecoveryPointJournal.FILE)).hasSize(80);
        directory.checkpoint();
        assertThat(disk.contentOf(RecoveryPointJournal.FILE)).isEmpty();
        appendSynced();
        assertThat(disk.contentOf(RecoveryPointJournal.FILE)).hasSize(40);
        disk.crash(new Random(2));
        restart();
        assertThat(disk.contentOf(RecoveryPointJournal.FILE)).isEmpty();
        disk.flipBit(segment(), 2 * Batches.at(1).remaining() + 40, 0);
        disk.kill();
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void fsyncWithoutSpaceForItsEntryDoesNotAdvanceTheDurableEnd() {
        appendSynced();
        append();
        submit();
        disk.limitFreeBytes(10);
        flush();
        assertThat(log.durableEnd()).isEqualTo(1);
        assertThat(log.needsSync()).isTrue();
        assertThatThrownBy(directory::checkpoint)
                .isInstanceOfSatisfying(
                        DiskException.class, full -> assertThat(full.kind()).isEqualTo(DiskException.Kind.FULL));
        assertThat(failures).isEmpty();
        disk.limitFreeBytes(1 << 20);
        submit();
        flush();
        assertThat(log.durableEnd()).isEqualTo(2);
        disk.crash(new Random(3));
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void mergedFsyncsWithoutSpaceForTheirEntryDoNotAdvanceTheDurableEnd() {
        append();
        submit();
        append();
        submit();
        disk.limitFreeBytes(10);
        flush();
        assertThat(log.durableEnd()).isZero();
        disk.limitFreeBytes(1 << 20);
        submit();
        flush();
        assertThat(log.durableEnd()).isEqualTo(2);
    }

    @Test
    void recoveredTailIsDurableOnlyOnceItsEntryIsWritten() {
        appendSynced();
        append();
        disk.kill();
        disk.limitFreeBytes(10);
        restart();
        assertThat(log.logEnd()).isEqualTo(2);
        assertThat(log.durableEnd()).isEqualTo(1);
        disk.limitFreeBytes(1 << 20);
        submit();
        flush();
        assertThat(log.durableEnd()).isEqualTo(2);
        disk.crash(new Random(3));
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNotNull();
        assertThat(failures).isEmpty();
    }

    @Test
    void failedCheckpointKeepsTheJournal() {
        appendSynced();
        append();
        submit();
        run();
        disk.limitFreeBytes(10);
        assertThatThrownBy(directory::checkpoint).isInstanceOf(DiskException.class);
        disk.limitFreeBytes(1 << 20);
        completeFlush();
        disk.crash(new Random(5));
        corruptSecondBatch();
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void fsyncedRecordsSurviveEveryCrashAndTheirCorruptionIsDetected() {
        for (int seed = 0; seed < 400; seed++) {
            reset();
            var random = new Random(seed);
            for (int step = 0; step < 40; step++) {
                step(random);
            }
            assertThat(failures).as("seed %d", seed).isEmpty();
            long durable = log.durableEnd();
            disk.crash(random);
            disk.limitFreeBytes(1 << 20);
            boolean flipped = durable > 0 && random.nextBoolean();
            int batch = Batches.at(1).remaining();
            if (flipped) {
                disk.flipBit(segment(), random.nextInt((int) durable * batch), random.nextInt(8));
            }
            restart();
            assertThat(log.corruption() != null).as("seed %d", seed).isEqualTo(flipped);
            assertThat(log.logEnd()).as("seed %d", seed).isGreaterThanOrEqualTo(flipped ? 0 : durable);
        }
    }

    /** Appends, after making the disk nearly full one time in four. */
    private void appendOnRandomSpace(Random random) {
        disk.limitFreeBytes(random.nextInt(4) == 0 ? random.nextInt(400) : 1 << 20);
        ifSpace(this::append);
    }

    private void tryCheckpoint() {
        ifSpace(directory::checkpoint);
    }

    private void tryTruncate(long offset) {
        ifSpace(() -> log.truncateTo(offset));
    }

    private static void ifSpace(Runnable step) {
        try {
            step.run();
        } catch (DiskException e) {
            assertThat(e.kind()).isEqualTo(DiskException.Kind.FULL);
        }
    }

    /** One random step of the loop or the flusher, a checkpoint or a crash. All records fit in one segment. */
    private void step(Random random) {
        switch (random.nextInt(10)) {
            case 0, 1 -> appendOnRandomSpace(random);
            case 2 -> {
                if (log.needsSync()) {
                    submit();
                }
            }
            case 3, 8 -> run();
            case 4, 9 -> completeFlush();
            case 5 -> tryTruncate(Math.max(0, log.logEnd() - random.nextInt(3)));
            case 6 -> tryCheckpoint();
            default -> {
                if (random.nextInt(6) == 0) {
                    disk.crash(random);
                    disk.limitFreeBytes(1 << 20);
                    long durable = log.durableEnd();
                    restart();
                    assertThat(log.corruption()).isNull();
                    assertThat(log.logEnd()).isGreaterThanOrEqualTo(durable);
                }
            }
        }
    }
}
