package io.flotilla.broker.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.CheckpointIndex;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.sim.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Indexes and their pages. */
class IndexesTest {
    private static SavedDirectory withRecords(int partitions) {
        var leader = new SavedDirectory(partitions, 1 << 20);
        IntStream.range(0, partitions).forEach(i -> leader.append(i, 10));
        return leader;
    }

    /** Each batch of the first log is a range that is never merged. */
    private static SavedDirectory withRanges(int ranges) {
        var leader = new SavedDirectory(2, 1_000);
        IntStream.range(0, ranges).forEach(i -> leader.append(0, 300));
        leader.append(1, 10);
        return leader;
    }

    @Test
    void roundWritesOnlyTheChangedLogsAndTheIndexesStayFew() throws IOException {
        var leader = withRecords(300);
        leader.checkpoint();
        leader.append(7, 10);
        assertThat(leader.checkpointBytes()).isLessThan(400);

        var random = new Random(1);
        for (int round = 0; round < 200; round++) {
            random.ints(3, 0, 300).forEach(partition -> leader.append(partition, 10));
            leader.checkpoint();
            int listed = 0;
            for (ObjectRange index : leader.last.getIndexesList()) {
                listed += Indexes.decode(bytes(leader, index)).size();
            }
            assertThat(listed).isLessThanOrEqualTo(600);
            assertThat(leader.last.getIndexesCount()).isLessThanOrEqualTo(20);
        }
        leader.assertRestores();
    }

    private static ByteBuffer bytes(SavedDirectory leader, ObjectRange range) {
        return ByteBuffer.wrap(leader.object(range), (int) range.getPosition(), range.getSizeBytes());
    }

    @Test
    void firstFormatIsWrittenUntilTheUpgradeAndThenContinued() throws IOException {
        var leader = withRanges(100);
        leader.incremental = false;
        leader.checkpoint();
        leader.append(1, 10);
        leader.checkpoint();
        List<SavedLog> plain = new ArrayList<>();
        for (ObjectRange index : leader.last.getIndexesList()) {
            plain.addAll(CheckpointIndex.parseFrom(bytes(leader, index)).getLogsList());
        }
        assertThat(plain).containsExactlyInAnyOrderElementsOf(leader.saved());

        leader.incremental = true;
        leader.changeLeader();

        assertThat(leader.checkpointBytes()).isLessThan(5_000);
        assertThat(Pages.of(leader.indexed().get(0))).hasSize(1);
        leader.assertRestores();
    }

    @Test
    void indexOfAGrowingLogStaysSmallAlsoForANewLeader() {
        var leader = withRanges(0);
        for (int round = 0; round < 120; round++) {
            IntStream.range(0, 10).forEach(i -> leader.append(0, 300));
            if (round % 50 == 0) {
                leader.changeLeader();
            }
            leader.checkpoint();
            assertThat(leader.indexed().get(0).getBatchesCount()).isLessThanOrEqualTo(Pages.RANGES_MIN + 3);
        }
        assertThat(leader.saved().get(0).getBatchesCount()).isEqualTo(1_200);
        leader.assertRestores();
    }

    @Test
    void retentionFreesTheObjectsThatAPageLists() {
        var leader = withRanges(100);
        leader.checkpoint();
        for (long start : List.of(10L, 11L, 50L, 90L)) {
            leader.log(0).advanceLogStart(start);
            leader.checkpoint();
            assertThat(leader.saved().get(0).getBatches(0).getBaseOffset()).isEqualTo(start);
            leader.assertRestores();
        }
        assertThat(leader.store.objects).hasSizeLessThan(10);
    }

    @Test
    void smallPagesOfManyLogsAreGatheredInFewObjects() {
        var leader = new SavedDirectory(40, 4_000);
        for (int partition = 0; partition < 40; partition++) {
            for (int i = 0; i <= Pages.RANGES_MIN; i++) {
                leader.append(partition, 1_100);
            }
            leader.checkpoint();
        }
        assertThat(pageObjects(leader)).isEqualTo(40);
        IntStream.range(0, LogUploads.CHECKPOINTS_PER_SURVEY).forEach(i -> leader.checkpoint());

        assertThat(pageObjects(leader)).isLessThan(20);
        leader.assertRestores();
    }

    private static long pageObjects(SavedDirectory leader) {
        return leader.indexed().stream()
                .flatMap(log -> Pages.of(log).stream())
                .map(ObjectRange::getName)
                .distinct()
                .count();
    }

    @Test
    void damagedIndexLosesOnlyItsLogsAndShowsNoEarlierStateOfThem() {
        var leader = withRecords(10);
        leader.checkpoint();
        leader.append(3, 10);
        leader.checkpoint();
        leader.flipByte(leader.last.getIndexes(1));

        assertThat(salvaged(leader)).containsExactly(0, 1, 2, 4, 5, 6, 7, 8, 9);
    }

    @Test
    void indexAfterADamagedOneInTheSameObjectIsRead() {
        var leader = new SavedDirectory(1_001, 1 << 20);
        leader.checkpoint();
        leader.flipByte(leader.last.getIndexes(0));

        assertThat(salvaged(leader)).containsExactly(1_000);
    }

    @Test
    void missingPageLosesOnlyTheRecordsThatItLists() {
        var leader = withRanges(100);
        leader.checkpoint();
        leader.append(0, 3_000);
        leader.checkpoint();
        String page = Pages.of(leader.indexed().get(0)).get(0).getName();
        leader.store.objects.remove(SavedDirectory.KEYS.backup() + page);

        List<SavedLog> logs = new ArrayList<>();
        leader.source.forEach(leader.last, logs::add, damage -> {}).join();
        List<LogRestore.Loss> losses = new ArrayList<>();
        var disk = new SimulatedDisk("restored");
        LogDirectory directory = SavedDirectory.open(disk);
        var salvage = new LogRestore.Listener() {
            @Override
            public boolean acceptsLoss() {
                return true;
            }

            @Override
            public void onLoss(LogRestore.Loss loss) {
                losses.add(loss);
            }
        };
        new LogRestore(leader.source, disk, directory, salvage)
                .run(topic -> TopicImage.empty("t", topic), logs, Runnable::run)
                .join();

        assertThat(losses).singleElement().asString().contains("offsets 1 to 99,", page);
        PartitionLog restored = directory.openLogs().get(SavedDirectory.id(0));
        assertThat(restored.logEnd()).isEqualTo(leader.log(0).logEnd());
        assertThat(restored.view().sizeBytes()).isBetween(3_000L, 4_000L);
    }

    @Test
    void unavailableStoreIsNoDamage() {
        var leader = withRecords(1);
        leader.checkpoint();
        leader.store.refuses = key -> true;

        assertThat(leader.source.forEach(leader.last, log -> {}, damage -> {})).isCompletedExceptionally();
    }

    /** The partitions that can be read despite one defect, which fails a plain read. */
    private static List<Integer> salvaged(SavedDirectory leader) {
        assertThatThrownBy(leader::saved).hasCauseInstanceOf(ObjectStoreException.class);
        assertThat(leader.source.objectNames(leader.last)).isCompletedExceptionally();
        List<Integer> partitions = new ArrayList<>();
        List<ObjectStoreException> damage = new ArrayList<>();
        leader.source
                .forEach(leader.last, log -> partitions.add(log.getPartition()), damage::add)
                .join();
        assertThat(damage).hasSize(1);
        return partitions;
    }
}
