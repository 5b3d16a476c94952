package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogModel;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.ModelledLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.Seeds;
import io.flotilla.broker.storage.cleaner.CleanerThrottler;
import io.flotilla.broker.storage.cleaner.LogCleaner;
import io.flotilla.broker.storage.cleaner.ModelledCompactedReplica;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random operations on a directory with four logs, two of them compacted. A power loss or a kill may precede any
 * disk operation, including the cleaner's. After each restart, every log must be a prefix of what was written, allowing
 * for compaction, must contain all records reported as durable, and must match its index files.
 *
 * <p>For a long run: {@code -Dflotilla.log.operations=100000}.
 */
@Tag("system")
class LogDirectoryModelTest {
    private static final int OPERATIONS = Integer.getInteger("flotilla.log.operations", 12_500);
    private static final int DISK_OPERATIONS_MAX = 14;
    private static final int CLEANS_FROM = 87;
    private static final int CLEANS_BELOW = 93;
    private static final DirectorySettings SETTINGS = new DirectorySettings(
            "cluster", 1, new DirectoryId(new UUID(7, 7)), new LogConfig(1500, 200, new ProducerLimits(1000, 0)));

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();
    private final ArrayDeque<Runnable> flushes = new ArrayDeque<>();

    /** Finished flush tasks that have not been passed to their logs yet. */
    private final ArrayDeque<FlushTask> done = new ArrayDeque<>();

    private final List<LogModel> models = List.of(
            new ModelledLog(partition(0)),
            compacted(1, "compact"),
            new ModelledLog(partition(2)),
            compacted(3, "compact,delete"));
    private final List<PartitionLog> logs = new ArrayList<>();
    private final ManualClock clock = new ManualClock(0, 1_000_000);

    private LogDirectory directory;
    private LogCleaner cleaner;
    private Random random;
    private int epoch;
    private boolean processEnded;
    /** The process has crashed, and must be restarted. */
    private boolean stopped;

    private boolean journaling;
    private boolean preallocating;
    private int replays;
    private int cleanings;
    private int crashesInCleanings;

    private static PartitionId partition(int number) {
        return new PartitionId(new TopicId(new UUID(5, 6)), number);
    }

    private static LogModel compacted(int number, String policy) {
        return new ModelledCompactedReplica(
                partition(number), policy, SETTINGS.log().producers());
    }

    static LongStream seeds() {
        return Seeds.first(16);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void durableRecordsSurviveEveryCrash(long seed) {
        run(seed);
    }

    /**
     * The directory starts with the recovery point journal, and its first checkpoint upgrades it to the commit journal.
     * Halfway through, the journal becomes preallocated.
     */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void durableRecordsSurviveEveryCrashWithTheCommitJournal(long seed) {
        journaling = true;
        run(seed);
        assertThat(replays).isGreaterThan(OPERATIONS / 250);
    }

    private void run(long seed) {
        random = new Random(seed);
        directory = open();
        createAndOpenAll();
        int crashes = 0;
        for (int i = 0; i < OPERATIONS; i++) {
            preallocating = journaling && i >= OPERATIONS / 2;
            try {
                crashes += operation() ? 1 : 0;
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ", operation " + i, e);
            }
        }
        assertThat(crashes).isGreaterThan(OPERATIONS / 50);
        assertThat(cleanings).isGreaterThan(OPERATIONS / 250);
        assertThat(crashesInCleanings).isGreaterThan(OPERATIONS / 1_500);
    }

    private LogDirectory open() {
        flushes.clear();
        done.clear();
        long before = segmentBytes();
        var opened = LogDirectory.open(disk, SETTINGS, flushes::add, failures::add);
        replays += segmentBytes() > before ? 1 : 0;
        if (preallocating) {
            opened.enablePreallocatedJournal();
        } else if (journaling) {
            opened.enableCommitJournal();
        }
        return opened;
    }

    private long segmentBytes() {
        return logs.stream()
                .flatMap(log -> disk.seen().files(log.folder()).stream())
                .mapToLong(file -> file.size())
                .sum();
    }

    /** Opens all logs, creating those that a crash lost. */
    private void createAndOpenAll() {
        for (var model : models) {
            directory.create(Map.of(model.id(), "orders"));
        }
        logs.clear();
        models.forEach(model -> logs.add(openLog(model)));
        cleaner = new LogCleaner(List.of(directory), 24 * (1 + random.nextInt(60)), CleanerThrottler.UNLIMITED, clock);
    }

    private PartitionLog openLog(LogModel model) {
        var log = directory.openLog(model.id());
        log.configure(model.settings());
        model.opened(log);
        return log;
    }

