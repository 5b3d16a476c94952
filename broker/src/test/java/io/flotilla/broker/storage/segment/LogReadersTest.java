package io.flotilla.broker.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogFixture;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.testsupport.ManualClock;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogReadersTest {
    private final ManualClock clock = new ManualClock();
    private final Deque<Runnable> threads = new ArrayDeque<>();
    private final LogReaders readers = new LogReaders(Runnable::run, threads::add, clock, 1 << 20);
    private final OpenFileCache files = new OpenFileCache(16);
    private final List<Long> opened = new ArrayList<>();
    private PartitionLog log;
    private PartitionLog onOtherDisk;

    @BeforeEach
    void open(@TempDir Path one, @TempDir Path other) {
        log = new LogFixture(FileDisk.at(one, SyncWatch.NONE, files), LogOnDisk.SMALL).log();
        onOtherDisk = new LogFixture(FileDisk.at(other, SyncWatch.NONE, files), LogOnDisk.SMALL).log();
    }

    @AfterEach
    void everySliceIsClosed() {
        log.close();
        onOtherDisk.close();
        assertThat(files.openFiles()).isZero();
    }

    @Test
    void trafficOfOtherLogsEndsATailBeforeItsMinute() {
        append(log, 200);
        append(onOtherDisk, 400_000);
        assertThat(readers.isCached(log.view(), 0)).isTrue();

        append(onOtherDisk, 700_000);

        assertThat(readers.isCached(log.view(), 0)).isFalse();
    }

    @Test
    void aTruncationEndsTheTail() {
        append(log, 200);
        append(log, 200);

        log.truncateTo(1);
        append(log, 300);

        assertThat(readers.isCached(log.view(), 0)).isFalse();
        assertThat(readers.isCached(log.view(), 1)).isTrue();
    }

    @Test
    void backlogConsumersQueueOnlyBehindEachOther() {
        for (int i = 0; i < 2; i++) {
            append(log, 600_000);
            append(onOtherDisk, 600_000);
        }
        for (int i = 0; i < 16; i++) {
            var unused = read(log, 0, ReadClass.CONSUMER);
        }
        assertThat(threads).hasSize(ReadQueue.THREADS_MAX);
        threads.clear();

        var others = List.of(
                read(log, 1, ReadClass.CONSUMER),
                read(log, 0, ReadClass.FOLLOWER),
                read(log, 0, ReadClass.COORDINATOR),
                read(log, 0, ReadClass.LOOKUP),
                read(onOtherDisk, 0, ReadClass.CONSUMER));
        threads.forEach(Runnable::run);

        assertThat(opened).hasSameSizeAs(others);
        others.forEach(read -> read.join().close());
    }

    @Test
    void aCancelledReadLeavesItsQueue() {
        append(log, 200);
        for (int i = 0; i < 16; i++) {
            read(log, 0, ReadClass.CONSUMER).cancel(false);
        }

        threads.forEach(Runnable::run);

        assertThat(opened).hasSize(ReadQueue.THREADS_MAX);
    }

    private void append(PartitionLog target, int bytes) {
        var range = target.appendAsLeader(Batches.ofBytes(bytes), 0, 0);
        readers.onAppended(target.view(), range.baseOffset(), range.bytes());
    }

    private CompletableFuture<LogSlice> read(PartitionLog source, long offset, ReadClass readClass) {
        LogView view = source.view();
        return readers.read(view, offset, readClass, () -> {
            opened.add(offset);
            return view.read(offset, 1, view.logEnd());
        });
    }
}
