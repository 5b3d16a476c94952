package io.flotilla.broker.remote.backup;

import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.proto.internal.v1.ObjectRange;
import io.flotilla.proto.internal.v1.SavedBatches;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogUploadsTest {
    @Test
    void requestsDoNotGrowWithPartitionsAndIdleOnesCostNone() {
        var leader = new SavedDirectory(1_100, 1 << 20);
        IntStream.range(0, 1_100).forEach(i -> leader.append(i, 10));
        leader.checkpoint();
        assertThat(leader.mark()).isEmpty();
        leader.checkpoint();
        assertThat(leader.store.puts).isEqualTo(2);

        ObjectRange idleIndex = Collections.max(leader.last.getIndexesList(), comparing(ObjectRange::getSizeBytes));
        leader.append(1_099, 10);
        leader.checkpoint();
        assertThat(leader.last.getIndexesList()).contains(idleIndex);

        leader.store.gets = 0;
        leader.assertRestores();
        assertThat(leader.store.gets).isEqualTo(4);
    }

    @Test
    void rangesAndUploadsGrowWithTheLogarithmOfTheRounds() {
        var leader = new SavedDirectory(1, 64 << 20);
        for (int i = 0; i < 256; i++) {
            leader.append(0, 1_500);
            leader.checkpoint();
            assertThat(leader.saved().get(0).getBatchesCount()).isLessThanOrEqualTo(12);
        }
        assertThat(leader.uploadedBytes()).isLessThan(5 * leader.log(0).view().sizeBytes());
        leader.assertRestores();
    }

    @Test
    void idleLogAndProducerSnapshotLeaveMostlyDeadPack() {
        var leader = new SavedDirectory(3, 1 << 20);
        leader.append(0, 100_000);
        leader.append(1, 10);
        leader.log(2).appendAsLeader(Batches.from(7, 0, 0, 1), 0, 1_000);
        leader.log(2).advanceLogStart(1);
        leader.checkpoint();
        leader.log(0).advanceLogStart(1);
        IntStream.range(0, LogUploads.CHECKPOINTS_PER_SURVEY).forEach(i -> leader.checkpoint());

        assertThat(leader.store.objects.values()).allMatch(object -> object.length < 1_000);
        leader.assertRestores();
        assertThat(leader.restore().get(2).producers().entry(7).nextSequence()).isEqualTo(1);
    }

    @Test
    void newLeaderUploadsOnlyWhatTheCheckpointLacks() {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.append(0, 3 << 20);
        leader.checkpoint();
        long before = leader.uploadedBytes();
        leader.changeLeader();
        leader.log(0).appendAsLeader(Batches.ofBytes(10), 1, 1_000);
        leader.checkpoint();

        assertThat(leader.uploadedBytes() - before).isLessThan(1_000);
        leader.assertRestores();
    }

    @Test
    void divergentLogWithTheSameEndIsSavedAgain() {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.append(0, 10);
        leader.append(0, 10);
        leader.checkpoint();
        leader.log(0).truncateTo(1);
        leader.log(0).appendAsLeader(Batches.ofBytes(20), 1, 1_000);
        leader.changeLeader();
        leader.checkpoint();
        leader.assertRestores();
    }

    @Test
    void keyStaysDeletedIfItsTombstoneExpiresBetweenCheckpoints() {
        var leader = new SavedDirectory(1, 1 << 20);
        PartitionLog log = leader.log(0);
        leader.compact(0, 0);
        IntStream.range(0, 10).forEach(key -> leader.put(0, key, new byte[1_500]));
        leader.checkpoint();
        leader.put(0, 0, null);
        for (int key = 10; key < 14; key++) {
            leader.put(0, key, new byte[1_500]);
            leader.clean();
        }
        leader.checkpoint();

        assertThat(Batches.view(SavedDirectory.content(log).get(10)).isFiller()).isTrue();
        leader.assertRestores();
    }

    @Test
    void compactedLogIsNotUploadedAgainForUpdatesThatTheCleanerHasPassed() {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.compact(0, Purge.DAY_MS);
        IntStream.range(0, 100).forEach(key -> leader.put(0, key, new byte[1_500]));
        leader.checkpoint();
        for (int round = 0; round < 3; round++) {
            IntStream.range(0, 3).forEach(i -> leader.put(0, 0, new byte[1_500]));
            leader.clean();
            assertThat(leader.checkpointBytes()).isLessThan(10_000);
        }

        assertThat(leader.restore().get(0).logEnd()).isEqualTo(109);
        assertThat(leader.saved().get(0).getBatchesList())
                .extracting(SavedBatches::getBaseOffset)
                .containsExactly(0L, 100L, 103L, 106L);
    }

    @Test
    void fetchedBatchesMayLackATombstoneSoTheirLogIsUploadedWhole() {
        var leader = new SavedDirectory(2, 1 << 20);
        for (int partition = 0; partition < 2; partition++) {
            leader.compact(partition, 0);
            for (int key = 0; key < 10; key++) {
                leader.put(partition, key, new byte[1_500]);
            }
        }
        leader.checkpoint();
        leader.put(0, 0, null);
        for (int key = 10; key < 14; key++) {
            leader.put(0, key, new byte[1_500]);
            leader.clean();
        }
        LogOnDisk.content(leader.log(0).view(), 10, 1 << 20)
                .forEach(batch -> leader.log(1).appendAsFollower(batch, 0));
        leader.checkpoint();

        assertThat(leader.saved().get(1).getCleanedOffset()).isEqualTo(15);
    }

    @Test
    void excludedLogIsRestoredEmptyWithItsProducersAndSavedWholeOnceItIsIncluded() {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.append(0, 10_000);
        leader.checkpoint();
        leader.excluded.add(SavedDirectory.id(0));
        leader.log(0).appendAsLeader(Batches.from(7, 0, 0, 1), 3, 1_000);
        leader.checkpoint();

        assertThat(leader.saved().get(0).getExcluded()).isTrue();
        assertThat(leader.store.objects.values()).allMatch(object -> object.length < 1_000);
        PartitionLog restored = leader.restore().get(0);
        assertThat(restored)
                .returns(2L, PartitionLog::logStart)
                .returns(2L, PartitionLog::logEnd)
                .returns(3, PartitionLog::lastEpoch);
        assertThat(restored.producers().entry(7).nextSequence()).isEqualTo(1);

        leader.excluded.clear();
        leader.checkpoint();

        assertThat(leader.saved().get(0).getExcluded()).isFalse();
        leader.assertRestores();
    }

    @Test
    void backlogSurvivesFailedRounds() {
        var leader = new SavedDirectory(1, 4_000);
        IntStream.range(0, 200).forEach(i -> leader.append(0, 1_500));
        leader.store.losesResponse = key -> leader.store.puts == 80;
        assertThatThrownBy(leader::prepare).hasMessageContaining("UNAVAILABLE");
        leader.checkpoint();

        assertThat(leader.store.puts).isLessThan(115);
        leader.assertRestores();
    }

    @Test
    void staleLogIsThatOfItsLastCheckpointUntilItIsMarkedAgain() {
        var leader = new SavedDirectory(1, 4_000);
        leader.append(0, 10);
        leader.checkpoint();
        var expected = leader.saved().get(0).toBuilder()
                .setStaleSinceMs(leader.last.getTimeMs())
                .build();
        IntStream.range(0, 50).forEach(i -> leader.append(0, 1_500));
        leader.stale.add(SavedDirectory.id(0));
        for (int i = 0; i < 2; i++) {
            leader.prepare();
            leader.commit(leader.upload(List.of()));
            assertThat(leader.saved()).containsExactly(expected);
            assertThat(leader.restore().get(0).logEnd()).isEqualTo(1);
            leader.changeLeader();
        }

        leader.stale.clear();
        leader.log(0).truncateTo(1);
        leader.checkpoint();

        assertThat(leader.saved())
                .containsExactly(expected.toBuilder().clearStaleSinceMs().build());
    }

    @Test
    void lostIndexDoesNotStopCheckpoints() {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.append(0, 10);
        leader.checkpoint();
        leader.store.objects.clear();
        leader.changeLeader();
        leader.checkpoint();
        leader.assertRestores();
    }

    @Test
    void corruptBatchIsNotSaved() {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.append(0, 500);
        leader.disk.flipBit(leader.log(0).view().activeSegment().path(), 300, 0);
        assertThatThrownBy(leader::checkpoint).hasCauseInstanceOf(CorruptLogException.class);
        assertThat(leader.store.objects).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"checksum", "truncated", "NOT_FOUND"})
    void damagedObjectIsNamed(String defect) {
        var leader = new SavedDirectory(1, 1 << 20);
        leader.append(0, 500);
        leader.checkpoint();
        leader.source.verify(leader.saved()).join();
        String key = SavedDirectory.KEYS.backup()
                + leader.saved().get(0).getBatches(0).getRange().getName();
        switch (defect) {
            case "checksum" -> leader.store.objects.get(key)[300]++;
            case "truncated" -> leader.store.objects.put(key, Arrays.copyOf(leader.store.objects.get(key), 300));
            default -> leader.store.objects.remove(key);
        }
        assertThatThrownBy(() -> leader.source.verify(leader.saved()).join()).hasMessageContainingAll(key, defect);
        assertThatThrownBy(leader::restore).hasMessageContainingAll(key, defect);
    }
}
