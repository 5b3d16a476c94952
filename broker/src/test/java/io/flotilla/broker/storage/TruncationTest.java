package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.SegmentSummary;
import io.flotilla.broker.storage.segment.TimestampedOffset;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.sim.disk.PowerLostError;
import io.flotilla.sim.disk.SimulatedView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where a truncation cuts a segment, and when its plan still applies. */
class TruncationTest {
    private static final long START = 1_000;

    /** Two records, and about 10 KB. */
    private static ByteBuffer batch(long timestampMs) {
        return new RecordBatchBuilder(Codec.NONE, 0)
                .add(timestampMs, null, new byte[10_000])
                .add(timestampMs, null, new byte[1])
                .build();
    }

    /** One segment of 20 batches, of which the third and the eighteenth have the largest timestamp. */
    private static LogOnDisk largeSegment() {
        var world = new LogOnDisk(new LogConfig(1 << 20, 200, new ProducerLimits(5, 0)));
        world.log.truncateFullyAndStartAt(START);
        for (int i = 0; i < 20; i++) {
            world.append(0, batch(i == 2 || i == 17 ? 99 : i));
        }
        world.sync();
        return world;
    }

    private static void corrupt(LogOnDisk world, int batch, int position) {
        String file = "p/" + LogFileNames.name(START, LogFileNames.SEGMENT);
        world.disk.flipBit(file, (long) batch * batch(0).remaining() + position, 0);
    }

    @ParameterizedTest
    @CsvSource({"39, 38, 4, 99", "30, 30, 4, 99", "5, 4, 2, 1"})
    void cutsAtTheStartOfABatchAndKeepsTheFirstLargestTimestamp(long offset, long end, long newest, long newestMs) {
        var log = largeSegment().log;

        assertThat(log.truncateTo(START + offset)).isEqualTo(START + end);

        assertThat(log.view().activeSegment().summary())
                .returns(newestMs, SegmentSummary::maxTimestampMs)
                .returns(START + newest, SegmentSummary::maxTimestampOffset);
        assertThat(log.view().maxTimestamp(START + end)).hasValue(new TimestampedOffset(START + newest, newestMs, 0));
    }

    /** Byte 0 of a batch is its framing, 13 its epoch, 42 its last offset, and 5,000 a record. */
    @ParameterizedTest
    @CsvSource({"15, 5000, 31", "14, 0, 30", "14, 13, 30", "14, 42, 30", "10, 42, 30"})
    void corruptionNearTheOffsetDoesNotDecideWhereToCut(int batch, int position, long offset) {
        var world = largeSegment();
        corrupt(world, batch, position);

        assertThatThrownBy(() -> world.log.truncateTo(START + offset)).isInstanceOf(CorruptLogException.class);
        assertThat(world.log.logEnd()).isEqualTo(START + 40);
    }

    @ParameterizedTest
    @CsvSource({"15, 5000, 30", "0, 42, 0", "0, 42, 30"})
    void corruptionThatIsRemovedOrFarBeforeTheOffsetIsNoObstacle(int batch, int position, long offset) {
        var world = largeSegment();
        corrupt(world, batch, position);

        assertThat(world.log.truncateTo(START + offset)).isEqualTo(START + offset);
    }

