package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.file.UnsyncedFolders;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The flushes of several logs in one directory, whose segment fsyncs overlap. */
@Timeout(60)
class ConcurrentFlushTest {
    private static final int SMALL = 100;
    private static final int BUSY = 40_000;
    private static final int LARGE = 300 << 10;
    private static final DirectorySettings SETTINGS =
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT);

    private final ExecutorService pool = Executors.newCachedThreadPool();
    private final List<DiskException> failures = new CopyOnWriteArrayList<>();
    private final BlockingQueue<FlushTask> done = new LinkedBlockingQueue<>();
    private final List<Runnable> scheduled = new ArrayList<>();

    /** Segment fsyncs in flight. Each returns when the test completes it with whether it succeeds. */
    private final BlockingQueue<CompletableFuture<Boolean>> fsyncs = new LinkedBlockingQueue<>();

    private volatile boolean blocking;
    private long nowNanos;
    private long fsyncNanos;
    private LogDirectory directory;
    private List<PartitionLog> logs;

    @TempDir
    Path root;

    @AfterEach
    void close() {
        pool.shutdown();
        if (blocking) {
            blocking = false;
            directory.close();
        }
    }

    @Test
    void segmentFsyncsOverlapAndFinishInAnyOrder() throws InterruptedException {
        openBlocking(Flusher.SYNC_THREADS_MAX);
        var inFlight = blockLargeCommits(logs);

        for (int i = logs.size() - 1; i >= 0; i--) {
            assertThat(done).isEmpty();
            inFlight.get(i).complete(true);
            assertNextCommit(logs.get(i));
        }
    }

    @Test
    void smallCommitDoesNotWaitForSegmentFsyncs() throws InterruptedException {
        openBlocking(1 + Flusher.SYNC_THREADS_MAX);
        var inFlight = blockLargeCommits(logs.subList(1, logs.size()));

        commit(logs.get(0), SMALL);
        assertNextCommit(logs.get(0));

        for (var fsync : inFlight) {
            fsync.complete(true);
            assertThat(completeNext().isCheckpointed()).isTrue();
        }
    }

    @Test
    void largeCommitDoesNotWaitForTheFirstCommitsOfNewLogs() {
        open(new SimulatedDisk("/data"), Runnable::run, scheduled::add, 30);
        commit(logs.get(0), SMALL);
        scheduled.remove(0).run();
        logs.get(0).completeSync(done.remove());

        logs.subList(1, 30).forEach(log -> commit(log, SMALL));
        commit(logs.get(0), LARGE);
        scheduled.remove(0).run();

        assertThat(done).hasSize(30);
        assertThat(done.stream().limit(2).map(FlushTask::log)).contains(logs.get(0));
    }

    @Test
    void largeCommitDoesNotWaitForABackgroundFlush() throws InterruptedException {
        openBlocking(2);
        flushInBackground(logs.get(0));
        var background = fsyncs.take();

        commit(logs.get(1), LARGE);
        fsyncs.take().complete(true);
        assertNextCommit(logs.get(1));

        background.complete(true);
        assertNextCommit(logs.get(0));
    }

    @Test
    void taskSubmittedDuringItsLogsFsyncGetsItsOwnFsync() throws InterruptedException {
        openBlocking(1);
        var first = blockLargeCommits(logs).get(0);
        commit(logs.get(0), LARGE);

        first.complete(true);
        assertNextCommit(logs.get(0));
        var second = fsyncs.take();
        assertThat(done).isEmpty();
        second.complete(true);
        assertThat(completeNext().log().durableEnd()).isEqualTo(3);
    }

    @Test
    void oneFailedFsyncFailsThoseInFlightAndStartsNoOther() throws InterruptedException {
        openBlocking(1 + Flusher.SYNC_THREADS_MAX);
        var inFlight = blockLargeCommits(logs.subList(1, logs.size()));
        commit(logs.get(0), LARGE);

        inFlight.remove(3).complete(false);
        assertThat(completeNext().failure()).hasMessage("injected");
        assertThat(completeNext().failure()).hasMessageContaining("offline");
        for (var fsync : inFlight) {
            fsync.complete(true);
            assertThat(completeNext().failure()).hasMessageContaining("offline");
        }

        assertThat(fsyncs).isEmpty();
        assertThat(failures).hasSize(1);
        assertThat(logs).extracting(PartitionLog::durableEnd).containsOnly(1L);
    }

    @Test
    void failedFsyncOfTheLogDirectoryIsNotRetriedForAnotherFolder() {
        var folders = new UnsyncedFolders(new ForwardingDisk(new SimulatedDisk("/data")) {
            private int syncs;

            @Override
            public void syncDirectory(String path) {
                if (syncs++ == 0) {
                    throw new DiskException(DiskException.Kind.SYNC_FAILED, "injected");
                }
            }
        });
        var created = List.of(LogFolder.planned(folders, "a"), LogFolder.planned(folders, "b"));
        created.forEach(LogFolder::create);

        created.forEach(folder -> assertThatThrownBy(folder::syncParent).hasMessage("injected"));
    }

    @Test
    void threadsAreBounded() throws InterruptedException {
        open(new SimulatedDisk("/data"), scheduled::add, scheduled::add, 40);
        logs.subList(0, 20).forEach(this::flushInBackground);
        assertThat(scheduled).hasSize(1);
        logs.subList(20, 40).forEach(log -> commit(log, SMALL)); // the first commit fsyncs the new segment
        assertThat(scheduled).hasSize(1 + Flusher.SYNC_THREADS_MAX);

        runScheduled(new Random(0));
        assertThat(logs).extracting(PartitionLog::durableEnd).containsOnly(1L);
    }

    @ParameterizedTest
    @ValueSource(ints = {SMALL, LARGE})
    void singleCommitWakesNoOtherThread(int bytes) throws InterruptedException {
        var workers = new Workers(scheduled::add);
        open(new SimulatedDisk("/data"), workers.newSerialExecutor(), workers, 1);
        commit(logs.get(0), SMALL);
        runScheduled(new Random(0));

        workers.execute(() -> commit(logs.get(0), bytes));
        scheduled.remove(0).run();

        assertThat(scheduled).isEmpty();
        assertNextCommit(logs.get(0));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2, 3})
    void commitsSurviveAPowerLossAtEveryDiskOperation(int seed) throws InterruptedException {
        int operations = 0;
        while (losesPowerAfter(operations, new Random(seed))) {
            operations++;
        }
        assertThat(operations).isGreaterThan(20);
    }

    @ParameterizedTest(name = "{0} busy and {1} quiet logs, {2} microseconds per fsync")
    @CsvSource({
        "0, 1, 300, 0",
        "1, 0, 300, 1",
        "6, 0, 300, 6",
        "6, 2, 300, 6",
        "9, 0, 300, 0",
        "300, 0, 300, 0",
        "1, 0, 5000, 1",
        "2, 0, 5000, 2",
        "3, 0, 5000, 0",
        "6, 2, 5000, 0",
        "40, 0, 5000, 0"
    })
    void busyLogsBypassTheJournalUnlessTheirFsyncsWouldQueue(int busy, int quiet, int fsyncMicros, int bypassing)
            throws InterruptedException {
        var disk = new SimulatedDisk("/data");
        openTimed(disk, busy + quiet, fsyncMicros);
        for (int round = 0; round < Flusher.SLOW_SYNCS_MIN; round++) {
            commitRound(0);
        }
        logs.forEach(log -> commit(log, SMALL));
        logs.subList(0, busy).forEach(log -> log.appendAsLeader(Batches.ofBytes(BUSY), 0, 10));
        runScheduled(new Random(1));

        long before = disk.syncCount();
        List<FlushTask> commits = commitRound(busy);

        assertThat(commits).filteredOn(task -> !task.isJournaled()).hasSize(bypassing);
        assertThat(disk.syncCount() - before)
                .as("a segment fsync for each bypass, and one of the journal")
                .isEqualTo(bypassing + 1);
        assertThat(logs).allMatch(log -> log.durableEnd() == log.logEnd());
    }

    @Test
    void oneFastFsyncEndsASlowSpell() throws InterruptedException {
        openTimed(new SimulatedDisk("/data"), 3, 5_000);
        for (int round = 0; round < Flusher.SLOW_SYNCS_MIN; round++) {
            logs.forEach(log -> commit(log, SMALL));
            logs.forEach(log -> log.appendAsLeader(Batches.ofBytes(BUSY), 0, 10));
            runScheduled(new Random(round));
        }
        commitRound(3);

        fsyncNanos = 0;
        assertThat(commitRound(3)).allMatch(FlushTask::isJournaled);
        assertThat(commitRound(3)).noneMatch(FlushTask::isJournaled);
    }

    @Test
    void aLogStaysBusyForSixteenFlushesButJournalsItsSmallCommits() throws InterruptedException {
        var random = new Random(1);
        open(new SimulatedDisk("/data"), scheduled::add, scheduled::add, 1);
        PartitionLog log = logs.get(0);
        commit(log, SMALL);
        log.appendAsLeader(Batches.ofBytes(40_000), 0, 10);
        runScheduled(random);

        for (int flush = 0; flush <= 16; flush++) {
            FlushTask task = commit(log, flush == 1 ? 100 : 40_000);
            runScheduled(random);

            assertThat(task.isJournaled()).as("flush " + flush).isEqualTo(flush == 1 || flush == 16);
        }
    }

    private boolean losesPowerAfter(int operations, Random random) throws InterruptedException {
        var disk = new SimulatedDisk("/data");
        open(disk, scheduled::add, scheduled::add, 3);
        disk.failPowerAfter(operations, () -> disk.crash(random));
        try {
            for (int round = 0; round < 4; round++) {
                logs.forEach(log -> commit(log, random.nextBoolean() ? SMALL : LARGE));
                logs.get(0).appendAsLeader(Batches.ofBytes(random.nextInt(80_000)), 0, 10); // may make it busy
                runScheduled(random);
            }
            return false;
        } catch (PowerLostError expected) {
            disk.restorePower();
        }
        var before = logs;
        scheduled.clear();
        done.clear();
        open(disk, scheduled::add, scheduled::add, 3);
        assertThat(directory.lost()).as("operation %d", operations).isEmpty();
        for (int i = 0; i < logs.size(); i++) {
            assertThat(logs.get(i).logEnd())
                    .as("operation %d", operations)
                    .isGreaterThanOrEqualTo(before.get(i).durableEnd());
        }
        return true;
    }

    /** Commits all logs at once. The segment fsyncs, which are scheduled first, end before the journal's begins. */
    private List<FlushTask> commitRound(int busy) throws InterruptedException {
        List<FlushTask> commits = IntStream.range(0, logs.size())
                .mapToObj(i -> commit(logs.get(i), i < busy ? BUSY : SMALL))
                .toList();
        while (!scheduled.isEmpty()) {
            scheduled.removeFirst().run();
        }
        while (!done.isEmpty()) {
            completeNext();
        }
        return commits;
    }

    private void runScheduled(Random random) throws InterruptedException {
        while (!scheduled.isEmpty()) {
            scheduled.remove(random.nextInt(scheduled.size())).run();
            while (!done.isEmpty()) {
                completeNext();
            }
        }
    }

    private void open(Disk disk, Executor flushing, Executor segmentSyncs, int count) {
        directory =
                LogDirectory.open(disk, SETTINGS, flushing, segmentSyncs, Runnable::run, () -> nowNanos, failures::add);
        var partitions = IntStream.range(0, count)
                .mapToObj(index -> new PartitionId(new TopicId(new UUID(5, 6)), index))
                .toList();
        partitions.forEach(partition -> directory.create(Map.of(partition, "orders")));
        logs = partitions.stream().map(directory::openLog).toList();
        directory.enablePreallocatedJournal();
        directory.checkpoint();
    }

    /** Opens logs with a journal whose fsyncs advance the clock. */
    private void openTimed(Disk disk, int count, int fsyncMicros) {
        fsyncNanos = TimeUnit.MICROSECONDS.toNanos(fsyncMicros);
        var timed = new ForwardingDisk(disk) {
            @Override
            public DiskFile openDirect(String path) {
                return new ForwardingFile(super.openDirect(path)) {
                    @Override
                    public void sync() {
                        super.sync();
                        nowNanos += fsyncNanos;
                    }
                };
            }
        };
        open(timed, scheduled::add, scheduled::add, count);
    }

    /** Opens logs with one durable record each, on real threads and files. */
    private void openBlocking(int count) throws InterruptedException {
        var workers = new Workers(pool);
        open(new BlockingDisk(), workers.newSerialExecutor(), workers, count);
        for (var log : logs) {
            commit(log, SMALL);
            completeNext();
        }
        var idle = new CompletableFuture<Boolean>();
        directory.flusher().execute(() -> idle.complete(true));
        blocking = idle.join();
    }

    private List<CompletableFuture<Boolean>> blockLargeCommits(List<PartitionLog> of) throws InterruptedException {
        var inFlight = new ArrayList<CompletableFuture<Boolean>>();
        for (var log : of) {
            commit(log, LARGE);
            inFlight.add(fsyncs.take());
        }
        return inFlight;
    }

    private FlushTask commit(PartitionLog log, int bytes) {
        log.appendAsLeader(Batches.ofBytes(bytes), 0, 10);
        FlushTask task = log.beginCommit();
        directory.flusher().submit(task, done::add);
        return task;
    }

    private void flushInBackground(PartitionLog log) {
        log.appendAsLeader(Batches.ofBytes(SMALL), 0, 10);
        directory.flusher().submit(log.beginSync(), done::add);
    }

    private FlushTask completeNext() throws InterruptedException {
        var task = done.take();
        task.log().completeSync(task);
        return task;
    }

    /** The next task to finish makes this log's second record durable. */
    private void assertNextCommit(PartitionLog log) throws InterruptedException {
        assertThat(completeNext().log()).isSameAs(log);
        assertThat(log.durableEnd()).isEqualTo(2);
    }

    private final class BlockingDisk extends ForwardingDisk {
        BlockingDisk() {
            super(FileDisk.at(root));
        }

        @Override
        public DiskFile create(String path) {
            return new ForwardingFile(super.create(path)) {
                @Override
                public void sync() {
                    if (blocking && path.endsWith(LogFileNames.SEGMENT)) {
                        var succeeds = new CompletableFuture<Boolean>();
                        fsyncs.add(succeeds);
                        if (!succeeds.join()) {
                            throw new DiskException(DiskException.Kind.SYNC_FAILED, "injected");
                        }
                    }
                }
            };
        }
    }
}
