package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.client.Consumer;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.RecordAck;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Read and Consume through a generated stub, with leaders and coordinators on other brokers. */
@Tag("process")
@Tag("ci")
class GatewayConsumeTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long BASE_TIMESTAMP_MS = System.currentTimeMillis();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3);

    private final Map<Integer, ManagedChannel> channels = new TreeMap<>();

    @BeforeAll
    static void createTopic() {
        CLUSTER.createTopic("ten", 3, 3);
        produce("ten", 3, 10);
    }

    @AfterEach
    void closeChannels() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        CLUSTER.nodes().forEach(node -> assertThat(node.output()).doesNotContain("unexpected error"));
    }

    @Test
    void readStartsAtAPositionAnOffsetOrATimestamp() {
        assertThat(read(toEnd("ten"))).hasSize(30).doesNotHaveDuplicates();
        assertThat(read(toEnd("ten").setPosition(Position.POSITION_LATEST))).isEmpty();
        assertThat(read(toEnd("ten").setPartition(2).setOffset(8))).containsExactly("2@8", "2@9");
        assertThat(read(toEnd("ten").setTimestampMs(BASE_TIMESTAMP_MS + 9)))
                .containsExactlyInAnyOrder("0@9", "1@9", "2@9");
        assertThat(read(toEnd("ten").setTimestampMs(Long.MAX_VALUE).putOffsets(1, 9)))
                .containsExactly("1@9");
    }

    @Test
    void readTakesABacklogFromTheBrokersOwnFollowers() {
        Await.until("the followers have the high watermark, and serve a whole read", TIMEOUT, () -> {
            double before = bytesOut(2) + bytesOut(3);
            assertThat(read(toEnd("ten"))).hasSize(30).doesNotHaveDuplicates();
            return bytesOut(2) + bytesOut(3) == before;
        });
    }

    private static double bytesOut(int broker) {
        return Scrape.of(CLUSTER.http(broker)).value("flotilla_bytes_out_total");
    }

    @Test
    void readResumesFromNextOffsetsOnAnotherBroker() {
        ReadRequest.Builder rest = toEnd("ten");
        List<String> seen = new ArrayList<>();
        open(2, toEnd("ten").setStopAtEnd(false).setMaxRecords(13)).forEachRemaining(response -> {
            rest.putAllOffsets(response.getNextOffsetsMap());
            seen.addAll(ids(response.getRecordsList()));
        });
        assertThat(seen).hasSize(13);
        seen.addAll(read(rest));
        assertThat(seen).hasSize(30).doesNotHaveDuplicates();
    }

    @Test
    void readWithStopAtEndCompletesOnEmptyPartitionsAndAfterDeleteRecords() {
        CLUSTER.createTopic("trimmed", 3, 3);
        produce("trimmed", 2, 5);
        CLUSTER.admin()
                .deleteRecords(Map.of(new TopicPartition("trimmed", 0), 5L, new TopicPartition("trimmed", 1), 4L));
        assertThat(read(toEnd("trimmed"))).containsExactly("1@4");
        assertFails(toEnd("trimmed").putOffsets(1, 3), ErrorCode.OFFSET_OUT_OF_RANGE, "use 4 to 5");
    }

    @Test
    void readFollowsNewPartitionsUntilTheTopicIsDeleted() {
        CLUSTER.createTopic("growing", 1, 3);
        produce("growing", 1, 3);
        Iterator<ReadResponse> tail =
                open(3, toEnd("growing").setStopAtEnd(false).setPosition(Position.POSITION_LATEST));
        assertThat(tail.next().getNextOffsetsMap()).isEqualTo(Map.of(0, 3L));
        CLUSTER.admin().createPartitions(List.of(new NewPartitions("growing", 2)));
        assertThat(tail.next().getNextOffsetsMap()).isEqualTo(Map.of(1, 0L));
        produce("growing", 2, 1);
        List<String> seen = new ArrayList<>();
        while (seen.size() < 2) {
            seen.addAll(ids(tail.next().getRecordsList()));
        }
        assertThat(seen).containsExactlyInAnyOrder("0@3", "1@0");
        CLUSTER.admin().deleteTopics(List.of("growing"));
        assertError(
                StatusErrors.ofFailure(catchThrowable(tail::next)),
                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                "was deleted");
    }

    @Test
    void invalidReadsAreRejected() {
        assertFails(toEnd(""), ErrorCode.INVALID_REQUEST, "topic is missing");
        assertFails(toEnd("missing"), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "'missing' does not exist");
        assertFails(toEnd("ten").setPartition(3), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "use 0 to 2");
        assertFails(toEnd("ten").putOffsets(3, 0), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "use 0 to 2");
        assertFails(
                toEnd("ten").setPartition(0).putOffsets(1, 0), ErrorCode.INVALID_REQUEST, "offsets has partition 1");
        assertFails(toEnd("ten").setOffset(1), ErrorCode.INVALID_REQUEST, "set partition");
        assertFails(toEnd("ten").setPartition(0).setOffset(11), ErrorCode.OFFSET_OUT_OF_RANGE, "use 0 to 10");
        assertFails(toEnd("ten").setPartition(0).setOffset(-1), ErrorCode.INVALID_REQUEST, "offset is -1");
        assertFails(toEnd("ten").setTimestampMs(-1), ErrorCode.INVALID_REQUEST, "timestamp_ms is -1");
        assertFails(toEnd("ten").setMaxRecords(-1), ErrorCode.INVALID_REQUEST, "max_records is -1");
        assertFails(toEnd("ten").setMaxMessageBytes(5), ErrorCode.INVALID_REQUEST, "max_message_bytes is 5");
        assertFails(toEnd("ten").setPositionValue(7), ErrorCode.INVALID_REQUEST, "position 7");
    }

    @Test
    void invalidSubscriptionsAreRejected() {
        assertFails(subscribe("", "ten"), ErrorCode.INVALID_GROUP_ID, "1 to 1024");
        assertFails(subscribe("g", "ten").clearTopics(), ErrorCode.INVALID_REQUEST, "subscription is empty");
        assertFails(subscribe("g", "ten").addTopics("typo"), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "'typo'");
        assertFails(subscribe("g", "ten").setRegex("("), ErrorCode.INVALID_REGULAR_EXPRESSION, "(");
        assertFails(subscribe("g", "ten").setMaxBatchRecords(10_001), ErrorCode.INVALID_REQUEST, "1 to 10000");
        assertFails(subscribe("g", "ten").setMaxUnackedRecords(-1), ErrorCode.INVALID_REQUEST, "max_unacked_records");
        assertFails(subscribe("g", "ten").setAckTimeoutMs(999), ErrorCode.INVALID_REQUEST, "ack_timeout_ms is 999");
    }

    @Test
    void aMemberResumesOnAnotherBrokerAfterItsAcknowledgedRecords() {
        try (ConsumeStream first = new ConsumeStream(channel(1), subscribe("resume", "ten"))) {
            first.awaitRecords(30);
            assertThat(members("resume")).singleElement().satisfies(member -> {
                assertThat(member.clientId()).isEqualTo("billing");
                assertThat(member.host()).contains("127.0.0.1");
            });
            first.send(ConsumeRequest.newBuilder()
                    .setAckRecord(RecordAck.newBuilder()
                            .setTopic("ten")
                            .setPartition(1)
                            .setOffset(6)));
            first.leave();
        }
        assertThat(members("resume")).isEmpty();
        try (ConsumeStream second = new ConsumeStream(channel(2), subscribe("resume", "ten"))) {
            assertThat(ids(second.awaitRecords(23)))
                    .contains("0@0", "1@7", "2@0")
                    .doesNotContain("1@6");
        }
    }

    @Test
    void aMemberThatStartsAtLatestAndDisconnectsLosesNothing() {
        CLUSTER.createTopic("latest", 1, 3);
        produce("latest", 1, 3);
        Subscribe.Builder latest = subscribe("latest", "latest").setPosition(Position.POSITION_LATEST);
        try (ConsumeStream first = new ConsumeStream(channel(2), latest)) {
            Await.until("the assignment", TIMEOUT, () -> first.assigned() == 1);
            produce("latest", 1, 1);
            first.awaitRecords(1);
        }
        try (ConsumeStream second = new ConsumeStream(channel(3), latest)) {
            assertThat(ids(second.awaitRecords(1))).containsExactly("0@3");
        }
    }

    @Test
    void partitionMovesFromAConsumeStreamToAJavaConsumerWithoutRedelivery() {
        CLUSTER.createTopic("shared", 2, 3);
        produce("shared", 2, 5);
        try (ConsumeStream stub = new ConsumeStream(channel(3), subscribe("shared", "shared"));
                Consumer java =
                        new Consumer(CLUSTER.config(Map.of("group.id", "shared", "auto.offset.reset", "earliest")))) {
            stub.awaitRecords(10);
            java.subscribe(List.of("shared"));
            Await.until("both are members", TIMEOUT, () -> members("shared").size() == 2);
            stub.ackAll();
            Await.until("a partition is released", TIMEOUT, () -> stub.assigned() == 1);
            produce("shared", 2, 1);
            List<ConsumerRecord> polled = new ArrayList<>();
            Await.until("a record", TIMEOUT, () -> polled.addAll(java.poll(Duration.ofMillis(100))));
            assertThat(polled).extracting(ConsumerRecord::offset).containsExactly(5L);
            assertThat(stub.awaitRecords(11).get(10).getOffset()).isEqualTo(5);
        }
    }

    @Test
    void aRegexMemberFollowsCreatedAndDeletedTopics() {
        try (ConsumeStream stub = new ConsumeStream(
                channel(1), Subscribe.newBuilder().setGroup("regex").setRegex("logs-.*"))) {
            Await.until("an empty assignment", TIMEOUT, () -> stub.assigned() == 0);
            CLUSTER.createTopic("logs-a", 1, 3);
            produce("logs-a", 1, 2);
            stub.awaitRecords(2);
            CLUSTER.admin().deleteTopics(List.of("logs-a"));
            CLUSTER.createTopic("logs-a", 1, 3);
            produce("logs-a", 1, 1);
            stub.ackAll();
            assertThat(ids(stub.awaitRecords(3))).containsExactly("0@0", "0@1", "0@0");
            stub.leave();
        }
    }

    @Test
    void aGracefulShutdownEndsOpenStreamsWithARetriableStatus() {
        Iterator<ReadResponse> tail =
                open(3, ReadRequest.newBuilder().setTopic("ten").setPosition(Position.POSITION_LATEST));
        tail.next();

        CLUSTER.node(3).stop();
        Status status = Status.fromThrowable(catchThrowable(tail::next));
        CLUSTER.node(3).start();
        CLUSTER.awaitReady(3);
        CLUSTER.awaitFullIsr();

        assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    private static List<GroupMemberDescription> members(String group) {
        return CLUSTER.admin()
                .groups()
                .describeConsumerGroups(List.of(group))
                .get(0)
                .orThrow()
                .members();
    }

    private static void produce(String topic, int partitions, int recordsEach) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of("compression.type", "zstd")))) {
            IntStream.range(0, partitions * recordsEach)
                    .mapToObj(i -> producer.send(new ProducerRecord(
                            topic, i % partitions, BASE_TIMESTAMP_MS + i / partitions, null, new byte[100], List.of())))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private ManagedChannel channel(int broker) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("flotilla-client-id", Metadata.ASCII_STRING_MARSHALLER), "billing");
        return channels.computeIfAbsent(
                broker,
                id -> ManagedChannelBuilder.forTarget(CLUSTER.client(id))
                        .usePlaintext()
                        .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                        .build());
    }

    private static ReadRequest.Builder toEnd(String topic) {
        return ReadRequest.newBuilder().setTopic(topic).setStopAtEnd(true);
    }

    private static Subscribe.Builder subscribe(String group, String topic) {
        return Subscribe.newBuilder().setGroup(group).addTopics(topic).setMaxUnackedRecords(100);
    }

    private Iterator<ReadResponse> open(int broker, ReadRequest.Builder request) {
        return StreamServiceGrpc.newBlockingStub(channel(broker))
                .withDeadlineAfter(TIMEOUT)
                .read(request.build());
    }

    private List<String> read(ReadRequest.Builder request) {
        List<String> seen = new ArrayList<>();
        open(1, request).forEachRemaining(response -> seen.addAll(ids(response.getRecordsList())));
        return seen;
    }

    private static List<String> ids(List<ConsumedRecord> records) {
        return records.stream()
                .map(record -> record.getPartition() + "@" + record.getOffset())
                .toList();
    }

    private void assertFails(ReadRequest.Builder request, ErrorCode code, String message) {
        assertError(StatusErrors.ofFailure(catchThrowable(() -> read(request))), code, message);
    }

    private void assertFails(Subscribe.Builder subscribe, ErrorCode code, String message) {
        try (ConsumeStream stream = new ConsumeStream(channel(1), subscribe)) {
            assertError(stream.awaitError(), code, message);
        }
    }

    private static void assertError(FlotillaError error, ErrorCode code, String message) {
        assertThat(error.toString()).startsWith(code + " (NOT_APPLIED)").contains(message);
    }
}
