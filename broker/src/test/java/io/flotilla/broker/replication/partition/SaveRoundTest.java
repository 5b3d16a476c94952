package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.remote.backup.LogSaver;
import io.flotilla.broker.remote.backup.RoundParams;
import io.flotilla.broker.remote.backup.SaveRound;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.MemoryStore;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.image.TopicTiering;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.proto.internal.v1.ScrubPosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

/** The marks and the parked retention of a checkpoint, on a real partition. */
class SaveRoundTest {
    private static final int EPOCH = PartitionFixture.EPOCH;
    private static final ObjectKeys KEYS = new ObjectKeys("cluster", "0-a");

    private final PartitionFixture broker = PartitionFixture.synced().leads(1, 2);
    private final SimulatedLoop timers = new SimulatedLoop();
    private final MemoryStore store = new MemoryStore();
    private final LogSaver saver = new LogSaver(
            new RemotePorts(
                    store,
                    new RemoteSettings(1 << 20, 1, 1, 1, 1, 1, RemoteSettings.Scrub.OFF),
                    timers,
                    Runnable::run,
                    broker.storage::disk),
            id -> Optional.of(broker.partition),
            timers,
            UUID::randomUUID);

    private Map<PartitionId, Integer> led(int epoch) {
        return Map.of(broker.partition.id(), epoch);
    }

    private SaveRound begin(int epoch) {
        var params = new RoundParams(1, 0, Checkpoint.getDefaultInstance(), true, 1, 1);
        return saver.begin(KEYS, params, ScrubPosition.getDefaultInstance(), led(epoch));
    }

    /** Offsets 0 and 1 are committed, and 2 is not. */
    private SaveRound parkedRound() {
        broker.produce(Acks.ALL, 1, 2);
        var fetch = broker.fetchedBy(2, 2, EPOCH);
        broker.produce(Acks.ALL, 3);
        fetch.get().records().close();
        SaveRound round = begin(EPOCH);
        assertThat(after(1, round.prepare())).isCompleted();
        round.park(led(EPOCH));
        return round;
    }

    private CompletableFuture<?> after(int ms, CompletableFuture<?> step) {
        for (int i = 0; i < ms; i++) {
            timers.pass(1);
            broker.settle();
        }
        return step;
    }

    private SavedLog upload(SaveRound round) {
        List<SavedLog> logs = new ArrayList<>();
        var checkpoint =
                Checkpoint.newBuilder().addAllIndexes(round.upload().join().indexes());
        new SavedLogs(store, KEYS).forEach(checkpoint.build(), logs::add).join();
        return logs.get(0);
    }

    @Test
    void savesUpToTheMarkAndDelaysDeleteRecordsUntilTheResume() {
        SaveRound round = parkedRound();
        broker.deletesBelow(2, 1_000);
        assertThat(after(1, round.mark(led(EPOCH)))).isCompleted();
        round.resume();
        broker.fetchedBy(2, 3, EPOCH);

        assertThat(broker.log().logStart()).isEqualTo(2);
        assertThat(upload(round)).returns(0L, SavedLog::getStartOffset).returns(2L, SavedLog::getEndOffset);
    }

    @Test
    void newLeaderWaitsUntilItsHighWatermarkReachesItsEpoch() {
        SaveRound round = parkedRound();
        broker.leadsIn(EPOCH + 1, 1, 2);
        var marked = round.mark(led(EPOCH + 1));
        assertThat(after(100, marked)).isNotDone();
        broker.fetchedBy(2, 3, EPOCH);

        assertThat(after(100, marked)).isCompleted();
        assertThat(upload(round).getEndOffset()).isEqualTo(3);
    }

    @Test
    void markInAnotherEpochFails() {
        var marked = after(1_000, parkedRound().mark(led(EPOCH - 1)));
        assertThatThrownBy(() -> marked.getNow(null)).hasMessageContaining("leader epoch 6");
    }

    @Test
    void partitionIsCarriedForwardOnlyAfterThreeIntervalsWithoutAMark() {
        SaveRound round = begin(EPOCH + 1);
        assertThat(after(1, round.prepare())).isCompleted();
        assertThat(round.mayBeStale(broker.partition.id())).isFalse();
        timers.pass(3);

        assertThat(after(1_000, round.mark(led(EPOCH + 1))))
                .as("an internal topic")
                .isCompletedExceptionally();
        assertThat(after(1, round.markOrCarryForward(led(EPOCH + 1)))).isCompleted();
        assertThat(upload(round)).returns(true, SavedLog::hasStaleSinceMs).returns(0L, SavedLog::getStaleSinceMs);
    }

