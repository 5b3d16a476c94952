package io.flotilla.broker.request.rpc.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.rpc.BrokerNode;
import io.flotilla.broker.request.rpc.StubBatches;
import io.flotilla.broker.request.rpc.StubStream;
import io.flotilla.broker.request.rpc.TwoBrokers;
import io.flotilla.model.image.Durability;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.Outcome;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.testsupport.Await;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Produce and fetch with the generated stub, against a broker with real files and sockets. */
class ProduceAndFetchTest {
    private static final TopicRef ORDERS =
            TopicRef.newBuilder().setName("orders").build();

    @TempDir
    Path directory;

    private TwoBrokers cluster;
    private ManagedChannel channel;
    private StubStream<ProduceRequest, ProduceResponse> produce;
    private StubStream<FetchRequest, FetchResponse> fetch;

    @BeforeEach
    void start() throws Exception {
        cluster = new TwoBrokers(directory, Durability.SYNCED);
        cluster.lead(1, 5, 1);
        channel = BrokerNode.channel(cluster.node(1).endpoint());
        LogServiceGrpc.LogServiceStub stub = LogServiceGrpc.newStub(channel);
        produce = StubStream.open(stub::produce);
        fetch = StubStream.open(stub::fetch);
    }

    @AfterEach
    void stop() throws Exception {
        channel.shutdownNow();
        cluster.close();
    }

    @Test
    void producedRecordsAreFetched() throws Exception {
        produce.send(request(1, StubBatches.of("a", "b"), StubBatches.complete("c")));
        ProduceResponse produced = produce.next();
        assertThat(produced.hasError()).isFalse();
        assertThat(produced.getCorrelationId()).isEqualTo(1);
        assertThat(produced.getBaseOffset()).isZero();
        assertThat(produced.getLastOffset()).isEqualTo(2);
        assertThat(produced.getLeaderEpoch()).isEqualTo(5);
        assertThat(produced.getDurability()).isEqualTo(io.flotilla.proto.v1.Durability.DURABILITY_SYNCED);
        fetch.send(fetchFrom(0).setCorrelationId(9).build());
        FetchResponse fetched = fetch.next();
        assertThat(fetched.getCorrelationId()).isEqualTo(9);
        assertThat(StubBatches.payloads(fetched.getBatchesList())).containsExactly("a", "b", "c");
        assertThat(fetched.getBatches(1).getBaseOffset()).isEqualTo(2);
        assertThat(fetched.getBatches(1).getLeaderEpoch()).isEqualTo(5);
        assertThat(fetched.getHighWatermark()).isEqualTo(3);
        assertThat(fetched.getLastStableOffset()).isEqualTo(3);
    }

    @Test
    void kafkasEncodingIsRejectedWhileAReplicaCouldNotReadIt() throws Exception {
        var entry = new RecordBatchBuilder(Codec.GZIP, 0)
                .add(1, null, new byte[500])
                .buildForKafka();
        produce.send(request(1, RecordBatches.parseFrom(entry).getBatches(0)));

        assertThat(produce.next().getError().getMessage()).contains("needs feature level 9");
    }

    @Test
    void nextOffsetIsAnnouncedBeforeAResponseThatMoreRecordsFollow() throws Exception {
        produce.send(request(1, StubBatches.of("a", "b"), StubBatches.of("c")));
        produce.next();
        FetchRequest.Builder oneBatch =
                fetchFrom(0).setCorrelationId(9).setMaxBytes(1).setAnnounceNextOffset(true);
        fetch.send(oneBatch.build());
        assertThat(fetch.next().getBatchesCount())
                .as("a response that may need conversion")
                .isEqualTo(1);
        fetch.send(oneBatch.setAcceptKafkaEncoding(true).setOffset(2).build());
        assertThat(StubBatches.payloads(fetch.next().getBatchesList())).containsExactly("c");

        fetch.send(oneBatch.setOffset(0).build());
        fetch.finish();
        assertThat(fetch.next())
                .isEqualTo(FetchResponse.newBuilder()
                        .setCorrelationId(9)
                        .setAnnouncedNextOffset(2)
                        .build());
        assertThat(StubBatches.payloads(fetch.next().getBatchesList())).containsExactly("a", "b");
        assertThat(fetch.end().isOk()).isTrue();
    }

