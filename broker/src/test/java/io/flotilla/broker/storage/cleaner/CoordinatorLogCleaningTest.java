package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.sim.disk.SimulatedDisk;
import io.flotilla.testsupport.ManualClock;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a new coordinator has to replay. The clock stands still, so no tombstone reaches delete.retention.ms. */
class CoordinatorLogCleaningTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);

    private final LogDirectory directory = LogDirectory.open(
            new SimulatedDisk("/data"),
            new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), LogConfig.DEFAULT),
            Runnable::run,
            failure -> {});
    private final ManualClock clock = new ManualClock();
    private final LogCleaner cleaner = new LogCleaner(List.of(directory), 1 << 20, CleanerThrottler.UNLIMITED, clock);
    private PartitionLog log;

    @ParameterizedTest
    @CsvSource({"__consumer_offsets, 1", "__transaction_state, 1", "orders, 10"})
    void tombstonesOfACoordinatorGoOnceAllReplicasHaveCleanedPastThem(String topic, int left) {
        open(topic, 1);
        deleteTenKeysOnAllReplicas();

        assertThat(tombstones()).isEqualTo(left);
    }

    @Test
    void tombstonesStayAtAnOlderFeatureLevel() {
        openAtOlderLevel("__consumer_offsets", 1);
        deleteTenKeysOnAllReplicas();

        assertThat(tombstones()).isEqualTo(10);
    }

    @Test
    void fillersKeepTheOffsetsOfTombstonesThatWentEarly() {
        open("__consumer_offsets", 1);
        deleteTenKeysOnAllReplicas();

        assertThat(LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE))
                .map(batch -> Batches.view(batch).lastMarkerOffset())
                .filteredOn(offset -> offset >= 0)
                .containsExactly(1L, 4L, 7L, 10L, 13L, 16L, 19L, 22L, 25L);
    }

    @Test
    void tombstoneStaysWhileItsBatchHasALiveValue() {
        open("__consumer_offsets", 1);
        append(new RecordBatchBuilder(Codec.NONE, 0)
                .add(clock.wallMs(), new byte[] {20}, null)
                .add(clock.wallMs(), new byte[] {21}, new byte[1]));
        deleteTenKeysOnAllReplicas();
        assertThat(tombstones()).isEqualTo(2);

        append(21, new byte[1]);
        deleteTenKeysOnAllReplicas();
        assertThat(tombstones()).isOne();
    }

    @Test
    void tombstonesStayForAReplicaThatHasNotCleanedPastThem() {
        open("__consumer_offsets", 1);
        for (int key = 1; key <= 10; key++) {
            writeAndDelete(key);
            cleanUpTo(log.logEnd());
        }

        assertThat(tombstones()).isEqualTo(10);
    }

    @Test
    void tombstoneStaysWhileALoadMayHaveReadItsValue() {
        open("__consumer_offsets", 1);
        writeAndDelete(1);
        writeAndDelete(2);

        cleanUpTo(3);
        log.compaction().advanceMarkerCleanup(3);
        cleanUpTo(log.logEnd());

        assertThat(tombstones()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "__consumer_offsets, 100, 2",
        "__transaction_state, 100, 2",
        "__consumer_offsets, 64, 64",
        "orders, 100, 100"
    })
    void topicsOfOlderReleasesGetSmallSegmentsToo(String topic, int configuredMib, int effectiveMib) {
        open(topic, configuredMib << 20);

        assertThat(log.config().segmentBytes()).isEqualTo(effectiveMib << 20);
    }

    private void deleteTenKeysOnAllReplicas() {
        for (int key = 1; key <= 10; key++) {
            writeAndDelete(key);
            cleanUpTo(log.logEnd());
            log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
        }
    }

    private void open(String topic, int segmentBytes) {
        directory.enableEarlyTombstoneRemoval();
        openAtOlderLevel(topic, segmentBytes);
    }

    private void openAtOlderLevel(String topic, int segmentBytes) {
        directory.create(Map.of(ID, topic));
        log = directory.openLog(ID);
        log.configure(LogSettings.of(Map.of(
                "cleanup.policy",
                "compact",
                "min.cleanable.dirty.ratio",
                "0",
                "segment.bytes",
                Integer.toString(segmentBytes))));
    }

    private void writeAndDelete(int key) {
        append(key, new byte[1]);
        append(key, null);
        append(0, new byte[1]);
    }

    private void append(int key, byte[] value) {
        append(new RecordBatchBuilder(Codec.NONE, 0).add(clock.wallMs(), new byte[] {(byte) key}, value));
    }

    private void append(RecordBatchBuilder batch) {
        log.appendAsLeader(batch.build(), 0, clock.wallMs());
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
    }

    private void cleanUpTo(long highWatermark) {
        log.updateHighWatermark(highWatermark);
        assertThat(cleaner.cleanDirtyLogs()).isOne();
        log.installCleanedSegments();
    }

    private long tombstones() {
        return LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE).stream()
                .map(batch -> RecordReader.of(Batches.view(batch)))
                .filter(records -> records.next() && records.value() == null)
                .count();
    }
}
