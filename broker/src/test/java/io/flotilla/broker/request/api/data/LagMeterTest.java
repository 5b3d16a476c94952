package io.flotilla.broker.request.api.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.partition.context.CommittedLogPublisher;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.api.group.PartitionLagClient.PartitionOffset;
import io.flotilla.broker.request.rpc.BrokerNode;
import io.flotilla.broker.request.rpc.StubBatches;
import io.flotilla.broker.request.rpc.TwoBrokers;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.PartitionLag;
import io.flotilla.proto.v1.RecordBatches;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures consumer lag through a client that finds the leaders in the metadata. */
class LagMeterTest {
    private static final long HOUR_MS = 3_600_000;
    private static final int EPOCH = 4;

    @TempDir
    Path directory;

    private final Clock clock = new SystemClock();
    private final long nowMs = clock.wallMs();
    private final GrpcChannels channels = new GrpcChannels(BrokerNode::channel);
    private TwoBrokers cluster;
    private PartitionLagClient lags;

    /**
     * Offsets 0 and 1 are three hours old, 2 is two hours old, 3 to 9 are compacted away, and 10 is an hour old and in
     * an open transaction.
     */
    @BeforeEach
    void fourBatches() throws Exception {
        cluster = new TwoBrokers(directory, Durability.REPLICATED);
        lags = new PartitionLagClient(
                new GrpcPeerClient(channels, cluster::image, clock), new InFlightCalls(cluster::image));
        BrokerNode leader = cluster.node(1);
        CompletableFuture<Long> logEnd = new CompletableFuture<>();
        leader.loop.execute(() -> {
            PartitionLog log = leader.partition.log();
            log.appendAsLeader(region("a", "b"), EPOCH, nowMs - 3 * HOUR_MS);
            log.appendAsLeader(region("c"), EPOCH, nowMs - 2 * HOUR_MS);
            BatchView last = BatchView.at(stored(log, 2), 0);
            log.appendAsFollower(BatchRewrite.filler(last, 9), EPOCH);
            log.appendAsLeader(TransactionalBatches.data(7, 0, 0, "k=d"), EPOCH, nowMs - HOUR_MS);
            logEnd.complete(log.logEnd());
        });
        assertThat(logEnd.join()).isEqualTo(11);
        cluster.lead(1, EPOCH + 1, 1);
    }

    @AfterEach
    void stop() {
        channels.close();
        cluster.close();
    }

    private static ByteBuffer region(String... values) {
        return ByteBuffer.wrap(RecordBatches.newBuilder()
                .addBatches(StubBatches.complete(values))
                .build()
                .toByteArray());
    }

    private static ByteBuffer stored(PartitionLog log, long offset) {
        try (var slice = log.view().read(offset, 1, log.logEnd())) {
            return slice.copy();
        }
    }

    private static PartitionOffset at(long offset) {
        return new PartitionOffset(TwoBrokers.PARTITION, offset);
    }

    private PartitionLag lag(long offset) {
        return lags.of(List.of(at(offset))).join().get(at(offset));
    }

    private void assertAppended(long offset, long appendedMs) {
        long beforeMs = clock.wallMs();
        assertThat(lag(offset).getAgeMs()).isBetween(beforeMs - appendedMs, clock.wallMs() - appendedMs);
    }

    @Test
    void lagAgeIsTheAgeOfTheOldestUnreadRecord() {
        assertAppended(0, nowMs - 3 * HOUR_MS);
        assertAppended(1, nowMs - 3 * HOUR_MS);
        assertAppended(2, nowMs - 2 * HOUR_MS);
        assertThat(lag(1).getRecords()).isEqualTo(10);
        assertThat(lag(1).getLogEndOffset()).isEqualTo(11);
    }

    @Test
    void ageSkipsCompactedOffsets() {
        assertAppended(3, nowMs - HOUR_MS);
        assertAppended(7, nowMs - HOUR_MS);
        assertThat(lag(7).getRecords()).isEqualTo(4);
    }

    @Test
    void offsetAtOrBeyondTheLogEndHasNoLag() {
        for (long offset : new long[] {11, 12, Long.MAX_VALUE}) {
            PartitionLag lag = lag(offset);
            assertThat(lag.getRecords()).isZero();
            assertThat(lag.getAgeMs()).isZero();
            assertThat(lag.getLogEndOffset()).isEqualTo(11);
        }
    }

    @Test
    void ageSkipsDeletedRecords() {
        CallbackFuture<Long> deleted = new CallbackFuture<>();
        cluster.node(1).partition.deleteRecords(new DeleteRecordsParams(2, clock.nanos() + 10_000_000_000L), deleted);
        assertThat(deleted.future().join()).isEqualTo(2);
        assertAppended(0, nowMs - 2 * HOUR_MS);
    }

    @Test
    void queryFailsIfTheLastStableOffsetIsUnknown() {
        BrokerNode leader = cluster.node(1);
        assertThat(lags.measure(List.of(at(11))).join().get(at(11)).getStableEndOffset())
                .isEqualTo(10);

        leader.loop.execute(() -> keepWithdrawn(leader.partition.publisher()));

        assertThat(lags.measure(List.of(at(11))).join()).isEmpty();
    }

    private static void keepWithdrawn(CommittedLogPublisher publisher) {
        publisher.withdraw();
        publisher.watch(LagMeterTest::keepWithdrawn);
    }

    @Test
    void unknownAndUnreachablePartitionsAreOmittedFromTheResult() {
        PartitionOffset unknown = new PartitionOffset(new PartitionId(TwoBrokers.PARTITION.topic(), 8), 0);
        Map<PartitionOffset, PartitionLag> found =
                lags.of(List.of(at(0), at(11), unknown, at(0), at(10))).join();
        assertThat(found).containsOnlyKeys(at(0), at(10), at(11));

        cluster.stop(1);
        assertThat(lags.of(List.of(at(0))).join()).isEmpty();
    }
}
