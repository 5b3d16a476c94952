package io.flotilla.broker.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Only recently used segments keep their index in memory. */
class IdleIndexTest {
    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);
    private List<ByteBuffer> content;
    private long nowNanos;

    @BeforeEach
    void fill() {
        for (int i = 0; i < 100; i++) {
            world.append(0, Batches.at(i, i));
        }
        content = world.content();
    }

    private List<Long> inMemory() {
        return world.log.view().segmentsBelow(Long.MAX_VALUE).stream()
                .filter(LogSegment::hasIndexInMemory)
                .map(LogSegment::baseOffset)
                .toList();
    }

    /** Advances by the idle timeout, and drops idle indexes. */
    private void pass() {
        nowNanos += LogSegment.IDLE_NANOS;
        world.log.dropIdleIndexes(nowNanos);
    }

    @Test
    void idleIndexIsDroppedAndReloadedOnTheNextRead() {
        world.sync();
        pass();
        assertThat(inMemory()).as("all were just used").hasSizeGreaterThan(3);
        pass();
        assertThat(inMemory()).isEmpty();

        long third = world.log.view().extents().get(2).baseOffset();
        try (var slice = world.log.view().read(third + 1, 1, Long.MAX_VALUE)) {
            assertThat(slice.baseOffset()).isEqualTo(third);
        }
        pass();
        assertThat(inMemory()).containsExactly(third);
        pass();
        assertThat(inMemory()).isEmpty();
        assertThat(world.content()).isEqualTo(content);
    }

    @Test
    void indexIsKeptUntilTheIdleTimeout() {
        world.sync();
        for (int second = 0; second < 59; second++) {
            nowNanos += LogSegment.IDLE_NANOS / 60;
            world.log.dropIdleIndexes(nowNanos);
        }
        assertThat(inMemory()).hasSizeGreaterThan(3);
    }

    /** An unreadable index must not take the partition offline: it is rebuilt from the segment, once. */
    @Test
    void unreadableIndexFileIsRebuiltAndNotReadAgain() {
        world.sync();
        world.log.close();
        int[] opens = {0};
        world.open(new ForwardingDisk(world.disk) {
            @Override
            public DiskFile open(String path) {
                if (path.endsWith(LogFileNames.INDEX)) {
                    opens[0]++;
                    throw new DiskException(DiskException.Kind.IO, "a bad sector in " + path);
                }
                return super.open(path);
            }
        });
        pass(); // drops the indexes that recovery built
        pass();
        assertThat(world.content()).isEqualTo(content);
        int before = opens[0];
        assertThat(before).isPositive();
        pass();
        pass();
        assertThat(world.content()).isEqualTo(content);
        assertThat(opens[0]).isEqualTo(before);
        assertThat(world.failures).isEmpty();
    }

    @Test
    void indexWithoutAFileIsKeptInMemory() {
        pass();
        pass();
        assertThat(inMemory()).hasSizeGreaterThan(3);
    }

    @Test
    void indexFileOfAnEarlierShutdownDoesNotCountForASegmentThatHasGrown() {
        LogSegment active;
        do {
            world.append(0, Batches.at(1, 1));
            world.log.flushForShutdown();
            active = world.log.view().segment(world.log.view().segmentCount() - 1);
            world.log.close();
            world.open(world.disk);
            assertThat(world.log.logEnd()).isLessThan(1_000);
        } while (!world.disk.exists(active.indexPath()));
        fill();
        pass();
        pass();
        assertThat(inMemory()).contains(active.baseOffset());

        world.sync();
        pass();
        pass();
        assertThat(inMemory()).isEmpty();
    }

    @Test
    void truncationIntoASegmentReloadsItsDroppedIndex() {
        world.sync();
        pass();
        pass();
        long second = world.log.view().extents().get(1).baseOffset();
        assertThat(world.log.truncateTo(second + 4)).isEqualTo(second + 4);
        pass();
        pass();
        world.append(1, Batches.at(7, 7));
        assertThat(world.content()).hasSize((int) (second + 4) / 2 + 1);
        assertThat(LogVerification.of(world.disk, "p").findings()).isEmpty();
    }
}
