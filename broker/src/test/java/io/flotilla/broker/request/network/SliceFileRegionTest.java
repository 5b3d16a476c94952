package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogFixture;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.time.SystemClock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SliceFileRegionTest {
    private static final int SEGMENTS = 12;

    private final OpenFileCache cache = new OpenFileCache(8);
    private PartitionLog log;

    /** One batch per segment. */
    @BeforeEach
    void fill(@TempDir Path directory) {
        log = new LogFixture(FileDisk.at(directory, SyncWatch.NONE, cache), LogOnDisk.SMALL).log();
        for (int i = 0; i < SEGMENTS; i++) {
            log.appendAsLeader(Batches.ofBytes(1_500), 0, 0);
        }
    }

    @AfterEach
    void everyPinIsReleased() {
        log.close();
        assertThat(cache.pinnedFiles()).isZero();
        assertThat(cache.openFiles()).isZero();
    }

    @Test
    void retainedSliceOutlivesItsParentRegionAndLeavesTheFileOpen() throws IOException {
        byte[] stored = copy(0);
        var whole = open(0);
        var part = whole.retainedSlice(100, 50);
        whole.release();

        assertThat(send(part)).isEqualTo(Arrays.copyOfRange(stored, 100, 150));
        assertThat(copy(0)).isEqualTo(stored);
    }

    /** Reopening may fsync the file that it evicts, which must not happen on an event loop. */
    @Test
    void theTailOfAnEvictedFileIsNotCached() {
        var readers = new LogReaders(Runnable::run, new SystemClock());
        log.flushForShutdown(); // the cache evicts dirty files last
        long last = SEGMENTS - 1;
        try (var slice = log.view().read(last, 1, SEGMENTS)) {
            readers.onAppended(log.view(), last, slice.length());
        }
        assertThat(readers.isCached(log.view(), last)).isTrue();

        for (int i = 0; i < 3 * SEGMENTS; i++) {
            copy(i % (SEGMENTS - 1));
        }

        assertThat(readers.isCached(log.view(), last)).isFalse();
    }

    @Test
    void aRegionSurvivesEviction() throws IOException {
        byte[] stored = copy(0);
        var region = open(0);
        long evictions = cache.evictions();
        for (int i = 0; i < 3 * SEGMENTS; i++) {
            copy(1 + i % (SEGMENTS - 1));
        }

        assertThat(cache.evictions()).isGreaterThan(evictions + cache.limit());
        assertThat(send(region)).isEqualTo(stored);
    }

    @Test
    void regionKeepsTheFileOfARemovedSegmentOpenUntilItIsReleased() throws IOException {
        byte[] stored = copy(0);
        var region = open(0);
        FileChannel file;
        try (var slice = log.view().read(0, 1, 1);
                var pinned = slice.tryPin()) {
            file = pinned.file().channel();
        }
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
        log.advanceLogStart(1);

        assertThat(file.isOpen()).isTrue();
        assertThat(send(region)).isEqualTo(stored);
        assertThat(file.isOpen()).isFalse();
    }

    @Test
    void aQuarterOfTheCacheMayBePinned() {
        var first = open(0);
        var second = open(1);
        var sameFile = open(1);

        assertThat(open(2)).isNull();
        second.release();
        assertThat(open(2)).isNull();
        sameFile.release();
        assertThat(open(2).release()).isTrue();
        first.release();
    }

    @Test
    void aRegionFailsAfterATruncation() {
        var region = open(SEGMENTS - 1);
        log.truncateTo(SEGMENTS - 1);
        log.appendAsLeader(Batches.ofBytes(1_500), 1, 0);

        assertThatThrownBy(() -> send(region)).isInstanceOf(IOException.class).hasMessageContaining("truncated");
    }

    private SliceFileRegion open(long offset) {
        try (var slice = log.view().read(offset, 1, offset + 1)) {
            return SliceFileRegion.tryOpen(slice);
        }
    }

    private byte[] copy(long offset) {
        try (var slice = log.view().read(offset, 1, offset + 1)) {
            return slice.copy().array();
        }
    }

    private static byte[] send(SliceFileRegion region) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try {
            while (region.transferred() < region.count()) {
                region.transferTo(Channels.newChannel(bytes), region.transferred());
            }
        } finally {
            region.release();
        }
        return bytes.toByteArray();
    }
}
