package io.flotilla.broker.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogModel;
import io.flotilla.broker.storage.ModelledLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.Seeds;
import io.flotilla.broker.storage.cleaner.CleanerThrottler;
import io.flotilla.broker.storage.cleaner.LogCleaner;
import io.flotilla.broker.storage.cleaner.ModelledCompactedReplica;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves a log back and forth between two directories during appends, truncations, compaction and retention. A power
 * loss or a kill may precede any operation on either disk. After each restart exactly one directory must hold the log,
 * with all records that were reported as durable.
 *
 * <p>For a long run: {@code -Dflotilla.log.operations=100000}.
 */
@Tag("system")
class LogMoveModelTest {
    private static final int OPERATIONS = Integer.getInteger("flotilla.log.operations", 12_500);
    private static final int DISK_OPERATIONS_MAX = 60;
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final LogMove.NamedPartition LOG = new LogMove.NamedPartition(ID, "orders");
    private static final LogConfig CONFIG = new LogConfig(1500, 200, new ProducerLimits(1000, 0));

    private final List<SimulatedDisk> disks = List.of(new SimulatedDisk("/data/1"), new SimulatedDisk("/data/2"));
    private final List<DiskException> failures = new ArrayList<>();
    private final ArrayDeque<Runnable> flushes = new ArrayDeque<>();
    private final ArrayDeque<FlushTask> done = new ArrayDeque<>();

    private final ManualClock clock = new ManualClock(0, 1_000_000);

    private LogModel model;
    private List<LogDirectory> directories = List.of();
    private PartitionLog log;
    private @Nullable LogMove move;
    private Random random;
    /** Incremented after every truncation and restart, so that no offset is written twice in one epoch. */
    private int epoch;

    private boolean processEnded;
    private boolean stopped;
    private boolean journaling;

    private int finished;
    private int crashesInFinish;
    private int movesResumed;
    private int rolledBack;

