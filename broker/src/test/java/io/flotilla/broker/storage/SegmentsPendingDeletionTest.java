package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** How segments below the log start offset are deleted, and what a crash at any step leaves. */
class SegmentsPendingDeletionTest {
    private static final PartitionId PARTITION = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final DirectorySettings SETTINGS =
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL);
    private static final String FOLDER = LogFolder.name(PARTITION, "orders");
    private static final long DELAY_NANOS = RetentionPolicy.DEFAULT.deleteDelayMs() * 1_000_000L;
    private static final int BATCHES = 60;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();
    private LogDirectory directory = open();
    private PartitionLog log = fill();

    private LogDirectory open() {
        return LogDirectory.open(disk, SETTINGS, Runnable::run, failures::add);
    }

    /** 60 batches of two records each in four segments, all synced. */
    private PartitionLog fill() {
        directory.create(Map.of(PARTITION, "orders"));
        var fresh = directory.openLog(PARTITION);
        for (int i = 0; i < BATCHES; i++) {
            fresh.appendAsLeader(Batches.from(i % 3, 0, i / 3 * 2, 2), i / 20, 5_000);
        }
        sync(fresh);
        return fresh;
    }

    private void sync(PartitionLog of) {
        directory.flusher().submit(of.beginSync(), of::completeSync);
    }

    private void restart() {
        directory = open();
        log = directory.openLog(PARTITION);
    }

    private List<String> files(String ending) {
        return disk.list(FOLDER).stream().filter(name -> name.endsWith(ending)).toList();
    }

    private List<Long> bases() {
        return log.view().extents().stream().map(SegmentExtent::baseOffset).toList();
    }

    private List<ByteBuffer> content() {
        return LogOnDisk.content(log.view(), log.logStart(), Integer.MAX_VALUE);
    }

    @Test
    void segmentsAreRenamedAndThenDeletedAfterTheDelay() {
        int segments = bases().size();
        long start = bases().get(2) + 1;
        log.advanceLogStart(start);
        assertThat(log.logStart()).isEqualTo(start);
        assertThat(bases()).hasSize(segments - 2);
        assertThat(files(LogFileNames.SEGMENT)).as("the loop touches no file").hasSize(segments);

        log.pendingDeletion().markDeleted(100);
        assertThat(files(LogFileNames.SEGMENT)).hasSize(segments - 2);
        assertThat(files(LogFileNames.INDEX)).doesNotContain(LogFileNames.name(0, LogFileNames.INDEX));
        assertThat(files(LogFileNames.DELETED)).hasSize(2);
        assertThat(log.pendingDeletion().checkpointedStart()).isEqualTo(start);

        directory.releaseUnusedResources(99 + DELAY_NANOS);
        assertThat(files(LogFileNames.DELETED)).hasSize(2);
        directory.releaseUnusedResources(100 + DELAY_NANOS);
        assertThat(files(LogFileNames.DELETED)).isEmpty();
        assertThat(failures).isEmpty();
    }

    @Test
    void openSlicesStayReadableThroughADeletion() {
        disk.kill();
        restart(); // no file is open now
        var view = log.view();
        var expected = content().subList(0, 4);
        try (var slice = view.read(0, 500, Long.MAX_VALUE);
                var other = view.read(bases().get(1), 500, Long.MAX_VALUE)) {
            log.advanceLogStart(100);
            assertThat(copies(slice).subList(0, 4)).isEqualTo(expected);
            log.pendingDeletion().markDeleted(0);
            assertThat(copies(slice).subList(0, 4)).isEqualTo(expected);
            directory.releaseUnusedResources(DELAY_NANOS);
            assertThat(copies(slice).subList(0, 4)).isEqualTo(expected);
            assertThat(copies(other)).isNotEmpty();
        }
        assertThat(view.read(0, 500, Long.MAX_VALUE))
                .as("new reads find nothing")
                .isNull();
        assertThat(failures).isEmpty();
    }

    private static List<ByteBuffer> copies(LogSlice slice) {
        var batches = new ArrayList<ByteBuffer>();
        BatchRegion.of(slice.copy()).forEach(batch -> batches.add(batch.entry()));
        return batches;
    }

    @Test
    void deletingAllRecordsRollsTheLogAndKeepsEpochAndProducerState() {
        long end = log.logEnd();
        log.advanceLogStart(end);
        log.pendingDeletion().markDeleted(0);
        assertThat(bases()).containsExactly(end);
        assertThat(files(LogFileNames.SEGMENT)).containsExactly(LogFileNames.name(end, LogFileNames.SEGMENT));
        assertThat(log.lastEpoch())
                .as("the last epoch is kept for divergence checks")
                .isEqualTo(2);
        assertThat(log.endOffsetForEpoch(2)).isEqualTo(new EpochEnd(2, end));
        sync(log);
        for (long seed = 0; seed < 10; seed++) {
            disk.crash(new Random(seed));
            restart();
            assertThat(log.corruption()).isNull();
            assertThat(log.logStart()).isEqualTo(end);
            assertThat(log.logEnd()).isEqualTo(end);
            assertThat(log.lastEpoch()).isEqualTo(2);
            var next = Batches.view(Batches.from(0, 0, BATCHES / 3 * 2, 1));
            assertThat(log.producers().check(next)).isEqualTo(SequenceCheckResult.ACCEPT);
        }
        assertThat(log.appendAsLeader(Batches.at(7), 3, 5_000).baseOffset()).isEqualTo(end);
        assertThat(log.endOffsetForEpoch(2)).isEqualTo(new EpochEnd(2, end));
        assertThat(content()).hasSize(1);
    }

    @Test
    void segmentThatEmptyingRollsGetsNoIndexFile() {
        var before = files(LogFileNames.INDEX);
        log.advanceLogStart(log.logEnd());

        sync(log);

        assertThat(files(LogFileNames.INDEX)).isEqualTo(before);
        disk.crash(new Random(1)); // before the checkpoint of the new start
        restart();
        assertThat(content()).hasSize(BATCHES);
    }

    /** All steps of a deletion: advances the start, checkpoints it, renames the files and deletes them. */
    private void deleteBelow(long start) {
        log.advanceLogStart(start);
        log.pendingDeletion().markDeleted(0);
        directory.releaseUnusedResources(DELAY_NANOS);
    }

    @Test
    void crashAtAnyStepLeavesTheOldOrTheNewLogStart() {
        var whole = content();
        var starts = List.of(50L, bases().get(3), log.logEnd());
        int stops = 0;
        for (long start : starts) {
            boolean stopped = true;
            for (int operations = 0; stopped; operations++) {
                for (long seed = 0; seed < 6; seed++) {
                    var trial = new SegmentsPendingDeletionTest();
                    stopped = trial.stopsAt(start, operations, new Random(seed * 1_000 + operations));
                    trial.holds(whole, start, "start " + start + ", operation " + operations + ", seed " + seed);
                    stops += stopped ? 1 : 0;
                }
            }
        }
        assertThat(stops).as("crash points tried").isGreaterThan(6 * 3 * 10);
    }

    private boolean stopsAt(long start, int operations, Random random) {
        disk.failPowerAfter(operations, () -> disk.crash(random));
        boolean stopped = false;
        try {
            deleteBelow(start);
            disk.crash(random);
        } catch (PowerLostError power) {
            stopped = true;
        }
        disk.restorePower();
        restart();
        return stopped;
    }

    private void holds(List<ByteBuffer> whole, long start, String when) {
        assertThat(log.corruption()).as(when).isNull();
        assertThat(log.logStart()).as(when).isIn(0L, start);
        assertThat(log.logEnd()).as(when).isEqualTo(2 * BATCHES);
        long from = log.logStart();
        assertThat(content())
                .as(when)
                .isEqualTo(whole.stream()
                        .filter(batch -> Batches.view(batch).nextOffset() > from)
                        .toList());
        assertThat(files(LogFileNames.DELETED)).as(when).isEmpty();
        assertThat(bases().size() == 1 || bases().get(1) > from).as(when).isTrue();
        assertThat(files(LogFileNames.SEGMENT)).as(when).hasSizeLessThanOrEqualTo(bases().size());
        log.appendAsLeader(Batches.at(8), 3, 5_000);
        sync(log);
        disk.crash(new Random(3));
        restart();
        assertThat(log.corruption()).as(when).isNull();
        assertThat(log.logEnd()).as(when).isEqualTo(2 * BATCHES + 1);
        assertThat(failures).as(when).isEmpty();
    }

    @Test
    void deletedRecordsDoNotReappearAfterAFullTruncationToALowerOffset() {
        for (int operations = 0; operations < 60; operations++) {
            for (long seed = 0; seed < 4; seed++) {
                var trial = new SegmentsPendingDeletionTest();
                trial.restartsBelow(operations, new Random(seed * 1_000 + operations));
            }
        }
    }

    private void restartsBelow(int operations, Random random) {
        long given = bases().get(2);
        long restartCopy = bases().get(1);
        disk.failPowerAfter(operations, () -> disk.crash(random));
        boolean begun = false;
        try {
            log.advanceLogStart(given); // the files are not renamed yet
            log.truncateFullyAndStartAt(restartCopy);
            begun = true;
            log.pendingDeletion().markDeleted(0);
            log.appendAsLeader(Batches.at(1, 2), 9, 5_000);
            directory.releaseUnusedResources(DELAY_NANOS);
            disk.crash(random);
        } catch (PowerLostError power) {
            // Expected at any step.
        }
        disk.restorePower();
        restart();
        assertThat(log.corruption()).as("operation %d", operations).isNull();
        if (begun) {
            assertThat(log.logStart()).isEqualTo(restartCopy);
            assertThat(content()).hasSizeLessThanOrEqualTo(1);
        }
        content()
                .forEach(batch -> assertThat(Batches.view(batch).nextOffset())
                        .as("operation %d", operations)
                        .isGreaterThan(log.logStart()));
    }

    @Test
    void earlierFlushTaskSucceedsAfterItsSegmentIsDeleted() {
        disk.kill();
        restart(); // no file is open now
        var task = log.beginSync();
        log.advanceLogStart(log.logEnd());
        log.pendingDeletion().markDeleted(0);
        directory.releaseUnusedResources(DELAY_NANOS);
        task.run();
        assertThat(task.failure()).isNull();
        assertThat(failures).isEmpty();
    }

    /** Simulates a file system that keeps the renames but loses the new file. */
    @Test
    void emptiedLogWhoseNewSegmentIsLostIsNotCorrupt() {
        long end = log.logEnd();
        log.advanceLogStart(end);
        log.pendingDeletion().markDeleted(0);
        disk.kill();
        String first = FOLDER + "/" + LogFileNames.name(0, LogFileNames.SEGMENT);
        disk.delete(FOLDER + "/" + LogFileNames.name(end, LogFileNames.SEGMENT));
        disk.rename(first + LogFileNames.DELETED, first);
        restart();
        assertThat(log.corruption()).isNull();
        assertThat(log.logStart()).isEqualTo(end);
        assertThat(log.logEnd()).isEqualTo(end);
        assertThat(content()).isEmpty();
    }

    @Test
    void deletionDoesNotHideAMissingFirstSegment() {
        disk.kill();
        disk.delete(FOLDER + "/" + LogFileNames.name(0, LogFileNames.SEGMENT));
        restart();
        assertThat(log.corruption()).isNotNull();
        log.pendingDeletion().markDeleted(0);
        directory.releaseUnusedResources(DELAY_NANOS);
        disk.kill();
        restart();
        assertThat(log.corruption()).isNotNull();
    }

    @Test
    void deletionIsRetriedIfTheCheckpointHasNoSpace() {
        int segments = bases().size();
        log.advanceLogStart(100);
        disk.limitFreeBytes(0);
        log.pendingDeletion().markDeleted(0);
        assertThat(files(LogFileNames.SEGMENT))
                .as("no file changes before the checkpoint")
                .hasSize(segments);
        disk.limitFreeBytes(Long.MAX_VALUE);
        directory.releaseUnusedResources(1);
        assertThat(files(LogFileNames.SEGMENT)).hasSizeLessThan(segments);
        assertThat(log.pendingDeletion().checkpointedStart()).isEqualTo(100);
        assertThat(failures).isEmpty();
    }

    @Test
    void pendingDeletionOfADeletedLogDoesNothing() {
        log.advanceLogStart(100);
        log.pendingDeletion().markDeleted(0);
        var gone = log;
        directory.delete(List.of(PARTITION));
        gone.pendingDeletion().markDeleted(1);
        directory.releaseUnusedResources(DELAY_NANOS);
        assertThat(failures).isEmpty();
        assertThat(disk.exists(FOLDER)).isFalse();
    }
}