    @Test
    void jobsThatFinishWhileRetentionIsParkedStay() {
        broker.log().configure(LogSettings.of(Map.of("retention.share.groups", "g")));
        SaveRound round = parkedRound();
        var progress = List.of(new ShareRetention.Progress("g", EPOCH, EPOCH));
        broker.partition.onFinished(FinishedOffsets.ALL, progress);
        assertThat(broker.settle().log().shareRetention().finished().end()).isZero();

        round.resume();
        broker.partition.onFinished(FinishedOffsets.ALL, progress);
        assertThat(broker.settle().log().shareRetention().finished().end()).isEqualTo(2);
    }

    @Test
    void tieredLogIsSavedFromTheManifestsEndWhenRetentionWasParked() {
        var remote = new TieringFixture();
        broker.leadsWith(EPOCH, 1, 1, 1);
        remote.configure(broker, new TopicTiering(1, TreePMap.empty()), "local.retention.bytes=1");
        Runnable produce = () -> {
            produceLarge(50);
            remote.intervals(2);
        };
        produce.run();
        SaveRound round = begin(EPOCH);
        assertThat(after(1, round.prepare())).isCompleted();
        round.park(led(EPOCH));
        long manifestEnd = remote.manifest(1).end;
        produce.run();
        assertThat(after(1, round.mark(led(EPOCH)))).isCompleted();

        assertThat(manifestEnd).isPositive().isLessThan(remote.manifest(1).end);
        assertThat(upload(round)).returns(manifestEnd, SavedLog::getStartOffset).returns(100L, SavedLog::getEndOffset);
    }

    @Test
    void excludedLogIsSavedEmptyAtItsHighWatermark() {
        SaveRound round = parkedRound();
        round.exclude(Set.of(broker.partition.id().topic()));
        assertThat(after(1, round.mark(led(EPOCH)))).isCompleted();

        assertThat(upload(round))
                .returns(true, SavedLog::getExcluded)
                .returns(2L, SavedLog::getStartOffset)
                .returns(2L, SavedLog::getEndOffset)
                .returns(0, SavedLog::getBatchesCount);
    }

    @Test
    void excludedTieredLogContinuesItsManifestWithAFillerForEachBatch() {
        var remote = new TieringFixture();
        broker.leadsWith(EPOCH, 1, 1, 1);
        remote.configure(broker, new TopicTiering(1, TreePMap.empty()), "local.retention.bytes=1");
        produceLarge(50);
        remote.intervals(2);
        produceLarge(3);
        SaveRound round = begin(EPOCH);
        round.exclude(Set.of(broker.partition.id().topic()));
        assertThat(after(1, round.prepare())).isCompleted();
        round.park(led(EPOCH));
        assertThat(after(1, round.mark(led(EPOCH)))).isCompleted();

        SavedLog saved = upload(round);
        long manifestEnd = remote.manifest(1).end;
        assertThat(saved).returns(manifestEnd, SavedLog::getStartOffset).returns(53L, SavedLog::getEndOffset);
        byte[] pack =
                store.objects.get(KEYS.backup() + saved.getBatches(0).getRange().getName());
        List<Long> fillers = new ArrayList<>();
        for (BatchView batch : BatchRegion.of(ByteBuffer.wrap(pack))) {
            assertThat(batch.isFiller()).isTrue();
            fillers.add(batch.baseOffset());
        }
        assertThat(fillers).isEqualTo(LongStream.range(manifestEnd, 53).boxed().toList());
    }

    private void produceLarge(int batches) {
        for (int i = 0; i < batches; i++) {
            var batch = new RecordBatchBuilder(Codec.NONE, 0).add(broker.clock.wallMs(), null, new byte[800]);
            broker.produce(Acks.ALL, batch.build()).get();
        }
    }

    @Test
    void forgottenRoundResumesRetentionAndReleasesItsSegments() {
        SaveRound round = parkedRound();
        assertThat(after(1, round.mark(led(EPOCH)))).isCompleted();
        timers.pass(60_000);
        broker.log().close();

        assertThat(broker.log().isRetentionParked()).isFalse();
        assertThat(broker.log().view().activeSegment().retain()).isFalse();
        assertThat(round.upload()).isCompletedExceptionally();
    }
}
