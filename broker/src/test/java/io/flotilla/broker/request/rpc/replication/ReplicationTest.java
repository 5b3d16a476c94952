package io.flotilla.broker.request.rpc.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.rpc.BrokerNode;
import io.flotilla.broker.request.rpc.StubBatches;
import io.flotilla.broker.request.rpc.StubStream;
import io.flotilla.broker.request.rpc.TwoBrokers;
import io.flotilla.broker.storage.scrub.ReplicaComparator;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import io.flotilla.proto.internal.v1.OpenReplicaStream;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.testsupport.Await;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two brokers with files, threads and sockets, and one partition on both. */
class ReplicationTest {
    @TempDir
    Path directory;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private TwoBrokers cluster;

    @AfterEach
    void stop() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void theWatermarkMovesOnceTheFollowerHasTheRecords(Durability durability) throws Exception {
        start(durability);
        produce(1, 0, 50);
        // The loop publishes the status after it has sent the acknowledgements.
        assertThat(CompletableFuture.supplyAsync(() -> highWatermark(1), cluster.node(1).loop::execute)
                        .join())
                .isEqualTo(50);
        Await.until("the follower has the high watermark", Await.LONG, () -> highWatermark(2) == 50);
        assertReplicasEqual(50);
        assertThat(cluster.node(2).events).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void restartedFollowerCatchesUpAndRejoinsTheIsr(Durability durability) throws Exception {
        start(durability);
        produce(1, 0, 20);
        cluster.stop(2);
        cluster.lead(1, 6, 1);
        produce(1, 20, 20);
        cluster.restart(2);
        Await.until(
                "the follower is in sync again", Await.LONG, () -> cluster.isr().equals(List.of(1, 2)));
        produce(1, 40, 20);
        Await.until("the follower has the high watermark", Await.LONG, () -> highWatermark(2) == 60);
        assertReplicasEqual(60);
    }

    @Test
    void aLostConnectionIsOpenedAgain() throws Exception {
        start(Durability.SYNCED);
        produce(1, 0, 10);
        cluster.node(2).loseConnectionTo(cluster.node(1));
        produce(1, 10, 10);
        Await.until("the follower has the high watermark", Await.LONG, () -> highWatermark(2) == 20);
        assertThat(cluster.isr()).containsExactly(1, 2);
        assertThat(cluster.node(1).suspected).containsOnly(2);
        assertReplicasEqual(20);
    }

    @Test
    void leadershipMovesBackAndForth() throws Exception {
        start(Durability.REPLICATED);
        produce(1, 0, 10);
        cluster.lead(2, 6, 1, 2);
        produce(2, 10, 10);
        cluster.lead(1, 7, 1, 2);
        produce(1, 20, 10);
        Await.until("the follower has the high watermark", Await.LONG, () -> highWatermark(2) == 30);
        assertReplicasEqual(30);
    }

    @Test
    void comparisonDetectsDifferentRecordsWithValidCrcs() throws Exception {
        start(Durability.SYNCED);
        produce(1, 0, 50);
        Await.until("the follower has the high watermark", Await.LONG, () -> highWatermark(2) == 50);
        assertThat(cluster.node(1).copies.compare(TwoBrokers.PARTITION, 0, 60).join())
                .matches(found -> found.outcome() == ReplicaComparator.Outcome.ALIKE && found.bytesRead() > 50);
        exchangeLastRecord(directory.resolve("2").resolve("p").resolve("00000000000000000000.log"));
        assertThat(cluster.node(1)
                        .copies
                        .compare(TwoBrokers.PARTITION, 0, 60)
                        .join()
                        .outcome())
                .isEqualTo(ReplicaComparator.Outcome.DIFFERENT);
        assertThat(cluster.node(2).events).as("two replicas have no majority").isEmpty();
    }

    private static void exchangeLastRecord(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        for (BatchView batch : BatchRegion.of(bytes)) {
            if (batch.end() == bytes.limit()) {
                bytes.put(batch.end() - 1, (byte) (bytes.get(batch.end() - 1) ^ 1));
                BatchPatch.producer(batch, batch.producerId(), batch.producerEpoch(), batch.baseSequence());
            }
        }
        Files.write(file, bytes.array(), StandardOpenOption.WRITE);
    }

    @Test
    void aKilledFollowerLeavesTheIsrAtOnce() throws Exception {
        start(Durability.SYNCED);
        produce(1, 0, 10);
        cluster.stop(2);
        Await.until("the follower left", Await.LONG, () -> cluster.isr().equals(List.of(1)));
        produce(1, 10, 10);
    }

    @Test
    void idleStreamCarriesHeartbeats() throws Exception {
        start(Durability.SYNCED);
        Await.until("the stream is open", Await.LONG, () -> cluster.node(1).replicaHeardAtNanos(2) != Long.MIN_VALUE);
        long heardAtNanos = cluster.node(1).replicaHeardAtNanos(2);
        Await.until(
                "a heartbeat came",
                Await.LONG,
                () -> cluster.node(1).replicaHeardAtNanos(2) > heardAtNanos + 400_000_000L);
        assertThat(cluster.node(1).suspected).isEmpty();
    }

    @Test
    void heartbeatsDoNotWaitForConsumers() throws Exception {
        start(Durability.SYNCED);
        var open = OpenReplicaStream.newBuilder()
                .setClusterId("c1")
                .setFollowerId(2)
                .setFollowerEpoch(cluster.node(2).epoch)
                .setFollowerIncarnation(
                        ByteString.copyFrom(cluster.node(2).incarnation.bytes()))
                .setLeaderBrokerEpoch(cluster.node(1).epoch)
                .setCreditBytes(1);
        cluster.stop(2); // its stream would supersede this one
        var consumers = new CompletableFuture<Boolean>();
        cluster.node(1).blockReadersUntil(consumers);
        try {
            StubStream<FetchReplicaRequest, FetchReplicaResponse> stream = replicaStream();
            stream.send(FetchReplicaRequest.newBuilder().setOpen(open).build());

            assertThat(stream.next().getHeartbeat()).isTrue();
            assertThat(stream.next().getHeartbeat()).isTrue();
        } finally {
            consumers.complete(true);
        }
    }

    @Test
    void onlyTheRegisteredIncarnationMayOpenAStream() throws Exception {
        start(Durability.SYNCED);
        OpenReplicaStream valid = OpenReplicaStream.newBuilder()
                .setClusterId("c1")
                .setFollowerId(2)
                .setFollowerEpoch(cluster.node(2).epoch)
                .setFollowerIncarnation(
                        ByteString.copyFrom(cluster.node(2).incarnation.bytes()))
                .setLeaderBrokerEpoch(cluster.node(1).epoch)
                .setCreditBytes(1 << 20)
                .build();
        cluster.stop(2); // its stream would supersede the valid one
        assertThat(refusal(valid.toBuilder().setClusterId("c2").build()))
                .contains("cluster id 'c2' does not match this broker's 'c1'");
        assertThat(refusal(valid.toBuilder().setLeaderBrokerEpoch(1).build())).contains("this broker's epoch is");
        assertThat(refusal(valid.toBuilder().setFollowerEpoch(2).build()))
                .contains("broker 2 is registered with epoch");
        assertThat(refusal(valid.toBuilder()
                        .setFollowerIncarnation(ByteString.EMPTY)
                        .build()))
                .contains("broker 2 is registered with epoch");
        assertThat(refusal(valid.toBuilder().setFollowerId(9).build())).contains("broker 9 is not registered");
        assertThat(refusal(valid.toBuilder().setCreditBytes(0).build())).contains("credit_bytes is 0");
        StubStream<FetchReplicaRequest, FetchReplicaResponse> unopened = replicaStream();
        unopened.send(FetchReplicaRequest.getDefaultInstance());
        assertThat(unopened.end().getDescription()).contains("must open it");
        StubStream<FetchReplicaRequest, FetchReplicaResponse> opened = replicaStream();
        opened.send(FetchReplicaRequest.newBuilder().setOpen(valid).build());
        assertThat(opened.next().getHeartbeat()).isTrue();
    }

    private String refusal(OpenReplicaStream open) {
        StubStream<FetchReplicaRequest, FetchReplicaResponse> stream = replicaStream();
        stream.send(FetchReplicaRequest.newBuilder().setOpen(open).build());
        Status end = stream.end();
        return end.getDescription() == null ? "" : end.getDescription();
    }

    private StubStream<FetchReplicaRequest, FetchReplicaResponse> replicaStream() {
        return StubStream.open(ReplicationServiceGrpc.newStub(channel(1))::fetchReplica);
    }

    private void start(Durability durability) throws Exception {
        cluster = new TwoBrokers(directory, durability);
        cluster.lead(1, 5, 1, 2);
    }

    private void produce(int broker, int from, int count) {
        StubStream<ProduceRequest, ProduceResponse> stream =
                StubStream.open(LogServiceGrpc.newStub(channel(broker))::produce);
        for (int i = from; i < from + count; i++) {
            stream.send(ProduceRequest.newBuilder()
                    .setCorrelationId(i)
                    .setTopic(TopicRef.newBuilder().setName(TwoBrokers.TOPIC))
                    .addBatches(StubBatches.of("value " + i))
                    .build());
        }
        for (int i = from; i < from + count; i++) {
            ProduceResponse response = stream.next();
            assertThat(response.getError().getMessage()).isEmpty();
            assertThat(response.getBaseOffset()).isEqualTo(response.getCorrelationId());
        }
        stream.finish();
    }

    private long highWatermark(int broker) {
        return cluster.node(broker).partition.status().highWatermark();
    }

    private void assertReplicasEqual(long end) {
        DigestReplicaResponse leader = digest(1, end);
        assertThat(leader.getBatches()).isEqualTo(end);
        assertThat(digest(2, end)).isEqualTo(leader);
    }

    private DigestReplicaResponse digest(int broker, long end) {
        return ReplicationServiceGrpc.newBlockingStub(channel(broker))
                .digestReplica(DigestReplicaRequest.newBuilder()
                        .setClusterId("c1")
                        .setTopicId(
                                ByteString.copyFrom(TwoBrokers.PARTITION.topic().bytes()))
                        .setStartOffset(0)
                        .setEndOffset(end)
                        .build());
    }

    private ManagedChannel channel(int broker) {
        ManagedChannel channel = BrokerNode.channel(cluster.node(broker).endpoint());
        channels.add(channel);
        return channel;
    }
}
