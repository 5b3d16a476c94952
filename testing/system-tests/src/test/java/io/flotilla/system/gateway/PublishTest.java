package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Acks;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.Record;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.RecordSet;
import io.flotilla.proto.v1.SparseSequences;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** StreamService.Publish through a generated stub, on three nodes. */
@Tag("process")
@Tag("ci")
class PublishTest {
    /** Admits the records of {@link StubClient}, which are dated 2096, and retains those dated 1970. */
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3, Map.of("log.message.timestamp.after.max.ms", "4000000000000", "log.retention.ms", "-1"));

    private final Map<Integer, ManagedChannel> channels = new TreeMap<>();

    @AfterEach
    void closeChannels() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }

    @Test
    void keysLandWhereTheJavaProducerPutsThem() throws Exception {
        CLUSTER.createTopic("keys", 7, 3);
        PublishRequest request = keyed("keys", 0, 20)
                .addRecords(value("empty").setKey(ByteString.EMPTY))
                .build();
        PublishResponse response = stub(1).publish(request);

        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (int i = 0; i < request.getRecordsCount(); i++) {
                byte[] key = request.getRecords(i).getKey().toByteArray();
                assertThat(response.getResults(i).getPartition())
                        .isEqualTo(producer.send(new ProducerRecord("keys", key, key))
                                .get()
                                .partition());
            }
        }
    }

    @Test
    void invalidRequestsStoreNothing() throws Exception {
        CLUSTER.createTopic(new NewTopic("strict", 1, 3)
                .withConfigs(Map.of(
                        "cleanup.policy",
                        "compact",
                        "max.message.bytes",
                        "2000",
                        "message.timestamp.after.max.ms",
                        "60000")));
        CLUSTER.createTopic("other", 1, 3);
        String token = token("strict");
        PublishRequest good = keyed("strict", 0, 1).build();
        PublishRecord record = good.getRecords(0);

        assertRejected(good.toBuilder().clearTopic(), ErrorCode.INVALID_REQUEST, "topic is missing");
        assertRejected(good.toBuilder().setTopic("absent"), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "absent");
        assertRejected(good.toBuilder().setTopic("x".repeat(100_000)), ErrorCode.INVALID_TOPIC_EXCEPTION, "249");
        assertRejected(good.toBuilder().setTopic("__consumer_offsets"), ErrorCode.INVALID_TOPIC_EXCEPTION, "internal");
        assertRejected(good.toBuilder().clearRecords(), ErrorCode.INVALID_REQUEST, "0 records");
        assertRejected(keyed("strict", 0, 10_001), ErrorCode.INVALID_REQUEST, "10001 records");
        assertRejected(good.toBuilder().setTimeoutMs(-1), ErrorCode.INVALID_REQUEST, "timeout_ms -1");
        assertRejected(good.toBuilder().setTimeoutMs(300_001), ErrorCode.INVALID_REQUEST, "300000");
        assertRejected(good.toBuilder().setSequence(0), ErrorCode.INVALID_REQUEST, "requires a producer_token");
        assertRejected(good.toBuilder().setProducerToken(token), ErrorCode.INVALID_REQUEST, "requires a sequence");
        for (long sequence : new long[] {-1, 1L << 32}) {
            assertRejected(
                    good.toBuilder().setProducerToken(token).setSequence(sequence),
                    ErrorCode.INVALID_REQUEST,
                    "0..4294967295");
        }
        for (String bad : List.of("mine", "!" + token.substring(1), "AQ__" + token.substring(4), token("other"))) {
            assertRejected(
                    good.toBuilder().setProducerToken(bad).setSequence(0), ErrorCode.INVALID_REQUEST, "producer_token");
        }
        Map.of(
                        record.toBuilder().setPartition(1),
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        record.toBuilder().setPartition(-1),
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        record.toBuilder().clearKey(),
                        ErrorCode.INVALID_RECORD,
                        record.toBuilder().setTimestampMs(-1),
                        ErrorCode.INVALID_TIMESTAMP,
                        record.toBuilder().setTimestampMs(Long.MAX_VALUE),
                        ErrorCode.INVALID_TIMESTAMP,
                        record.toBuilder().setValue(ByteString.copyFrom(new byte[2000])),
                        ErrorCode.MESSAGE_TOO_LARGE)
                .forEach((bad, code) -> assertRejected(good.toBuilder().addRecords(bad), code, "record 1: "));
        assertThat(StatusErrors.ofFailure(catchThrowable(() -> token("absent"))).code())
                .isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

        assertThat(stored("strict", 0)).isEmpty();
        assertThat(stub(1).publish(keyed("strict", 0, 10_000).build())
                        .getResults(9_999)
                        .getOffset())
                .isEqualTo(9_999);
    }

    @Test
    void timestampThatOnlyTheLeaderRejectsFailsNoOtherRequest() throws Exception {
        CLUSTER.createTopic("shared", 1, 3);
        var call = stub(1).publishStream();
        for (int i = 0; i < 300; i++) {
            PublishRequest.Builder request = keyed("shared", i, 1);
            if (i % 100 == 50) {
                request.getRecordsBuilder(0).setTimestampMs(1L << 50);
            }
            call.write(request.build());
        }
        long offset = 0;
        for (int i = 0; i < 300; i++) {
            PublishResponse response = call.read();
            if (i % 100 == 50) {
                assertThat(response.getError().getMessage()).contains("message.timestamp.after.max.ms");
            } else {
                assertThat(response.getResults(0).getOffset()).isEqualTo(offset++);
            }
        }
        assertThat(stored("shared", 0)).hasSize(297);
    }

    @Test
    void retriesThroughAnotherBrokerReturnTheOriginalOffsetsAfterPartitionsWereAdded() throws Exception {
        CLUSTER.createTopic("retry", 2, 3);
        String token = token("retry");
        List<PublishRequest> requests = IntStream.range(0, 300)
                .mapToObj(i -> keyed("retry", i * 3, 3)
                        .addRecords(value("keyless " + i))
                        .setProducerToken(token)
                        .setSequence(i * 10_000L)
                        .build())
                .toList();
        List<PublishResponse> first = stream(1, requests.subList(0, 250), sent -> {});
        CLUSTER.admin().createPartitions(List.of(new NewPartitions("retry", 5)));
        stub(2).publish(PublishRequest.newBuilder()
                .setTopic("retry")
                .addRecords(value("new").setPartition(4))
                .build());

        List<PublishResponse> second = stream(2, requests, sent -> {});

        for (int i = 0; i < first.size(); i++) {
            assertThat(first.get(i).getResultsList()).noneMatch(PublishResult::getDuplicate);
            assertThat(second.get(i).getResultsList())
                    .isEqualTo(first.get(i).getResultsList().stream()
                            .map(result -> result.toBuilder().setDuplicate(true).build())
                            .toList());
        }
        assertStoredOnceInOrder(requests, second, 4);
        PublishRequest next = keyed("retry", 0, 50)
                .setProducerToken(second.get(0).getNextProducerToken())
                .setSequence((1L << 32) - 1)
                .build();
        assertThat(stub(3).publish(next).getResultsList())
                .extracting(PublishResult::getPartition)
                .containsOnly(0, 1, 2, 3, 4);
    }

    @Test
    void sequenceIsRejectedIfReusedWithOtherRecordsOrSentAfterAHigherOne() throws Exception {
        CLUSTER.createTopic("reuse", 1, 3);
        Header header = Header.newBuilder().setKey("h").build();
        PublishRecord record =
                value("a").setTimestampMs(1_000).addHeaders(header).build();
        PublishRequest request = PublishRequest.newBuilder()
                .setTopic("reuse")
                .addRecords(record)
                .setProducerToken(token("reuse"))
                .setSequence(5)
                .build();
        stub(2).publish(request);

        for (PublishRecord.Builder changed : List.of(
                record.toBuilder().clearValue(),
                record.toBuilder().setKey(ByteString.EMPTY),
                record.toBuilder().setTimestampMs(2_000),
                record.toBuilder().clearHeaders(),
                record.toBuilder().setHeaders(0, header.toBuilder().setKey("i")))) {
            assertRejected(request.toBuilder().setRecords(0, changed), ErrorCode.INVALID_REQUEST, "different records");
        }
        assertRejected(request.toBuilder().addRecords(record), ErrorCode.INVALID_REQUEST, "different records");
        assertRejected(request.toBuilder().setSequence(4), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, "never stored");
        assertThat(stub(3).publish(request).getResults(0).getDuplicate()).isTrue();
        assertThat(stored("reuse", 0)).containsExactly("a");
    }

    @Test
    void leaderRejectsInvalidProduceRequestsWithSparseSequences() {
        CLUSTER.createTopic("sparse", 1, 3);
        RecordBatch.Builder batch = StubClient.batch(List.of("a"))
                .setProducerId(7)
                .setProducerEpoch(0)
                .setBaseSequence(9);
        ProduceRequest good = StubClient.request("sparse", batch)
                .setSparse(SparseSequences.getDefaultInstance())
                .build();
        try (StubClient client = new StubClient(CLUSTER.client(CLUSTER.leader("sparse", 0)))) {
            for (ProduceRequest.Builder bad : List.of(
                    good.toBuilder().setAcks(Acks.ACKS_LEADER),
                    good.toBuilder().addBatches(batch),
                    good.toBuilder().addBatches(batch.clone().setProducerId(8).setBaseSequence(10)),
                    good.toBuilder().setBatches(0, batch.clone().setAttributes(1)),
                    good.toBuilder().setBatches(0, StubClient.batch(List.of("a"))),
                    good.toBuilder().setSparse(SparseSequences.newBuilder().setPrevious(-1)))) {
                assertThat(client.produce(bad).getError().getMessage()).startsWith("sparse sequences require");
            }
            assertThat(client.produce(good.toBuilder().clearBatches())
                            .getError()
                            .getReason())
                    .isEqualTo("INVALID_RECORD");
            assertThat(client.produce(good.toBuilder()).hasError()).isFalse();
        }
    }

    @Test
    void publishStreamSurvivesALeaderKill() throws Exception {
        CLUSTER.createTopic("failover", 3, 3);
        String token = token("failover");
        int leader = CLUSTER.leader("failover", 0);
        List<PublishRequest> requests = IntStream.range(0, 1_500)
                .mapToObj(i -> {
                    PublishRequest.Builder request = keyed("failover", i * 4, 4).setTimeoutMs(90_000);
                    return (i < 1_200
                                    ? request
                                    : request.setProducerToken(token).setSequence(i))
                            .build();
                })
                .toList();

        List<PublishResponse> responses = stream(leader % 3 + 1, requests, sent -> {
            if (sent == 700) {
                CLUSTER.node(leader).kill();
            }
        });

        assertStoredOnceInOrder(requests, responses, 3);
        CLUSTER.node(leader).start();
        CLUSTER.awaitFullIsr();
        assertThat(CLUSTER.awaitEqualReplicas("failover")).hasSize(9);
    }

    private StreamServiceGrpc.StreamServiceBlockingV2Stub stub(int broker) {
        ManagedChannel channel = channels.computeIfAbsent(
                broker,
                id -> ManagedChannelBuilder.forTarget(CLUSTER.client(id))
                        .usePlaintext()
                        .build());
        return StreamServiceGrpc.newBlockingV2Stub(channel).withDeadlineAfter(2, TimeUnit.MINUTES);
    }

    private String token(String topic) throws Exception {
        return stub(3).createProducerToken(
                        CreateProducerTokenRequest.newBuilder().setTopic(topic).build())
                .getProducerToken();
    }

    /** Keeps up to 300 requests in flight. */
    private List<PublishResponse> stream(int broker, List<PublishRequest> requests, IntConsumer onSent)
            throws Exception {
        BlockingClientCall<PublishRequest, PublishResponse> call = stub(broker).publishStream();
        List<PublishResponse> responses = new ArrayList<>();
        for (int i = 0; i < requests.size(); i++) {
            call.write(requests.get(i));
            onSent.accept(i);
            if (i >= 300) {
                responses.add(call.read());
            }
        }
        call.halfClose();
        while (call.hasNext()) {
            responses.add(call.read());
        }
        assertThat(responses.stream().filter(PublishResponse::hasError).findFirst())
                .isEmpty();
        return responses;
    }

    private void assertRejected(PublishRequest.Builder request, ErrorCode code, String text) {
        FlotillaError error = StatusErrors.ofFailure(catchThrowable(() -> stub(1).publish(request.build())));
        assertThat(error.message()).contains(text);
        assertThat(error.code()).isEqualTo(code);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    private static void assertStoredOnceInOrder(
            List<PublishRequest> requests, List<PublishResponse> responses, int partitions) throws IOException {
        List<PublishRecord> records = requests.stream()
                .flatMap(request -> request.getRecordsList().stream())
                .toList();
        List<PublishResult> results = responses.stream()
                .flatMap(response -> response.getResultsList().stream())
                .toList();
        assertThat(results).hasSameSizeAs(records).allMatch(result -> result.getPartition() < partitions);
        for (int partition = 0; partition < partitions; partition++) {
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < records.size(); i++) {
                if (results.get(i).getPartition() == partition) {
                    assertThat(results.get(i).getOffset()).isEqualTo(expected.size());
                    expected.add(records.get(i).getValue().toStringUtf8());
                }
            }
            assertThat(stored(requests.get(0).getTopic(), partition)).isEqualTo(expected);
        }
    }

    private static List<String> stored(String topic, int partition) throws IOException {
        try (StubClient client = new StubClient(CLUSTER.client(CLUSTER.leader(topic, partition)))) {
            FetchResponse response = client.fetch(FetchRequest.newBuilder()
                    .setTopic(TopicRef.newBuilder().setName(topic))
                    .setPartition(partition));
            assertThat(response.getError().getMessage()).isEmpty();
            List<String> values = new ArrayList<>();
            for (RecordBatch batch : response.getBatchesList()) {
                for (Record record : RecordSet.parseFrom(batch.getPayload()).getRecordsList()) {
                    values.add(record.getValue().toStringUtf8());
                }
            }
            return values;
        }
    }

    private static PublishRequest.Builder keyed(String topic, int first, int count) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        for (int i = first; i < first + count; i++) {
            request.addRecords(value("value " + i).setKey(ByteString.copyFromUtf8("key " + i)));
        }
        return request;
    }

    private static PublishRecord.Builder value(String text) {
        return PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(text));
    }
}
