package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.OffsetCheckpoint;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** The logs of a directory share their checkpoint writes when many are truncated or emptied at once. */
class SharedCheckpointTest {
    private static final DirectorySettings SETTINGS =
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogOnDisk.SMALL);

    private final List<RuntimeException> failures = new ArrayList<>();
    private SimulatedDisk disk;
    private LogDirectory directory;
    private int checkpointWrites;
    private Runnable duringWrite = () -> {};

    /** Each log gets four records, of which the last three are durable only in the commit journal. */
    private void fill(int logs) {
        disk = new SimulatedDisk("/data");
        var counting = new ForwardingDisk(disk) {
            @Override
            public void rename(String from, String to) {
                if (to.equals(OffsetCheckpoint.FILE)) {
                    checkpointWrites++;
                    duringWrite.run();
                }
                super.rename(from, to);
            }
        };
        directory = LogDirectory.open(counting, SETTINGS, Runnable::run, failures::add);
        directory.enableCommitJournal();
        directory.checkpoint();
        for (int i = 0; i < logs; i++) {
            var id = new PartitionId(new TopicId(new UUID(5, 6)), i);
            directory.create(Map.of(id, "orders"));
            PartitionLog log = directory.openLog(id);
            while (log.logEnd() < 4) {
                log.appendAsLeader(Batches.at(1), 0, 1);
                directory.flusher().submit(log.beginCommit(), log::completeSync);
            }
        }
        checkpointWrites = 0;
    }

    private void changeAll(Function<PartitionLog, List<Runnable>> steps) {
        var queue = new ArrayDeque<Runnable>();
        for (PartitionLog log : directory.openLogs().values()) {
            BlockingSteps.run(queue::add, steps.apply(log), failure -> {
                if (failure != null) {
                    failures.add(failure);
                }
            });
        }
        while (!queue.isEmpty()) {
            queue.remove().run();
        }
    }

    private List<PartitionLog> afterPowerLoss(int seed) {
        disk.restorePower();
        disk.crash(new Random(seed));
        var restarted = LogDirectory.open(disk, SETTINGS, Runnable::run, failures::add);
        var logs = restarted.logs().stream().map(restarted::openLog).toList();
        assertThat(restarted.lost()).as("seed %d", seed).isEmpty();
        return logs;
    }

    private static List<Runnable> truncation(PartitionLog log) {
        var plan = log.planTruncation(3);
        plan.read();
        return log.truncationSteps(plan);
    }

    private static List<Runnable> deletion(PartitionLog log) {
        log.advanceLogStart(4);
        return List.of(log.pendingDeletion()::stage, () -> {
            log.updateHighWatermark(4); // needs no write of its own
            log.pendingDeletion().markDeleted(0);
        });
    }

    @Test
    void truncationsShareOneWrite() {
        fill(50);
        changeAll(SharedCheckpointTest::truncation);

        assertThat(checkpointWrites).isOne();
        assertThat(afterPowerLoss(1)).extracting(PartitionLog::logEnd).containsOnly(3L);
    }

    @Test
    void fullTruncationsShareTwoWrites() {
        fill(50);
        changeAll(log -> log.fullTruncationSteps(9, null));

        assertThat(checkpointWrites).isEqualTo(2);
        assertThat(afterPowerLoss(1)).extracting(PartitionLog::logStart).containsOnly(9L);
    }

    @Test
    void deletionsThatTheSweepFindsFirstShareOneWrite() {
        fill(50);
        directory.openLogs().values().forEach(log -> log.advanceLogStart(4));
        directory.releaseUnusedResources(0);

        assertThat(checkpointWrites).isOne();
        assertThat(afterPowerLoss(1)).extracting(PartitionLog::logStart).containsOnly(4L);
    }

    @Test
    void deletionsShareOneWrite() {
        fill(50);
        changeAll(SharedCheckpointTest::deletion);

        assertThat(checkpointWrites).isOne();
        assertThat(afterPowerLoss(1)).extracting(PartitionLog::logStart).containsOnly(4L);
    }

    @Test
    void commitsDuringTheWriteOfADeletionDoNotWaitAndSurviveAPowerLoss() {
        for (int seed = 0; seed < 40; seed++) {
            duringWrite = () -> {};
            fill(2);
            if (seed % 2 == 0) {
                directory.trimJournal();
            }
            var logs = List.copyOf(directory.openLogs().values());
            int operations = seed / 2 % 4;
            duringWrite = () -> {
                for (PartitionLog log : logs) {
                    log.appendAsLeader(Batches.at(1), 0, 1);
                    CompletableFuture.runAsync(() -> directory.flusher().submit(log.beginCommit(), log::completeSync))
                            .orTimeout(1, TimeUnit.MINUTES)
                            .join();
                }
                disk.failPowerAfter(operations, () -> {});
            };
            logs.get(0).advanceLogStart(2);

            var lost = catchThrowableOfType(
                    PowerLostError.class, () -> logs.get(0).pendingDeletion().markDeleted(0));

            var recovered = afterPowerLoss(seed);
            assertThat(failures).isEmpty();
            assertThat(recovered).extracting(PartitionLog::logEnd).containsOnly(5L);
            assertThat(recovered.get(0).logStart()).isIn(lost == null ? List.of(2L) : List.of(0L, 2L));
        }
    }

    @Test
    void sweepWritesNothingForDeletionsThatBeginWhileItRuns() {
        fill(50);
        changeAll(SharedCheckpointTest::deletion); // leaves files to delete
        var logs = List.copyOf(directory.openLogs().values());
        logs.forEach(log -> log.appendAsLeader(Batches.at(1), 0, 1));
        logs.get(0).advanceLogStart(5);
        duringWrite = () -> logs.forEach(log -> log.advanceLogStart(5));
        checkpointWrites = 0;

        directory.releaseUnusedResources(0);

        assertThat(checkpointWrites).isOne();
    }

    @Test
    void powerLossAtAnyStepKeepsTheRemainingRecords() {
        failPowerAtEachStep(SharedCheckpointTest::truncation, 3L, 4L);
        failPowerAtEachStep(SharedCheckpointTest::deletion, 4L);
        failPowerAtEachStep(log -> log.fullTruncationSteps(9, null), 0L, 4L, 9L);
    }

    private void failPowerAtEachStep(Function<PartitionLog, List<Runnable>> steps, Long... logEnds) {
        int operations = 0;
        PowerLostError lost;
        do {
            fill(3);
            disk.failPowerAfter(++operations, () -> {});
            lost = catchThrowableOfType(PowerLostError.class, () -> changeAll(steps));
            assertThat(failures).isEmpty();
            assertThat(afterPowerLoss(operations))
                    .extracting(PartitionLog::logEnd)
                    .as("after %d operations", operations)
                    .isSubsetOf(logEnds);
        } while (lost != null);
        assertThat(operations).isGreaterThan(5);
    }
}
