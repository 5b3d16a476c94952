package io.flotilla.system.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import com.google.protobuf.ByteString;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.QuotaKey;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactResponse;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Transact and transactional Consume streams, on generated stubs and over HTTP, against three brokers. */
@Timeout(120)
class TransactTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long LATER_THAN_ALLOWED_MS = 4_000_000_000_000L;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            new ClusterLayout(List.of(1), List.of(1), List.of(1, 2, 3), false),
            Map.of(
                    "transaction.state.log.num.partitions", "3",
                    "group.consumer.heartbeat.interval.ms", "500",
                    "log.message.timestamp.after.max.ms", "3600000",
                    "http.api.enable", "true",
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true"));

    private final Map<Integer, StubClient> clients = new ConcurrentHashMap<>();

    @AfterEach
    void disconnect() {
        clients.values().forEach(StubClient::close);
        assertThat(CLUSTER.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    @Tag("smoke")
    void recordsOfSeveralTopicsAreCommittedThroughAnyBroker() {
        create("orders", 3);
        create("payments", 1);
        for (int broker = 1; broker <= 3; broker++) {
            var orders = TransactTopic.newBuilder()
                    .setTopic("orders")
                    .addRecords(record("b" + broker).setPartition(2))
                    .addRecords(record("a" + broker).setPartition(0));

            TransactResponse response =
                    transact(broker, request("shop", broker, orders, topic("payments", "p" + broker)));

            long offset = 2L * (broker - 1); // each transaction also appends a marker
            assertThat(response.getResultsList())
                    .map(result -> result.getPartition() + "@" + result.getOffset())
                    .containsExactly("2@" + offset, "0@" + offset, "0@" + offset);
        }
        assertThat(awaitValues("orders", 6)).containsExactlyInAnyOrder("a1", "a2", "a3", "b1", "b2", "b3");
        assertThat(awaitValues("payments", 3)).containsExactly("p1", "p2", "p3");
    }

    @Test
    void theLargestRequestKeepsItsOrderAcrossBatches() {
        create("large", 1);
        String[] values =
                IntStream.range(0, 10_000).mapToObj(n -> n + "x".repeat(200)).toArray(String[]::new);

        transact(2, request("large", 0, topic("large", values)));

        assertThat(awaitValues("large", values.length)).containsExactly(values);
    }

    @Test
    void aSequenceCommitsOnce() {
        create("retried", 1);
        var request = request("retried", 5, topic("retried", "first"));
        assertThat(transact(1, request).getDuplicate()).isFalse();

        assertThat(transact(2, request.setTimeoutMs(20_000)))
                .isEqualTo(TransactResponse.newBuilder().setDuplicate(true).build());
        assertRejected(
                request("retried", 5, topic("retried", "other")), ErrorCode.INVALID_REQUEST, "different content");
        assertRejected(
                request("retried", 4, topic("retried", "old")),
                ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                "sequence 4 is below 5");
        transact(3, request("retried", Long.MAX_VALUE, topic("retried", "last")));

        assertThat(awaitValues("retried", 2)).containsExactly("first", "last");
    }

    @Test
    void aRecordThatOneLeaderRejectsAbortsAllOthersAndFreesTheSequence() {
        create("accepting", 1);
        create("rejecting", 1);
        var invalid = TransactTopic.newBuilder()
                .setTopic("rejecting")
                .addRecords(record("late").setTimestampMs(LATER_THAN_ALLOWED_MS));

        // The transaction's timeout exceeds the test's, so only an abort can let readers pass it.
        assertRejected(
                request("aborted", 1, topic("accepting", "aborted"), invalid).setTimeoutMs(300_000),
                ErrorCode.INVALID_TIMESTAMP,
                "topic 'rejecting', partition 0");
        publish("accepting", "plain");
        assertThat(awaitValues("accepting", 1)).containsExactly("plain");

        transact(1, request("aborted", 1, topic("accepting", "committed")));
        assertThat(awaitValues("accepting", 2)).containsExactly("plain", "committed");
    }

    @Test
    void concurrentCopiesOfARequestCommitItOnce() {
        create("raced", 1);
        create("raced-too", 1);
        List<String> expected = new ArrayList<>();
        for (int sequence = 0; sequence < 10; sequence++) {
            String value = "v" + sequence;
            TransactRequest request = request("raced", sequence, topic("raced", value), topic("raced-too", value))
                    .build();
            var calls = IntStream.rangeClosed(1, 3)
                    .mapToObj(broker -> StreamServiceGrpc.newFutureStub(
                                    client(broker).channel())
                            .transact(request))
                    .toList();
            int commits = 0;
            for (var call : calls) {
                try {
                    commits += Futures.getUnchecked(call).getDuplicate() ? 0 : 1;
                } catch (UncheckedExecutionException fenced) {
                    assertThat(StatusErrors.ofFailure(fenced).outcome()).isEqualTo(Outcome.NOT_APPLIED);
                }
            }
            assertThat(transact(1, request.toBuilder()).getDuplicate()).isEqualTo(commits == 1);
            assertThat(commits).isLessThanOrEqualTo(1);
            expected.add(value);
        }
        assertThat(awaitValues("raced", 10)).isEqualTo(expected);
        assertThat(awaitValues("raced-too", 10)).isEqualTo(expected);
    }

    @Test
    void aCallWaitsForAnOfflinePartitionUntilItsTimeout() {
        create("online", 1);
        TopicDescription spread = CLUSTER.createTopic(new NewTopic("spread", 3, 1));
        int onBroker3 = IntStream.range(0, 3)
                .filter(n -> spread.partitions().get(n).replicas().contains(3))
                .findFirst()
                .orElseThrow();
        var offline = TransactTopic.newBuilder()
                .setTopic("spread")
                .addRecords(record("v").setPartition(onBroker3));
        var request = request("patient", 1, topic("online", "v"), offline);
        transact(1, request("patient", 0, topic("online", "before")));
        CLUSTER.stop(3);
        Future<TransactResponse> waiting;
        try {
            assertRejected(request.setTimeoutMs(1_000), ErrorCode.REQUEST_TIMED_OUT, "");
            waiting = StreamServiceGrpc.newFutureStub(client(2).channel())
                    .transact(request.setTimeoutMs(100_000).build());
        } finally {
            CLUSTER.startInOrder(3);
            CLUSTER.awaitFullIsr();
        }

        assertThat(Futures.getUnchecked(waiting).getResultsCount()).isEqualTo(2);
        assertThat(awaitValues("online", 2)).containsExactly("before", "v");
        assertThat(awaitValues("spread", 1)).containsExactly("v");
    }

    @Test
    void invalidRequestsAreRejectedBeforeAnythingIsWritten() {
        create("strict", 1);
        var valid = request("strict", 1, topic("strict", "v"));
        Map<String, TransactRequest.Builder> invalid = new LinkedHashMap<>();
        invalid.put("the request is empty", request("strict", 1, topic("strict")));
        invalid.put("set both transactional_id and sequence", valid.clone().clearSequence());
        invalid.put("set both", valid.clone().clearTransactionalId());
        invalid.put(
                "with ack_tokens, you may omit both",
                valid.clone().clearTransactionalId().clearSequence());
        invalid.put("sequence is -1", valid.clone().setSequence(-1));
        invalid.put("32768 bytes; use 1 to 32767", valid.clone().setTransactionalId("x".repeat(32_768)));
        invalid.put("timeout_ms -1", valid.clone().setTimeoutMs(-1));
        invalid.put("timeout_ms 300001", valid.clone().setTimeoutMs(300_001));
        invalid.put("'strict' is listed twice", valid.clone().addTopics(topic("strict", "v")));
        invalid.put("topic is missing", valid.clone().addTopics(topic("", "v")));
        invalid.put(
                "101 topics; send at most 100",
                valid.clone().addAllTopics(Collections.nCopies(100, topic("t").build())));
        invalid.put(
                "10001 records; send at most 10000",
                valid.clone()
                        .addTopics(topic("t")
                                .addAllRecords(
                                        Collections.nCopies(10_000, record("v").build()))));
        invalid.put(
                "1001 ack_tokens; send at most 1000", valid.clone().addAllAckTokens(Collections.nCopies(1_001, "")));
        for (String token : List.of("", "not base64!", "A".repeat(100))) {
            assertRejected(valid.clone().addAckTokens(token), ErrorCode.INVALID_REQUEST, "ack token 0 is malformed");
        }
        invalid.forEach((message, request) -> assertRejected(request, ErrorCode.INVALID_REQUEST, message));
        assertRejected(
                valid.clone().addTopics(topic("absent", "v")),
                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                "'absent' does not exist");
        assertRejected(
                request("strict", 1, topic("strict").addRecords(record("v").setPartition(1))),
                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                "has no partition 1");
        assertRejected(
                request("strict", 1, topic("strict", "v", "x".repeat(2 << 20))),
                ErrorCode.MESSAGE_TOO_LARGE,
                "topic 'strict', record 1");
        assertRejected(
                valid.clone().addTopics(topic("__transaction_state", "v")),
                ErrorCode.INVALID_TOPIC_EXCEPTION,
                "is internal");

        assertThat(transact(1, valid).getResults(0).getOffset()).isZero();
    }

    @Test
    void onlyATransactionCommitsTheRecordsOfATransactionalStream() {
        create("in", 1);
        create("out", 1);
        publish("in", "a", "b");
        try (var acked = subscribe(1, "in", UnaryOperator.identity())) {
            acked.awaitRecords(2);
            acked.ackAll();
            acked.leave();
            assertRejected(acking(acked, 0).addTopics(topic("out", "zombie")), ErrorCode.UNKNOWN_MEMBER_ID, "");
        }
        try (var stream = subscribe(2, "in", UnaryOperator.identity())) {
            assertThat(stream.awaitRecords(2).get(0).getOffset()).isZero();
            var request = acking(stream, 0).addTopics(topic("out", "A", "B"));

            assertThat(transact(3, request).getDuplicate()).isFalse();
            assertThat(transact(1, request).getDuplicate()).isTrue();
            assertRejected(
                    request.setTransactionalId("another").setSequence(1),
                    ErrorCode.OFFSET_MISMATCH,
                    "already committed");
        }
        awaitCommitted("in", 2);
        publish("out", "end");
        assertThat(awaitValues("out", 3)).containsExactly("A", "B", "end");
    }

    @Test
    void tokensMustFollowEachOtherAndAcksOpenTheWindow() {
        create("steps", 1);
        publish("steps", "0", "1", "2", "3");
        try (var stream = subscribe(
                1, "steps", subscribe -> subscribe.setMaxBatchRecords(1).setMaxUnackedRecords(3))) {
            stream.awaitRecords(3);
            assertRejected(acking(stream, 1), ErrorCode.OFFSET_MISMATCH, "earlier records are not committed");
            assertRejected(acking(stream, 0, 2), ErrorCode.INVALID_REQUEST, "ack token 1 does not follow");

            transact(2, acking(stream, 0, 1));
            transact(3, acking(stream, 2));
            awaitCommitted("steps", 3);
            assertThat(stream.records()).hasSize(3);
            stream.ackAll();
            stream.awaitRecords(4);
            assertThat(stream.deliveries()).allMatch(delivery -> delivery.getCommittedDeliveryId() == 0);
        }
    }

    @Test
    void aTransactionalStreamCommitsTrailingMarkersButNeverPassesAnUncommittedRecord() {
        create("marked", 1);
        transact(1, request("marked", 1, topic("marked", "a")));
        try (var stream = subscribe(1, "marked", UnaryOperator.identity())) {
            stream.awaitRecords(1);
            transact(2, acking(stream, 0));
            stream.ackAll();
            awaitCommitted("marked", 2);

            long end = appendAborted("marked");
            awaitCommitted("marked", end);

            publish("marked", "b");
            stream.awaitRecords(2);
            transact(2, acking(stream, 1));
            publish("marked", "acked without a transaction");
            stream.awaitRecords(3);
            stream.ackAll();
            appendAborted("marked");
            publish("marked", "last");
            stream.awaitRecords(4);
            stream.leave();
            awaitCommitted("marked", end + 1);
        }
    }

    @Test
    void aTokenIsRejectedOnceItsPartitionHasMoved() {
        create("moving", 2);
        client(1)
                .streams()
                .publish(PublishRequest.newBuilder()
                        .setTopic("moving")
                        .addRecords(record("a").setPartition(0))
                        .addRecords(record("b").setPartition(1))
                        .build());
        try (var first = subscribe(1, "moving", subscribe -> subscribe.setMaxBatchRecords(1))) {
            first.awaitRecords(2);
            try (var second = subscribe(2, "moving", UnaryOperator.identity())) {
                first.ackAll();
                int moved = second.awaitRecords(1).get(0).getPartition();
                int ofMoved = first.records().get(0).getPartition() == moved ? 0 : 1;

                assertRejected(acking(first, ofMoved), ErrorCode.STALE_MEMBER_EPOCH, "moving-" + moved);
                transact(1, acking(first, 1 - ofMoved));
                transact(1, acking(second, 0));
                awaitCommitted("moving", 2);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Position.class,
            names = {"POSITION_EARLIEST", "POSITION_LATEST"})
    void tokensContinueFromAResetOfAnOffsetThatIsOutOfRange(Position position) {
        String name = "reset-" + position.getNumber();
        create(name, 1);
        CLUSTER.createOffsetsTopic();
        var results =
                CLUSTER.admin().groups().alterConsumerGroupOffsets(name, Map.of(new TopicPartition(name, 0), 500L));
        assertThat(results).hasSize(1);
        awaitCommitted(name, 500);
        try (var stream = subscribe(2, name, subscribe -> subscribe.setPosition(position))) {
            awaitCommitted(name, 0);
            publish(name, "v");
            stream.awaitRecords(1);

            transact(1, acking(stream, 0));
            awaitCommitted(name, 1);
        }
    }

    @Test
    void theAckTokenFitsIntoMaxMessageBytes() {
        String name = "n".repeat(200);
        create(name, 1);
        publish(name, Collections.nCopies(20, "v".repeat(100)).toArray(String[]::new));
        try (var stream = subscribe(1, name, subscribe -> subscribe.setMaxMessageBytes(1_024))) {
            stream.awaitRecords(20);
            assertThat(stream.deliveries()).allMatch(delivery -> delivery.getSerializedSize() <= 1_024);
        }
    }

    @Test
    void aclsAreCheckedForTheCallersAddress() {
        create("guarded", 1);
        create("open", 1);
        publish("guarded", "v");
        try (var stream = subscribe(1, "guarded", UnaryOperator.identity())) {
            stream.awaitRecords(1);
            deny(
                    Resource.topic("guarded"),
                    AclOperation.WRITE,
                    request("acl", 1, topic("open", "v"), topic("guarded", "v")),
                    ErrorCode.TOPIC_AUTHORIZATION_FAILED);
            deny(
                    Resource.group("guarded"),
                    AclOperation.READ,
                    acking(stream, 0).addTopics(topic("open", "v")),
                    ErrorCode.GROUP_AUTHORIZATION_FAILED);
            deny(
                    Resource.transactionalId("acl"),
                    AclOperation.WRITE,
                    request("acl", 1, topic("open", "v")),
                    ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        }
        publish("open", "end");
        assertThat(awaitValues("open", 1)).containsExactly("end");
    }

    @Test
    void httpRunsTheSameTransactions() throws Exception {
        create("web", 1);
        create("web-too", 1);
        String body = "{'transactional_id':'web','sequence':1,'topics':[{'topic':'web','records':[{'value':'a'}]},"
                + "{'topic':'web-too','records':[{'value_base64':'Yg=='}]}]}";

        assertThat(post(1, body, 200).at("/results/1/offset").asLong(-1)).isZero();
        assertThat(post(2, body, 200).get("duplicate").asBoolean()).isTrue();
        assertThat(post(3, body.replace(":1,", ":0,"), 409).at("/error/outcome").asText())
                .isEqualTo("NOT_APPLIED");
        assertThat(post(1, body.replace("web-too", "absent"), 404).toString()).contains("absent");
        assertThat(post(1, "{'topics':[{'name':'web'}]}", 400).toString())
                .contains("/topics/0/name", "use topic, records");
        assertThat(post(1, "{'ack_tokens':['x']}", 400).toString()).contains("malformed");
        assertThat(post(1, "{'topics':[" + "{},".repeat(100) + "{}]}", 400).toString())
                .contains("more than 100 topics");
        assertThat(awaitValues("web", 1)).containsExactly("a");
        assertThat(awaitValues("web-too", 1)).containsExactly("b");
    }

    @Test
    void bytesCountAgainstTheProducerQuota() throws Exception {
        create("metered", 1);
        var quota = new QuotaKey("", "greedy", QuotaKey.Type.PRODUCER_BYTE_RATE);
        CLUSTER.admin().security().alterQuotas(Map.of(quota, OptionalLong.of(1_000)));
        Metadata greedy = new Metadata();
        greedy.put(Metadata.Key.of("flotilla-client-id", Metadata.ASCII_STRING_MARSHALLER), "greedy");
        create("after-quota", 1); // once its replicas are online, every broker has applied the quota too

        client(1)
                .streams()
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(greedy))
                .transact(request("metered", 1, topic("metered", "x".repeat(500_000)))
                        .build());

        HttpRequest next = HttpRequest.newBuilder(
                        URI.create("http://" + CLUSTER.layout().http(1) + "/v1/transactions"))
                .header("Flotilla-Client-Id", "greedy")
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(next, HttpResponse.BodyHandlers.ofString())
                        .statusCode())
                .isEqualTo(429);
    }

    /** Posts JSON that is written with single quotes, and checks the response against the OpenAPI file. */
    private static JsonNode post(int broker, String body, int status) throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        URI api = URI.create("http://" + CLUSTER.layout().http(broker) + "/v1/");
        var spec = new HttpApiSpec(http.send(
                        HttpRequest.newBuilder(api.resolve("openapi.yaml")).build(),
                        HttpResponse.BodyHandlers.ofString())
                .body());
        String json = body.replace('\'', '"');
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(api.resolve("transactions"))
                        .POST(HttpRequest.BodyPublishers.ofString(json))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        if (status == 200) {
            spec.checkRequest("/v1/transactions", new ObjectMapper().readTree(json));
        }
        JsonNode result = new ObjectMapper().readTree(response.body());
        spec.checkResponse("POST", "/v1/transactions", status, result);
        return result;
    }

    /** Denies an operation to this host only, and expects that the request then fails on every broker. */
    private void deny(Resource resource, AclOperation operation, TransactRequest.Builder request, ErrorCode code) {
        var pattern = new ResourcePattern(resource.type(), false, resource.name());
        CLUSTER.admin()
                .security()
                .createAcls(List.of(
                        new Acl(pattern, Acl.ANY_USER, Acl.ANY_HOST, AclOperation.ALL, true),
                        new Acl(pattern, "User:ANONYMOUS", "127.0.0.1", operation, false)));
        String later = "after-" + code;
        create(later, 1); // once its replicas are online, every broker has applied the ACLs too
        for (int broker = 1; broker <= 3; broker++) {
            assertThat(failure(broker, request).code()).isEqualTo(code);
        }
    }

    /** Appends an aborted record and its marker to a topic of one partition, and returns the new end offset. */
    private long appendAborted(String name) {
        try (var open = new OpenTransaction(client(1), "aborts-" + name)) {
            return open.append(CLUSTER.address(CLUSTER.leader(name, 0)), name, "aborted") + 2;
        }
    }

    private ConsumeStream subscribe(int broker, String topicAndGroup, UnaryOperator<Subscribe.Builder> settings) {
        return new ConsumeStream(
                client(broker).channel(),
                settings.apply(Subscribe.newBuilder()
                        .setGroup(topicAndGroup)
                        .addTopics(topicAndGroup)
                        .setMaxBatchRecords(500)
                        .setTransactional(true)));
    }

    /** A request with the tokens of these deliveries, counted from 0. */
    private static TransactRequest.Builder acking(ConsumeStream stream, int... deliveries) {
        TransactRequest.Builder request = TransactRequest.newBuilder().setTimeoutMs(30_000);
        IntStream.of(deliveries)
                .forEach(index ->
                        request.addAckTokens(stream.deliveries().get(index).getAckToken()));
        return request;
    }

    private static void awaitCommitted(String group, long sum) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            var offsets =
                    CLUSTER.admin().groups().listConsumerGroupOffsets(group).values();
            return !offsets.isEmpty()
                            && offsets.stream()
                                            .mapToLong(offset -> offset.offset())
                                            .sum()
                                    == sum
                    ? ""
                    : group + " has committed " + offsets;
        });
    }

    /** The committed values of a topic, once there are at least this many. */
    private List<String> awaitValues(String name, int count) {
        List<String> values = new ArrayList<>();
        Await.until(count + " records in " + name, TIMEOUT, () -> {
            values.clear();
            client(1)
                    .streams()
                    .read(ReadRequest.newBuilder()
                            .setTopic(name)
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> values.add(record.getValue().toStringUtf8())));
            return values.size() >= count;
        });
        return values;
    }

    private void assertRejected(TransactRequest.Builder request, ErrorCode code, String message) {
        FlotillaError error = failure(1, request);
        assertThat(error.code()).as(error.toString()).isEqualTo(code);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(error.message()).contains(message);
    }

    private FlotillaError failure(int broker, TransactRequest.Builder request) {
        StatusRuntimeException failure =
                catchThrowableOfType(StatusRuntimeException.class, () -> transact(broker, request));
        assertThat(failure).as("the failure of the call").isNotNull();
        return StatusErrors.ofFailure(failure);
    }

    private TransactResponse transact(int broker, TransactRequest.Builder request) {
        return client(broker).streams().transact(request.build());
    }

    private void publish(String name, String... values) {
        var request = PublishRequest.newBuilder()
                .setTopic(name)
                .addAllRecords(topic(name, values).getRecordsList());
        assertThat(client(1).streams().publish(request.build()).hasError()).isFalse();
    }

    private StubClient client(int broker) {
        return clients.computeIfAbsent(broker, id -> new StubClient(CLUSTER.address(id)));
    }

    private static void create(String name, int partitions) {
        CLUSTER.createTopic(new NewTopic(name, partitions, 3));
    }

    private static TransactRequest.Builder request(String id, long sequence, TransactTopic.Builder... topics) {
        var request = TransactRequest.newBuilder()
                .setTransactionalId(id)
                .setSequence(sequence)
                .setTimeoutMs(30_000);
        List.of(topics).forEach(request::addTopics);
        return request;
    }

    private static TransactTopic.Builder topic(String name, String... values) {
        TransactTopic.Builder topic = TransactTopic.newBuilder().setTopic(name);
        List.of(values).forEach(value -> topic.addRecords(record(value)));
        return topic;
    }

    private static PublishRecord.Builder record(String value) {
        return PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(value));
    }
}
