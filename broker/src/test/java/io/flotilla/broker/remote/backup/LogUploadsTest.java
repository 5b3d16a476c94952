package io.flotilla.broker.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.ObjectRange;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogUploadsTest {
    private static List<ByteBuffer> content(PartitionLog log) {
        return LogOnDisk.content(log.view(), log.logStart(), 1 << 20);
    }

    private static void assertRestores(SavedDirectory leader) {
        List<PartitionLog> restored = leader.restore();
        assertThat(restored).hasSize(leader.directory.logCount());
        for (int i = 0; i < restored.size(); i++) {
            assertThat(content(restored.get(i))).isEqualTo(content(leader.log(i)));
        }
    }

    @Test
    void requestsDoNotGrowWithPartitionsAndIdleOnesCostNone() {
        var leader = new SavedDirectory(1_100, 1 << 20);
        IntStream.range(0, 1_100).forEach(i -> leader.append(i, 10));
        leader.checkpoint();
        assertThat(leader.mark()).isEmpty();
        leader.checkpoint();
        assertThat(leader.store.puts).isEqualTo(2);

        ObjectRange idleIndex = leader.last.getIndexes(0);
        leader.append(1_099, 10);
        leader.checkpoint();
        assertThat(leader.last.getIndexes(0)).isEqualTo(idleIndex);

        leader.store.gets = 0;
        assertRestores(leader);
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
        assertRestores(leader);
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
        assertRestores(leader);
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
        assertRestores(leader);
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
        assertRestores(leader);
    }

    @Test
    void keyStaysDeletedIfItsTombstoneExpiresBetweenCheckpoints() {
        var leader = new SavedDirectory(1, 1 << 20);
        PartitionLog log = leader.log(0);
        log.configure(LogSettings.of(
                Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01", "delete.retention.ms", "0")));
        BiConsumer<Integer, byte[]> put = (key, value) -> log.appendAsLeader(
                new RecordBatchBuilder(Codec.NONE, 0)
                        .add(1_000, new byte[] {key.byteValue()}, value)
                        .build(),
                0,
                1_000);
        IntStream.range(0, 10).forEach(key -> put.accept(key, new byte[1_500]));
        leader.checkpoint();
        put.accept(0, null);
        for (int key = 10; key < 14; key++) {
            put.accept(key, new byte[1_500]);
            leader.clean();
        }
        leader.checkpoint();

        assertThat(Batches.view(content(log).get(10)).isFiller()).isTrue();
        assertRestores(leader);
    }

    @Test
    void backlogSurvivesFailedRounds() {
        var leader = new SavedDirectory(1, 4_000);
        IntStream.range(0, 200).forEach(i -> leader.append(0, 1_500));
        leader.store.losesResponse = key -> leader.store.puts == 80;
        assertThatThrownBy(leader::prepare).hasMessageContaining("UNAVAILABLE");
        leader.checkpoint();

        assertThat(leader.store.puts).isLessThan(115);
        assertRestores(leader);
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
        assertRestores(leader);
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