    @Test
    void powerLossAtAnyStepLeavesAPrefixWithTheRecordsBelowTheOffset() {
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            for (int seed = 0; seed < 5; seed++) {
                var world = new LogOnDisk(LogOnDisk.SMALL);
                for (int i = 0; i < 12; i++) {
                    world.append(0, Batches.ofBytes(500));
                }
                world.sync();
                var written = world.content();
                world.disk.failPowerAfter(operations, () -> {});
                finished = catchThrowableOfType(PowerLostError.class, () -> world.log.truncateTo(4)) == null;
                world.disk.restorePower();

                var log = world.crash(new Random(seed));

                assertThat(log.corruption())
                        .as("after %d operations, seed %d", operations, seed)
                        .isNull();
                assertThat(log.logEnd()).isBetween(4L, 12L);
                assertThat(world.content()).isEqualTo(written.subList(0, (int) log.logEnd()));
            }
        }
    }

    /** The segment is the only one and has no index file, so no deletion syncs its folder. */
    @Test
    void markerIsDurableBeforeAnyRecordIsRemovedAndMakesRecoveryFinishTheCut() {
        String segment = "p/" + LogFileNames.name(START, LogFileNames.SEGMENT);
        int interruptedCuts = 0;
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            var world = new LogOnDisk(LogOnDisk.SMALL);
            world.log.truncateFullyAndStartAt(START);
            world.append(0, Batches.at(1), Batches.at(2));
            world.sync();
            int written = world.disk.seen().size(segment);
            world.disk.failPowerAfter(operations, () -> {});
            finished = catchThrowableOfType(PowerLostError.class, () -> world.log.truncateTo(START + 1)) == null;
            world.disk.restorePower();

            if (!finished && world.disk.seen().size(segment) < written) {
                interruptedCuts++;
                assertThat(world.disk.stored().names("p")).contains(LogFileNames.TRUNCATION_MARKER);
                assertThat(world.kill().logEnd()).isEqualTo(START + 1);
                assertThat(world.disk.stored().files("p")).noneMatch(SimulatedView.File::mayGrowBack);
            }
        }
        assertThat(interruptedCuts).isPositive();
    }

    /** Three batches of a producer fill a segment. */
    private static RestartableLog producedLog() {
        var storage = new RestartableLog("planned");
        for (int i = 0; i < 9; i++) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0).producer(7, 0, i);
            storage.log().appendAsLeader(batch.add(1, null, new byte[1_200]).build(), 0, 1);
        }
        var flush = storage.log().beginSync();
        flush.run();
        storage.log().completeSync(flush);
        return storage;
    }

    /** They would look valid once the log has grown to the same offsets again. */
    @Test
    void filesThatDescribeRemovedRecordsAreGoneForGood() {
        var stale = List.of(
                LogFileNames.name(3, LogFileNames.INDEX),
                LogFileNames.name(6, LogFileNames.PRODUCERS),
                LogFileNames.name(6, LogFileNames.SEGMENT));
        for (int seed = 0; seed < 20; seed++) {
            var storage = producedLog();
            assertThat(storage.disk().list("p")).containsAll(stale);
            storage.disk().syncDirectory("p");

            storage.log().truncateTo(5);
            assertThat(storage.disk().list("p")).doesNotContain(LogFileNames.TRUNCATION_MARKER);
            storage.disk().crash(new Random(seed));

            assertThat(storage.disk().list("p")).as("seed %d", seed).doesNotContainAnyElementsOf(stale);
        }
    }

    @Test
    void planThatWasReadRebuildsTheProducersWithoutAnotherRead() {
        var storage = producedLog();
        var log = storage.log();
        var plan = log.planTruncation(5);
        plan.read();
        storage.takeSegmentReads();

        log.truncationSteps(plan).forEach(Runnable::run);

        assertThat(storage.takeSegmentReads()).isZero();
        assertThat(plan.segmentOffset()).isEqualTo(3);
        assertThat(log.logEnd()).isEqualTo(5);
        assertThat(log.producers().entry(7).lastSequence()).isEqualTo(4);
    }

    @Test
    void planAppliesOnlyToItsLogAndUntilThatIsAppendedToOrTruncated() {
        var log = producedLog().log();
        var plan = log.planTruncation(5);
        plan.read();
        assertThat(log.isCurrent(plan)).isTrue();
        assertThat(producedLog().log().isCurrent(plan)).isFalse();

        log.appendAsLeader(Batches.at(1), 0, 1);
        assertThat(log.isCurrent(plan)).isFalse();

        log.truncateTo(9);
        assertThat(log.isCurrent(plan)).isFalse();
    }

    @Test
    void deletionOfEarlierSegmentsVoidsOnlyAPlanThatWasNotRead() {
        var log = producedLog().log();
        var read = log.planTruncation(5);
        var unread = log.planTruncation(5);
        read.read();
        assertThat(log.isCurrent(unread)).isTrue();

        log.advanceLogStart(3);

        assertThat(log.isCurrent(read)).isTrue();
        assertThat(log.isCurrent(unread)).isFalse();
    }
}
