package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.disk.DiskFile;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The work of an operation does not follow the size or the number of a log's segments. */
class LargeLogTest {
    private static final int BATCH_BYTES = Batches.at(1).remaining();
    private static final int SEGMENT_BATCHES = 4_000;

    private final LogOnDisk world = logOf(SEGMENT_BATCHES);
    private long bytesRead;

    /** Every batch gets an index entry. */
    private static LogOnDisk logOf(int segmentBatches) {
        return new LogOnDisk(new LogConfig(segmentBatches * BATCH_BYTES, 1, ProducerLimits.DEFAULT));
    }

    private void appendAndStop(int batches, int newest) {
        for (int i = 0; i < batches; i++) {
            world.append(0, Batches.at(i == newest ? 4_999 : 1 + i % SEGMENT_BATCHES));
        }
        world.log.flushForShutdown();
        world.checkpoint();
    }

    private PartitionLog reopen() {
        world.disk.kill();
        return world.open(new ForwardingDisk(world.disk) {
            @Override
            public DiskFile open(String path) {
                return new ForwardingFile(super.open(path)) {
                    @Override
                    public int read(long position, ByteBuffer target) {
                        bytesRead += target.remaining();
                        return super.read(position, target);
                    }
                };
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 700, SEGMENT_BATCHES - 11})
    void truncationReadsOnlyNearItsOffsetAndFindsTheLargestTimestamp(int newest) {
        appendAndStop(SEGMENT_BATCHES + 1, newest);
        LogSegment segment = reopen().view().segmentsBelow(SEGMENT_BATCHES).get(0);
        assertThat(segment.index().count()).isEqualTo(SEGMENT_BATCHES);
        bytesRead = 0;

        assertThat(world.log.truncateTo(SEGMENT_BATCHES - 10)).isEqualTo(SEGMENT_BATCHES - 10);

        assertThat(bytesRead).isLessThan(80 << 10);
        assertThat(segment.summary().maxTimestampMs()).isEqualTo(4_999);
        assertThat(segment.summary().maxTimestampOffset()).isEqualTo(newest);
        assertThat(world.log.view().sizeBytes()).isEqualTo((SEGMENT_BATCHES - 10L) * BATCH_BYTES);
    }

    @Test
    void recoveryReadsOnlyTheEndsOfLargeIndexes() {
        appendAndStop(3 * SEGMENT_BATCHES + 1, 700);
        var extents = world.log.view().extents().stream().toList();
        var content = world.content();

        assertThat(reopen().view().extents()).isEqualTo(extents);

        assertThat(bytesRead).isLessThan(2_000);
        assertThat(world.content()).isEqualTo(content);
    }

    @Test
    void flippedBitAtEitherEndOfALargeIndexChangesNothing() {
        appendAndStop(SEGMENT_BATCHES + 1, 700);
        var extents = world.log.view().extents().stream().toList();
        String index = "p/" + LogFileNames.name(0, LogFileNames.INDEX);
        int size = world.disk.contentOf(index).length;

        for (int at = -16; at < 48; at++) {
            world.disk.flipBit(index, Math.floorMod(at, size), 7);
            var view = reopen().view();
            assertThat(view.extents()).as("byte %d", at).isEqualTo(extents);
            assertThat(view.maxTimestamp(Long.MAX_VALUE).orElseThrow().offset()).isEqualTo(700);
            world.disk.flipBit(index, Math.floorMod(at, size), 7);
        }
    }

    @Test
    void appendAndRetentionCheckAllocateNothingPerSegment() {
        assertThat(bytesAllocatedWith(1_000)).isLessThan(bytesAllocatedWith(10) + 1_000);
    }

    private static long bytesAllocatedWith(int segments) {
        var many = logOf(10);
        while (many.log.logEnd() <= 10L * segments) {
            many.append(0, Batches.at(1));
        }
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 8; i++) {
            ByteBuffer batch = Batches.at(1);
            long before = threads.getCurrentThreadAllocatedBytes();
            many.log.appendAsLeader(batch, 0, 1);
            long start = many.log.retentionStartOffset(many.log.logEnd(), 1);
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
            assertThat(start).isZero();
        }
        return least;
    }

    @Test
    void deletingAllRecordsLeavesTheNewSegmentFileToTheFlush() {
        appendAndStop(3, 0);
        long changes = world.disk.changeCount("p");

        world.log.advanceLogStart(3);
        assertThat(world.disk.changeCount("p")).isEqualTo(changes);

        world.sync();
        assertThat(world.disk.list("p")).contains(LogFileNames.name(3, LogFileNames.SEGMENT));
    }

    @Test
    void deletedRecordsLeaveTheDiskAfterAKillBeforeTheNewSegmentFile() {
        appendAndStop(3, 0);
        world.log.advanceLogStart(3);
        world.checkpoint();

        var deletion = reopen().pendingDeletion();
        deletion.markDeleted(0);
        deletion.deleteMarked(0, true);

        assertThat(world.log.logStart()).isEqualTo(3);
        assertThat(world.disk.list("p"))
                .filteredOn(name -> name.contains(LogFileNames.SEGMENT))
                .containsExactly(LogFileNames.name(3, LogFileNames.SEGMENT));
    }
}