    @Test
    void requestsOfAStreamAreAppendedInTheirOrder() {
        int requests = 500;
        for (int i = 0; i < requests; i++) {
            produce.send(request(i, StubBatches.of("value " + i)));
        }
        for (int i = 0; i < requests; i++) {
            ProduceResponse response = produce.next();
            assertThat(response.getCorrelationId()).isEqualTo(i);
            assertThat(response.getBaseOffset()).isEqualTo(i);
        }
    }

    @Test
    void longPollCompletesWhenRecordsArrive() throws Exception {
        fetch.send(fetchFrom(0).setMaxWaitMs(60_000).build());
        produce.send(request(1, StubBatches.of("late")));
        assertThat(StubBatches.payloads(fetch.next().getBatchesList())).containsExactly("late");
    }

    @Test
    void fetchAtTheLogEndReturnsNoBatches() {
        fetch.send(fetchFrom(0).build());
        FetchResponse empty = fetch.next();
        assertThat(empty.getBatchesCount()).isZero();
        assertThat(empty.hasError()).isFalse();
    }

    @Test
    void fetchesBeyondTheInFlightLimitAllComplete() {
        produce.send(request(1, StubBatches.of("for all")));
        produce.next();
        for (int i = 0; i < 200; i++) {
            fetch.send(fetchFrom(0).setCorrelationId(i).build());
        }
        List<Long> correlationIds = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            correlationIds.add(fetch.next().getCorrelationId());
        }
        assertThat(correlationIds).doesNotHaveDuplicates().hasSize(200);
    }

    @Test
    void acksNoneGetsNoResponse() throws Exception {
        produce.send(request(1, StubBatches.of("silent")).toBuilder()
                .setAcks(Acks.ACKS_NONE)
                .build());
        produce.send(request(2, StubBatches.of("heard")));
        assertThat(produce.next().getCorrelationId()).isEqualTo(2);
        fetch.send(fetchFrom(0).build());
        assertThat(StubBatches.payloads(fetch.next().getBatchesList())).containsExactly("silent", "heard");
    }

    @Test
    void halfClosedStreamGetsAllResponsesBeforeItEnds() {
        produce.send(request(1, StubBatches.of("last words")));
        produce.finish();
        assertThat(produce.next().getCorrelationId()).isEqualTo(1);
        assertThat(produce.end().isOk()).isTrue();
        fetch.finish();
        assertThat(fetch.end().isOk()).isTrue();
    }

    @Test
    void invalidRequestsAreRejectedAndLeaveTheLogUnchanged() {
        RecordBatch valid = StubBatches.complete("x");
        assertThat(refusal(request(1, valid.toBuilder().setCrc(1).build()))).isEqualTo("CORRUPT_MESSAGE");
        assertThat(refusal(request(1))).isEqualTo("INVALID_RECORD");
        assertThat(refusal(request(1, valid.toBuilder().clearPayload().build())))
                .isEqualTo("CORRUPT_MESSAGE");
        assertThat(refusal(request(
                        1, valid.toBuilder().setRecordCount(0).clearCrc().build())))
                .isEqualTo("INVALID_RECORD");
        assertThat(refusal(request(1, StubBatches.of("y".repeat(BrokerNode.MESSAGE_BYTES_MAX)))))
                .isEqualTo("MESSAGE_TOO_LARGE");
        assertThat(refusal(request(1, valid).toBuilder().setTimeoutMs(-1).build()))
                .isEqualTo("INVALID_REQUEST");
        assertThat(refusal(request(1, valid).toBuilder().setTimeoutMs(900_001).build()))
                .isEqualTo("INVALID_REQUEST");
        assertThat(refusal(request(1, valid).toBuilder().setAcksValue(7).build()))
                .isEqualTo("INVALID_REQUIRED_ACKS");
        assertThat(refusal(request(1, valid).toBuilder().setLeaderEpoch(4).build()))
                .isEqualTo("FENCED_LEADER_EPOCH");
        assertThat(refusal(request(1, valid).toBuilder().setLeaderEpoch(6).build()))
                .isEqualTo("UNKNOWN_LEADER_EPOCH");
        produce.send(request(2, valid));
        assertThat(produce.next().getBaseOffset()).isZero();
    }

    @Test
    void topicIsFoundByNameOrIdAndBothMustMatchIfGiven() {
        ByteString id = ByteString.copyFrom(TwoBrokers.PARTITION.topic().bytes());
        ByteString otherId = ByteString.copyFrom(new byte[16]);
        assertThat(refusal(to(TopicRef.newBuilder().setName("nothing")))).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
        assertThat(refusal(to(TopicRef.newBuilder().setId(otherId)))).isEqualTo("UNKNOWN_TOPIC_ID");
        assertThat(refusal(to(TopicRef.newBuilder().setName("nothing").setId(id))))
                .isEqualTo("UNKNOWN_TOPIC_ID");
        assertThat(refusal(to(TopicRef.newBuilder().setId(id.substring(1))))).isEqualTo("INVALID_REQUEST");
        assertThat(refusal(to(TopicRef.newBuilder()))).isEqualTo("INVALID_REQUEST");
        assertThat(refusal(to(TopicRef.newBuilder().setName("orders")).toBuilder()
                        .setPartition(3)
                        .build()))
                .isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
        produce.send(to(TopicRef.newBuilder().setName("orders").setId(id)));
        assertThat(produce.next().hasError()).isFalse();
        produce.send(to(TopicRef.newBuilder().setId(id)));
        assertThat(produce.next().hasError()).isFalse();
    }

    @Test
    void followerReturnsALeaderHint() {
        cluster.lead(2, 6, 1, 2);
        Await.until("broker 1 follows", Await.LONG, () -> {
            produce.send(request(1, StubBatches.of("x")));
            return produce.next().getError().getReason().equals("NOT_LEADER_OR_FOLLOWER");
        });
        produce.send(request(1, StubBatches.of("x")));
        Error error = produce.next().getError();
        assertThat(error.getCode()).isEqualTo(6);
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
        assertThat(error.getLeader().getBrokerId()).isEqualTo(2);
        assertThat(error.getLeader().getEndpoint()).isEqualTo("client2:9092");
        assertThat(error.getLeader().getLeaderEpoch()).isEqualTo(6);
    }

    @Test
    void aDeadlineThatPassesBeforeTheAppendAppendsNothing() {
        CountDownLatch free = new CountDownLatch(1);
        cluster.node(1).loop.execute(() -> awaitUninterruptibly(free));
        produce.send(request(1, StubBatches.of("too late")).toBuilder()
                .setTimeoutMs(1)
                .build());
        produce.send(request(2, StubBatches.of("in time")));
        awaitDeadlines(1);
        free.countDown();
        Error error = produce.next().getError();
        assertThat(error.getReason()).isEqualTo("REQUEST_TIMED_OUT");
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
        assertThat(produce.next().getBaseOffset()).isZero();
    }

    /** The client has already seen DEADLINE_EXCEEDED, so requests that are still queued must not be appended. */
    @Test
    void queuedRequestsAreNotAppendedAfterTheCallsDeadline() throws Exception {
        CountDownLatch free = new CountDownLatch(1);
        cluster.node(1).loop.execute(() -> awaitUninterruptibly(free));
        StubStream<ProduceRequest, ProduceResponse> expiring =
                StubStream.open(LogServiceGrpc.newStub(channel).withDeadlineAfter(200, TimeUnit.MILLISECONDS)::produce);
        for (int i = 0; i < 10; i++) {
            expiring.send(request(i, StubBatches.of("too late")));
        }
        assertThat(expiring.end().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        produce.send(request(1, StubBatches.of("in time"))); // behind all of them in the loop's queue
        awaitDeadlines(200);
        free.countDown();
        assertThat(produce.next().getBaseOffset()).isZero();
        fetch.send(fetchFrom(0).build());
        assertThat(StubBatches.payloads(fetch.next().getBatchesList())).containsExactly("in time");
    }

    @Test
    void aDeadlineThatPassesAfterTheAppendLeavesTheOutcomeUnknown() throws Exception {
        CountDownLatch free = new CountDownLatch(1);
        cluster.node(2).loop.execute(() -> awaitUninterruptibly(free)); // a stopped follower would leave the ISR
        cluster.lead(1, 6, 1, 2);
        try {
            Error error;
            do { // the deadline may also pass before the append
                produce.send(request(1, StubBatches.of("alone")).toBuilder()
                        .setTimeoutMs(300)
                        .build());
                error = produce.next().getError();
                assertThat(error.getReason()).isEqualTo("REQUEST_TIMED_OUT");
            } while (cluster.node(1).partition.log().view().logEnd() == 0);

            assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_UNKNOWN);
        } finally {
            free.countDown();
        }
    }

    /** A timeout starts when the broker reads the request, which the rejection of a later one confirms. */
    private void awaitDeadlines(long timeoutMs) {
        assertThat(refusal(request(0).toBuilder().setTimeoutMs(-1).build())).isEqualTo("INVALID_REQUEST");
        long readNanos = System.nanoTime();
        Await.until("the deadlines pass", Await.LONG, () -> System.nanoTime() - readNanos > timeoutMs * 1_000_000);
    }

    @Test
    void invalidFetchFailsOnlyItsOwnRequest() {
        assertThat(fetchRefusal(fetchFrom(7).build())).isEqualTo("OFFSET_OUT_OF_RANGE");
        assertThat(fetchRefusal(fetchFrom(-1).build())).isEqualTo("INVALID_REQUEST");
        assertThat(fetchRefusal(fetchFrom(0).setMaxWaitMs(-1).build())).isEqualTo("INVALID_REQUEST");
        assertThat(fetchRefusal(fetchFrom(0).setPartition(3).build())).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
        assertThat(fetchRefusal(fetchFrom(0).setLeaderEpoch(4).build())).isEqualTo("FENCED_LEADER_EPOCH");
        produce.send(request(1, StubBatches.of("z".repeat(1_000))));
        produce.next();
        assertThat(fetchRefusal(fetchFrom(0).setMaxMessageBytes(1_000).build())).isEqualTo("MESSAGE_TOO_LARGE");
        fetch.send(fetchFrom(0).build());
        assertThat(fetch.next().getBatchesCount()).isEqualTo(1);
    }

    @Test
    void responseRespectsMaxBytesButHasAtLeastOneBatch() {
        for (int i = 0; i < 10; i++) {
            produce.send(request(i, StubBatches.of("v".repeat(200))));
            produce.next();
        }
        fetch.send(fetchFrom(0).setMaxBytes(1).build());
        assertThat(fetch.next().getBatchesCount()).isEqualTo(1);
        fetch.send(fetchFrom(0).setMaxBytes(1_000).build());
        assertThat(fetch.next().getBatchesCount()).isEqualTo(3);
        fetch.send(fetchFrom(4).build());
        FetchResponse rest = fetch.next();
        assertThat(rest.getBatchesCount()).isEqualTo(6);
        assertThat(rest.getBatches(0).getBaseOffset()).isEqualTo(4);
    }

    @Test
    void fetchReturnsTheBatchesBeforeACorruptOneAndAnErrorAtIt() throws Exception {
        for (String value : List.of("a", "b")) {
            produce.send(request(1, StubBatches.of(value)));
            produce.next();
        }
        Path segment = directory.resolve("1/p/00000000000000000000.log");
        byte[] stored = Files.readAllBytes(segment);
        stored[stored.length - 1] ^= 1;
        Files.write(segment, stored, StandardOpenOption.WRITE); // in place: broker 2 may be fetching

        assertThat(fetchRefusal(fetchFrom(1).build())).isEqualTo("KAFKA_STORAGE_ERROR");

        Await.until(
                "the log is marked corrupt",
                Await.LONG,
                () -> cluster.node(1).partition.log().isLost());
        cluster.lead(1, 6, 1);
        fetch.send(fetchFrom(0).build());
        FetchResponse intact = fetch.next();
        assertThat(StubBatches.payloads(intact.getBatchesList()))
                .as("%s", intact)
                .containsExactly("a");
        fetch.send(fetchFrom(1).build());
        assertThat(fetch.next().getError().getMessage())
                .contains("corrupt from offset 1", "00.log", "restore the file");
    }

    private String refusal(ProduceRequest request) {
        produce.send(request);
        Error error = produce.next().getError();
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
        return error.getReason();
    }

    private String fetchRefusal(FetchRequest request) {
        fetch.send(request);
        return fetch.next().getError().getReason();
    }

    private static ProduceRequest request(long correlationId, RecordBatch... batches) {
        return ProduceRequest.newBuilder()
                .setCorrelationId(correlationId)
                .setTopic(ORDERS)
                .addAllBatches(List.of(batches))
                .build();
    }

    private static ProduceRequest to(TopicRef.Builder topic) {
        return request(1, StubBatches.of("x")).toBuilder().setTopic(topic).build();
    }

    private static FetchRequest.Builder fetchFrom(long offset) {
        return FetchRequest.newBuilder().setTopic(ORDERS).setOffset(offset);
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
