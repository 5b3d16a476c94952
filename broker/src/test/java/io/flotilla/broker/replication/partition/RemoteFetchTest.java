package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.OffsetSearchResult;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Epochs 2, 4, 6 and 8 have two offsets each. The local log starts at offset 6. */
class RemoteFetchTest {
    private final PartitionFixture leader = PartitionFixture.synced();
    private final RemoteHistory history;

    RemoteFetchTest() {
        for (int epoch = 2; epoch <= 8; epoch += 2) {
            leader.leadsWith(epoch, epoch, 1, 1);
            leader.produce(Acks.ALL, epoch - 2);
            leader.produce(Acks.ALL, epoch - 1);
        }
        history = new RemoteHistory(leader, 6);
    }

    @Test
    void unloadedManifestDelaysOnlyWhatNeedsIt() {
        assertThat(List.of(
                        leader.consume(0, 0).code(),
                        epochEnd(2).code(),
                        leader.findOffset(OffsetSpec.EARLIEST).code(),
                        leader.findOffset(OffsetSpec.TIMESTAMP).code(),
                        leader.findOffset(OffsetSpec.LATEST_TIERED).code()))
                .containsOnly(ErrorCode.OFFSET_NOT_AVAILABLE);
        assertThat(values(leader.consume(6, 0))).containsExactly(6L, 7L);
        assertThat(leader.findOffset(OffsetSpec.EARLIEST_LOCAL).get().run().offset())
                .isEqualTo(6);
    }

    @Test
    void logStartsWhereTheManifestDoes() {
        history.open(3);

        assertThat(leader.consume(2, 0).error().message()).contains("not within [3, 8]");
        assertThat(values(leader.consume(3, 0))).containsExactly(3L);
        assertThat(leader.consume(8, 0).get().logStart()).isEqualTo(3);
        assertThat(leader.findOffset(OffsetSpec.EARLIEST).get().run()).isEqualTo(new OffsetSearchResult(3, -1, 8, 4));
        assertThat(leader.findOffset(OffsetSpec.LATEST_TIERED).get().run())
                .isEqualTo(new OffsetSearchResult(5, -1, 8, 6));
    }

    @Test
    void remoteEpochsKeepTheirEndOffsets() {
        history.open(3);

        assertThat(epochEnd(2).get().end()).isEqualTo(new EpochEnd(EpochEnd.NO_EPOCH, 3));
        assertThat(epochEnd(5).get().end()).isEqualTo(new EpochEnd(4, 4));
        assertThat(epochEnd(6).get().end()).isEqualTo(new EpochEnd(6, 6));
    }

    @Test
    void failureOfTheCacheLeavesThePartitionOnline() {
        history.open(0);
        history.download = CompletableFuture.failedFuture(new DiskException(DiskException.Kind.IO, "cache"));

        assertThat(leader.consume(0, 0).code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(leader.events).isEmpty();
        assertThat(values(leader.consume(7, 0))).containsExactly(7L);
    }

    @Test
    void fetchWaitsForItsDownloadUntilTheLeadershipEnds() {
        history.open(0);
        history.download = new CompletableFuture<>();
        var fetch = leader.consume(0, 0);
        leader.after(500);
        assertThat(fetch.isPending()).isTrue();

        leader.follows(2, 9);
        history.download.complete(null);
        leader.settle();
        assertThat(fetch.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void followerSendsTheReaderOfARemoteOffsetToTheLeader() {
        leader.follows(2, 9).receivesWithLogStart(2, 6, 8);

        assertThat(values(fetchFromFollower(7))).containsExactly(7L);
        assertThat(fetchFromFollower(5).code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(fetchFromFollower(5).error().leader().orElseThrow().brokerId())
                .isEqualTo(2);
    }

    private RecordingCallback<FetchResult> fetchFromFollower(long offset) {
        var result = new RecordingCallback<FetchResult>();
        leader.partition.fetch(
                new FetchParams(Partition.ANY_EPOCH, offset, 1_000, 1, 0, 1_000, false, FetchParams.LOCAL_REPLICA),
                result);
        leader.settle();
        return result;
    }

    private RecordingCallback<EpochEndResult> epochEnd(int epoch) {
        var result = new RecordingCallback<EpochEndResult>();
        leader.partition.findEpochEnd(new EpochEndParams(Partition.ANY_EPOCH, epoch, Long.MAX_VALUE), result);
        leader.settle();
        return result;
    }

    private static List<Long> values(RecordingCallback<FetchResult> fetch) {
        try (LogSlice slice = fetch.get().records()) {
            return TestBatches.values(slice.copy());
        }
    }
}
