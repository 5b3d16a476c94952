package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.Lockstep;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.Seeds;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.time.Clock;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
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
 * Checks a compacted log against {@link ModelledCompactedLog} under random appends, fsyncs, truncations and deletions.
 * The cleaner runs on another thread. A thread switch, a power loss or a kill may precede any file operation.
 */
class CompactedLogTest {
    private static final int OPERATIONS = Integer.getInteger("flotilla.compaction.operations", 6_000);
    private static final long DELETE_RETENTION_MS = 1_000;
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final DirectorySettings SETTINGS = new DirectorySettings(
            "cluster",
            1,
            new DirectoryId(new UUID(7, 7)),
            new LogConfig(
                    1_500,
                    200,
                    new ProducerLimits(1000, 0),
                    Long.MAX_VALUE,
                    new RetentionPolicy(RetentionPolicy.UNLIMITED, RetentionPolicy.UNLIMITED, 0),
                    new CompactionRules(new CleanupPolicy(true, true), 0, 0, Long.MAX_VALUE, DELETE_RETENTION_MS)));

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final ArrayDeque<Runnable> flushes = new ArrayDeque<>();
    private final List<Exception> complaints = new ArrayList<>();
    private final ModelledCompactedLog model =
            new ModelledCompactedLog(DELETE_RETENTION_MS, SETTINGS.log().producers());

    private LogDirectory directory;
    private PartitionLog log;
    private LogCleaner cleaner;
    private Random random;
    private Lockstep threads;

    /** The fsync in flight; a partition has at most one. */
    private @Nullable FlushTask syncing;

    private long nowMs = 1_000_000;
    private int epoch;
    private boolean stopped;
    /** The truncation removes committed records, so earlier records of their keys may already be compacted away. */
    private boolean truncatesCommitted;

    private int cleanings;
    private int crashesInCleanings;
    private int changesInCleanings;

    static LongStream seeds() {
        return Seeds.first(6);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void logMatchesItsModelAcrossCrashes(long seed) throws Throwable {
        random = new Random(seed);
        threads = new Lockstep(random);
        directory = open();
        openLog();
        for (int i = 0; i < OPERATIONS; i++) {
            try {
                operation();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ", operation " + i, e);
            }
        }
        threads.finish();
        assertThat(cleanings).isGreaterThan(OPERATIONS / 200);
        assertThat(crashesInCleanings).isGreaterThan(OPERATIONS / 1_000);
        assertThat(changesInCleanings).isGreaterThan(OPERATIONS / 200);
    }

    private LogDirectory open() {
        flushes.clear();
        syncing = null;
        return LogDirectory.open(threads.on(disk), SETTINGS, flushes::add, complaints::add);
    }

    private void openLog() {
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
        log.onCorruption(complaints::add);
        threads.neverYieldHolding(log.compaction());
        threads.neverYieldHolding(log.pendingDeletion());
        cleaner = new LogCleaner(List.of(directory), 24 * (1 + random.nextInt(60)), this::mayYield, new Clock() {
            @Override
            public long nanos() {
                return 0;
            }

            @Override
            public long wallMs() {
                threads.mayYield();
                return nowMs;
            }
        });
    }

    private boolean mayYield(int bytes) {
        threads.mayYield();
        return !stopped;
    }

    private void operation() throws Throwable {
        int dice = random.nextInt(100);
        boolean cleans = dice >= 60 && dice < 80;
        if (random.nextInt(100) < (cleans ? 12 : 2)) {
            disk.failPowerAfter(random.nextInt(12), this::stop);
        }
        threads.setYieldPercent(percent(), percent());
        nowMs += random.nextInt(100);
        boolean cleaning = threads.isRunning();
        try {
            act(dice);
            if (!stopped && dice % 5 == 0) {
                check();
            }
        } catch (PowerLostError | DiskException e) { // a killed process may fail in any way
            if (!stopped) {
                throw e;
            }
        }
        if (stopped) {
            crashesInCleanings += cleaning || cleans ? 1 : 0;
            threads.finish();
            disk.restorePower();
            restart();
        }
        disk.restorePower();
        model.forgetBelow(log.pendingDeletion().checkpointedStart());
    }