    static LongStream seeds() {
        return Seeds.first(8);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void exactlyOneDirectoryHoldsAllDurableRecords(long seed) {
        run(seed);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void movesSurviveCrashesWithTheCommitJournal(long seed) {
        journaling = true;
        run(seed);
    }

    private void run(long seed) {
        random = new Random(seed);
        model = seed % 2 == 0 ? new ModelledLog(ID) : new ModelledCompactedReplica(ID, "compact", CONFIG.producers());
        open();
        directories.get(0).create(Map.of(ID, "orders"));
        openLog();
        for (int i = 0; i < OPERATIONS; i++) {
            try {
                operation();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ", operation " + i, e);
            }
        }
        assertThat(finished).isGreaterThan(OPERATIONS / 100);
        assertThat(crashesInFinish).isGreaterThan(OPERATIONS / 500);
        assertThat(movesResumed).isGreaterThan(OPERATIONS / 500);
        assertThat(rolledBack).isGreaterThan(OPERATIONS / 1_000);
    }

    private void open() {
        flushes.clear();
        done.clear();
        var opened = new ArrayList<LogDirectory>();
        for (int i = 0; i < disks.size(); i++) {
            var settings = new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, i)), CONFIG);
            opened.add(LogDirectory.open(disks.get(i), settings, flushes::add, failures::add));
            if (journaling) {
                opened.get(i).enablePreallocatedJournal();
            }
        }
        directories = opened;
    }

    private void openLog() {
        log = holder().openLog(ID);
        log.configure(model.settings());
        model.opened(log);
    }

    private LogDirectory holder() {
        var holders =
                directories.stream().filter(directory -> directory.holds(ID)).toList();
        assertThat(holders).hasSize(1);
        return holders.get(0);
    }

    private void operation() {
        int dice = random.nextInt(100);
        if (random.nextInt(100) < (dice >= 92 ? 40 : 5)) {
            disks.get(random.nextInt(disks.size())).failPowerAfter(random.nextInt(DISK_OPERATIONS_MAX), this::stop);
        }
        try {
            act(dice);
            if (!stopped && dice % 10 == 0) {
                model.check(clock.wallMs());
            }
        } catch (PowerLostError e) {
            assertThat(stopped).isTrue();
            crashesInFinish += dice >= 92 ? 1 : 0;
        }
        disks.forEach(SimulatedDisk::restorePower);
        if (stopped) {
            restart();
        }
    }

    /** Cuts the power of both disks, or kills the process and keeps the page cache. */
    private void stop() {
        stopped = true;
        processEnded = random.nextInt(3) == 0;
        disks.forEach(disk -> {
            if (processEnded) {
                disk.kill();
            } else {
                disk.crash(random);
            }
        });
    }

    private void restart() {
        stopped = false;
        move = null;
        disks.forEach(SimulatedDisk::restorePower);
        failures.clear();
        open();
        var again = LogMoveRecovery.recover(directories);
        openLog();
        assertThat(failures).isEmpty();
        assertThat(directories)
                .allSatisfy(directory -> assertThat(directory.lost()).isEmpty());
        model.checkAfterRestart(processEnded, clock.wallMs());
        epoch++;
        if (!again.isEmpty() && random.nextBoolean()) {
            move = LogMove.begin(holder(), again.get(ID), LOG, model.settings());
            movesResumed++;
        }
    }

    private void act(int dice) {
        clock.passMs(random.nextInt(200));
        if (dice < 2) {
            stop();
        } else if (dice < 6) {
            clean();
        } else if (dice < 36) {
            model.append(epoch, clock.wallMs(), random);
        } else if (dice < 46) {
            holder().flusher().submit(log.beginCommit(), done::add);
        } else if (dice < 54) {
            flush();
        } else if (dice < 62) {
            completeFlush();
        } else if (dice < 64) {
            epoch++;
        } else if (dice < 67) {
            model.truncateTo(log.logStart() + random.nextLong(log.logEnd() - log.logStart() + 1));
            epoch++;
        } else if (dice < 68) {
            model.restartAt(log.logEnd() + random.nextInt(3));
            epoch++;
        } else if (dice < 70) {
            model.advanceLogStart(clock.wallMs(), random);
        } else if (dice < 72) {
            log.pendingDeletion().markDeleted(0);
            model.onStartCheckpointed(log.pendingDeletion().checkpointedStart());
        } else if (dice < 74) {
            directories.get(random.nextInt(2)).checkpoint();
        } else if (dice < 75) {
            stopCleanly();
        } else {
            move(dice);
        }
    }

    private void move(int dice) {
        var under = move;
        if (under == null) {
            var from = holder();
            var to = directories.get(from == directories.get(0) ? 1 : 0);
            move = LogMove.begin(from, to, LOG, model.settings());
        } else if (dice < 90) {
            under.copyNext(log, 1 + random.nextInt(1500));
        } else if (dice < 91) {
            under.prepare();
        } else if (dice < 92) {
            under.abort();
            move = null;
        } else {
            settleSyncs();
            if (finishes(under)) {
                log = under.copy();
                model.opened(log);
                model.onStartCheckpointed(log.pendingDeletion().checkpointedStart());
                model.promise(log.durableEnd());
                assertThat(log.durableEnd()).isEqualTo(log.logEnd());
                holder();
                move = null;
                finished++;
                under.cleanUp();
                assertThat(disks.get(directories.indexOf(under.from())).list(""))
                        .noneMatch(name -> LogFolder.parse(name) != null);
            }
        }
    }

    /** Finishes the move. Sometimes the destination fills up just as the source commits it. */
    private boolean finishes(LogMove under) {
        var disk = disks.get(directories.indexOf(under.to()));
        boolean fills = random.nextInt(8) == 0;
        try {
            return under.finish(PausedLog.of(log), 1 + random.nextInt(20_000), 0, () -> {
                disk.limitFreeBytes(fills ? 0 : Long.MAX_VALUE);
                return random.nextInt(4) > 0;
            });
        } catch (DiskException e) {
            assertThat(fills && e.isFull()).isTrue();
            assertThat(under.isDone()).isFalse();
            assertThat(holder()).isSameAs(under.from());
            rolledBack++;
            return false;
        } finally {
            disk.limitFreeBytes(Long.MAX_VALUE);
        }
    }

    private void clean() {
        model.beginCleaning();
        new LogCleaner(directories, 24 * (10 + random.nextInt(60)), CleanerThrottler.UNLIMITED, clock).cleanDirtyLogs();
        log.installCleanedSegments();
        log.compaction().release(clock.wallMs());
    }

    private void flush() {
        var flush = flushes.poll();
        if (flush != null) {
            flush.run();
        }
    }

    private void completeFlush() {
        var task = done.poll();
        if (task != null) {
            assertThat(task.failure()).isNull();
            task.log().completeSync(task);
            model.promise(log.durableEnd());
        }
    }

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
        directories.forEach(LogDirectory::close);
        processEnded |= !stopped; // unless the power failed meanwhile
        stopped = true;
    }
}
