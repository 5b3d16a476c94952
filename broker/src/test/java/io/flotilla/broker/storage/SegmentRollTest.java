package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.segment.SegmentExtent;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchPatch;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a log rolls a new segment. */
class SegmentRollTest {
    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    private List<Long> bases() {
        return world.log.view().extents().stream()
                .map(SegmentExtent::baseOffset)
                .toList();
    }

    private void append(long timestampMs) {
        world.log.appendAsLeader(Batches.at(timestampMs), 0, 9_000);
    }

    private void configure(String key, String value) {
        world.log.configure(LogSettings.of(Map.of(key, value)));
    }

    @Test
    void segmentRollsBeforeItsRecordsSpanMoreThanSegmentMs() {
        configure("segment.ms", "1000");
        append(5_000);
        append(6_000);
        assertThat(bases()).containsExactly(0L);
        append(6_001);
        assertThat(bases()).containsExactly(0L, 2L);
        append(5_500);
        assertThat(bases()).as("an older timestamp causes no roll").containsExactly(0L, 2L);
        append(7_002);
        assertThat(bases()).containsExactly(0L, 2L, 4L);
    }

    @Test
    void segmentAgeSurvivesARestart() {
        configure("segment.ms", "1000");
        append(5_000);
        world.log.flushForShutdown();
        world.checkpoint();
        world.kill();
        configure("segment.ms", "1000");
        append(6_000);
        assertThat(bases()).containsExactly(0L);
        append(6_001);
        assertThat(bases()).containsExactly(0L, 2L);
    }

    @Test
    void recordsWithoutATimestampRollByAppendTime() {
        configure("segment.ms", "1000");
        world.log.appendAsLeader(Batches.at(-1), 0, 5_000);
        world.log.appendAsLeader(Batches.at(-1), 0, 6_000);
        assertThat(bases()).containsExactly(0L);
        world.log.appendAsLeader(Batches.at(-1), 0, 6_001);
        assertThat(bases()).containsExactly(0L, 2L);
    }

    @Test
    void aTimestampFromTheFutureNeitherForcesNorPreventsARoll() {
        configure("segment.ms", "1000");
        world.log.appendAsLeader(Batches.at(5_000_000), 0, 5_000);
        world.log.appendAsLeader(Batches.at(5_002_000), 0, 5_002);
        world.log.appendAsLeader(Batches.at(6_001), 0, 6_001);
        assertThat(bases()).containsExactly(0L, 2L);
    }

    @ParameterizedTest
    @ValueSource(longs = {5_000_000, Long.MAX_VALUE, 0, -1})
    void segmentsWithUnusableTimestampsAgeByTheirAppendTimeAlsoAfterARestart(long timestampMs) {
        for (int i = 0; i < 50; i++) {
            world.log.appendAsLeader(Batches.at(timestampMs), 0, 5_000 + i);
        }
        long lastBase = bases().get(bases().size() - 1);
        assertThat(lastBase).isPositive();
        for (int run = 0; run < 2; run++) {
            configure("retention.ms", "1000");
            world.log.view().loadAppendTimes(6_000);
            assertThat(world.log.retentionStartOffset(50, 6_000)).isZero();
            assertThat(world.log.retentionStartOffset(50, 6_049)).isEqualTo(lastBase);
            assertThat(world.log.retentionStartOffset(50, 6_050)).isEqualTo(50);
            world.log.flushForShutdown();
            world.checkpoint();
            world.kill();
        }
    }

    @Test
    void followerRollsAtTheSameOffsetsAsItsLeader() {
        configure("segment.ms", "1000");
        long[] times = {5_000, 6_001, 6_500, 7_002};
        for (int i = 0; i < times.length; i++) {
            var batch = Batches.at(times[i]);
            BatchPatch.assign(Batches.view(batch), i, 0, 9_000);
            assertThat(world.log.appendAsFollower(batch, 0)).isInstanceOf(FollowerAppendResult.Appended.class);
        }
        assertThat(bases()).containsExactly(0L, 1L, 3L);
    }

    @Test
    void segmentBytesChangeAppliesFromTheNextAppend() {
        world.append(0, Batches.ofBytes(1_500));
        world.append(0, Batches.ofBytes(1_500));
        assertThat(bases()).containsExactly(0L, 1L);
        configure("segment.bytes", "1048576");
        for (int i = 0; i < 10; i++) {
            world.append(0, Batches.ofBytes(1_500));
        }
        assertThat(bases()).containsExactly(0L, 1L);
        world.log.configure(LogSettings.NONE);
        world.append(0, Batches.ofBytes(1_500));
        assertThat(bases()).as("the default size applies again").containsExactly(0L, 1L, 12L);
    }

    /** A power loss during a deletion may leave the index, and a new segment with its name may have the same size. */
    @Test
    void newSegmentDeletesAStaleIndexWithItsName() {
        world.log.configure(LogSettings.of(Map.of("segment.ms", "1000")));
        append(5_000);
        append(7_000);
        world.sync();
        assertThat(world.disk.list("p")).contains("00000000000000000000.index");
        world.disk.list("p").stream()
                .filter(name -> !name.endsWith(LogFileNames.INDEX))
                .forEach(name -> world.disk.delete("p/" + name));
        world.checkpointed = LogOffsets.NONE;
        world.open();
        append(9_000);
        assertThat(world.disk.list("p")).doesNotContain("00000000000000000000.index");
    }
}