    private int percent() {
        return List.of(0, 2, 10, 50).get(random.nextInt(4));
    }

    private void act(int dice) throws Throwable {
        if (dice < 42) {
            model.append(log, epoch, nowMs, random);
        } else if (dice < 50) {
            beginSync();
        } else if (dice < 58) {
            completeSync();
        } else if (dice < 60) {
            commit(between(log.highWatermark(), log.durableEnd()));
        } else if (dice < 80) {
            clean();
        } else if (dice < 86) {
            log.installCleanedSegments();
        } else if (dice < 88) {
            epoch++;
        } else if (dice < 92) {
            if (!threads.isRunning() && random.nextBoolean()) {
                beginCleaning(); // runs concurrently with the change below
            }
            changesInCleanings += threads.isRunning() ? 1 : 0;
            changeOtherwise();
        } else {
            log.pendingDeletion().markDeleted(0);
            log.compaction().release(nowMs);
        }
    }

    /** Applies a change that a concurrent compaction must detect. */
    private void changeOtherwise() {
        int dice = random.nextInt(24);
        if (dice < 11) {
            log.advanceLogStart(between(log.logStart(), log.logStart() + (log.highWatermark() - log.logStart()) / 3));
        } else if (dice < 22) {
            truncate();
        } else if (dice < 23) {
            truncatesCommitted = true;
            log.truncateFullyAndStartAt(random.nextLong(log.logEnd() + 20));
            model.forgetFrom(0);
            changed();
        } else {
            replace();
        }
    }

    private void commit(long offset) {
        log.updateHighWatermark(offset);
        model.mayBeCleanedBelow(offset);
    }

    private void clean() throws Throwable {
        if (!threads.isRunning()) {
            beginCleaning();
        }
        threads.yieldToOther();
    }

    private void beginCleaning() {
        commit(Math.max(log.highWatermark(), log.durableEnd()));
        log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
        threads.begin(() -> cleanings += cleaner.cleanDirtyLogs());
    }

    private long between(long least, long most) {
        return most <= least ? least : least + random.nextLong(most - least + 1);
    }

    private void stop() {
        stopped = true;
        if (random.nextInt(3) == 0) {
            disk.kill();
        } else {
            disk.crash(random);
        }
    }

    private void restart() {
        stopped = false;
        complaints.clear();
        long promised = log.durableEnd();
        directory = open();
        openLog();
        assertThat(log.corruption()).isNull();
        assertThat(truncatesCommitted || log.logEnd() >= promised).isTrue();
        changed();
        model.found(log);
        check();
        if (disk.isDirectory(log.folder())) {
            assertThat(LogVerification.of(disk, log.folder()).findings()).isEmpty();
        }
        commit(log.durableEnd());
        epoch = Math.max(epoch, log.lastEpoch());
    }

    private void check() {
        assertThat(complaints).isEmpty();
        model.check(log, nowMs);
    }

    private void beginSync() {
        if (syncing == null) {
            syncing = log.beginSync();
            directory.flusher().submit(syncing, task -> {});
        }
    }

    private void completeSync() {
        while (!flushes.isEmpty()) {
            flushes.poll().run();
        }
        if (syncing != null) {
            log.completeSync(syncing);
            syncing = null;
        }
    }

    /** Truncates uncommitted records and sometimes, as after an unclean election, committed ones. */
    private void truncate() {
        long committed = Math.max(log.logStart(), Math.min(log.highWatermark(), log.logEnd()));
        long target = between(random.nextInt(5) == 0 ? log.logStart() : committed, log.logEnd());
        truncatesCommitted = target < log.highWatermark();
        log.truncateTo(target);
        changed();
    }

    /** Deletes the log and creates a new one. */
    private void replace() {
        completeSync();
        truncatesCommitted = true;
        directory.delete(List.of(ID));
        directory.create(Map.of(ID, "orders"));
        openLog();
        model.forgetFrom(0);
        changed();
    }

    private void changed() {
        model.forgetFrom(log.logEnd());
        if (truncatesCommitted) {
            truncatesCommitted = false;
            model.adopt(log);
        }
    }
}