    /** Runs one operation, and returns whether it crashed. */
    private boolean operation() {
        int dice = random.nextInt(100);
        boolean cleans = dice >= CLEANS_FROM && dice < CLEANS_BELOW;
        if (random.nextInt(100) < (cleans ? 30 : 8)) {
            disk.failPowerAfter(random.nextInt(DISK_OPERATIONS_MAX), this::stop);
        }
        try {
            int which = random.nextInt(models.size());
            clock.passMs(random.nextInt(200));
            act(dice, models.get(which), logs.get(which));
            if (!stopped && dice % 10 == 0) {
                models.get(which).check(clock.wallMs());
            }
        } catch (PowerLostError e) {
            assertThat(stopped).isTrue();
        }
        disk.restorePower();
        boolean crashed = stopped;
        if (stopped) {
            restart();
        }
        return crashed;
    }

    /** Cuts the power, or kills the process and keeps the page cache. */
    private void stop() {
        stopped = true;
        processEnded = random.nextInt(3) == 0;
        if (processEnded) {
            disk.kill();
        } else {
            disk.crash(random);
        }
    }

    private void restart() {
        stopped = false;
        failures.clear(); // reported by the crashed process
        directory = open();
        createAndOpenAll();
        assertThat(failures).isEmpty();
        assertThat(logs).extracting(PartitionLog::corruption).containsOnlyNulls();
        assertThat(directory.lost()).isEmpty();
        for (int i = 0; i < models.size(); i++) {
            models.get(i).checkAfterRestart(processEnded, clock.wallMs());
            if (disk.isDirectory(logs.get(i).folder())) {
                assertThat(LogVerification.of(disk, logs.get(i).folder()).findings())
                        .isEmpty();
            }
            epoch = Math.max(epoch, models.get(i).lastEpoch());
        }
    }

    private void act(int dice, LogModel model, PartitionLog log) {
        if (dice < 2) {
            stop();
        } else if (dice < 42) {
            model.append(epoch, clock.wallMs(), random);
            if (journaling && dice < 22) {
                directory.flusher().submit(log.beginCommit(), done::add);
                settleSyncs();
            }
        } else if (dice < 54) {
            directory.flusher().submit(journaling && dice > 43 ? log.beginCommit() : log.beginSync(), done::add);
        } else if (dice < 65) {
            flush();
        } else if (dice < 76) {
            completeFlush();
        } else if (dice < 78) {
            epoch++;
        } else if (dice < 82) {
            model.truncateTo(between(log.logStart(), log.logEnd()));
        } else if (dice < 83) {
            model.restartAt(log.logEnd() + random.nextInt(3));
        } else if (dice < 85) {
            model.advanceLogStart(clock.wallMs(), random);
        } else if (dice < CLEANS_FROM) {
            log.pendingDeletion().markDeleted(0);
            model.onStartCheckpointed(log.pendingDeletion().checkpointedStart());
        } else if (dice < CLEANS_BELOW) {
            clean();
        } else if (dice < 95) {
            log.installCleanedSegments();
            log.compaction().release(clock.wallMs());
        } else if (dice < 97) {
            directory.checkpoint();
            if (journaling && !stopped && random.nextBoolean()) {
                directory.trimJournal();
            }
        } else if (dice < 98) {
            replace(model);
        } else {
            stopCleanly();
        }
    }

    private long between(long least, long most) {
        return least + random.nextLong(most - least + 1);
    }

    private void clean() {
        models.forEach(LogModel::beginCleaning);
        boolean whole = false;
        try {
            cleanings += cleaner.cleanDirtyLogs();
            whole = true;
        } finally {
            crashesInCleanings += whole ? 0 : 1;
        }
    }

    private void flush() {
        var flush = random.nextBoolean() ? flushes.pollFirst() : flushes.pollLast(); // fsyncs finish in any order
        if (flush != null) {
            flush.run();
        }
    }

    private void completeFlush() {
        var task = done.poll();
        if (task != null) {
            assertThat(task.failure()).isNull();
            task.log().completeSync(task);
            int which = logs.indexOf(task.log());
            if (which >= 0) {
                models.get(which).promise(task.log().durableEnd());
            }
        }
    }

    private void replace(LogModel model) {
        settleSyncs();
        model.beginDeletion();
        directory.delete(List.of(model.id()));
        model.deleted();
        directory.create(Map.of(model.id(), "orders"));
        logs.set(models.indexOf(model), openLog(model));
    }

    /** Completes all fsyncs, as a broker does before it deletes a log or closes a directory. */
    private void settleSyncs() {
        while (!flushes.isEmpty()) {
            flush();
        }
        while (!done.isEmpty()) {
            completeFlush();
        }
    }

    private void stopCleanly() {
        settleSyncs();
        logs.forEach(PartitionLog::installCleanedSegments);
        var before = logs.stream().map(LogDirectoryModelTest::content).toList();
        directory.close();
        if (stopped) {
            return;
        }
        disk.restorePower();
        processEnded = true;
        directory = open();
        assertThat(directory.hadCleanShutdown()).isTrue();
        createAndOpenAll();
        models.forEach(model -> model.checkAfterRestart(true, clock.wallMs()));
        assertThat(logs).extracting(LogDirectoryModelTest::content).isEqualTo(before);
    }

    private static List<ByteBuffer> content(PartitionLog log) {
        return LogOnDisk.content(log.view(), log.logStart(), Integer.MAX_VALUE);
    }
}
