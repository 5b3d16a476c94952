package io.flotilla.system.schema;

import static io.flotilla.system.schema.JsonClient.AVRO;
import static io.flotilla.system.schema.JsonClient.framed;
import static io.flotilla.system.schema.JsonClient.json;
import static io.flotilla.system.schema.JsonClient.order;
import static io.flotilla.system.schema.JsonClient.record;
import static io.flotilla.system.schema.JsonClient.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AcknowledgeResult;
import io.flotilla.proto.v1.Acknowledgement;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.QueueSubscription;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceiveResponse;
import io.flotilla.proto.v1.ReceiveStreamRequest;
import io.flotilla.proto.v1.ReceiveStreamResponse;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.Subscribe;
import io.flotilla.system.support.HttpApiSpec;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.FlotillaCluster;
import io.grpc.stub.BlockingClientCall;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** JSON in and out, over gRPC and HTTP. HTTP bodies are validated against the served OpenAPI file. */
@Timeout(120)
class JsonRecordsTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess()
            .withConfig("offsets.topic.num.partitions", "1")
            .withConfig("transaction.state.log.num.partitions", "1")
            .withConfig("message.max.bytes", "8000000")
            .withConfig("http.api.enable", "true");

    private static final Map<SchemaType, String> ORDER = Map.of(
            SchemaType.SCHEMA_TYPE_AVRO,
            AVRO,
            SchemaType.SCHEMA_TYPE_PROTOBUF,
            "syntax = \"proto3\"; message Order { int32 id = 1; string note = 2; } message Refund { string why = 1; }",
            SchemaType.SCHEMA_TYPE_JSON,
            json("""
                    {'type':'object','additionalProperties':false,
                     'properties':{'id':{'type':'number'},'note':{'type':'string'}}}"""));

    /** One byte of an array's encoding can stand for any number of elements. */
    private static final String NULLS = json("{'type':'array','items':'null'}");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static HttpApiSpec spec;

    private final JsonClient client = new JsonClient(CLUSTER.bootstrapServers());
    private String topic;

    @BeforeAll
    static void loadSpec() throws IOException {
        spec = new HttpApiSpec(
                Scrape.get(CLUSTER.httpAddress(1), "/v1/openapi.yaml").body());
    }

    @BeforeEach
    void createTopic() {
        topic = "t-" + UUID.randomUUID();
        CLUSTER.createTopic(topic, 1);
    }

    @AfterEach
    void close() {
        client.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"SCHEMA_TYPE_AVRO", "SCHEMA_TYPE_PROTOBUF", "SCHEMA_TYPE_JSON"})
    void everyFormatRoundTripsAndPoisonBetweenGoodRecordsKeepsItsBytes(SchemaType type) throws Exception {
        int id = client.register(topic + "-value", type, ORDER.get(type)).getId();
        client.publish(topic, record(order(1, "é😀")), record(id, (byte) 0xFF), record(12_345, (byte) 1));
        http(200, "records", "{'records':[{'value':'plain'},{},{'value_json':{'id':2,'note':'paid'}}]}");

        List<ConsumedRecord> records = client.read(topic, true);

        assertThat(records)
                .extracting(ConsumedRecord::getValueJson)
                .containsExactly(order(1, "é😀"), "", "", "", "", order(2, "paid"));
        assertThat(records).extracting(ConsumedRecord::getSchemaId).containsExactly(id, id, 12_345, 0, 0, id);
        assertThat(records).extracting(ConsumedRecord::hasValue).containsExactly(false, true, true, true, false, false);
        assertThat(records)
                .extracting(record -> record.getDecodeError().startsWith("value: "))
                .containsExactly(false, true, true, false, false, false);
        assertThat(records.get(1).getValue()).isEqualTo(framed(id, (byte) 0xFF));
        assertThat(client.read(topic, false).get(0).getValue().startsWith(framed(id)))
                .isTrue();
        JsonNode page = http(200, "records?decode=true", "").get("records");
        assertThat(page.findValues("value_json"))
                .map(JsonNode::toString)
                .containsExactly(order(1, "é😀"), order(2, "paid"));
        assertThat(page.findValuesAsText("decode_error"))
                .hasSize(2)
                .last()
                .asString()
                .contains("12345");
        assertThat(page.at("/1/value_base64").binaryValue())
                .isEqualTo(framed(id, (byte) 0xFF).toByteArray());
    }

    @ParameterizedTest
    @EnumSource(names = {"SCHEMA_TYPE_AVRO", "SCHEMA_TYPE_PROTOBUF", "SCHEMA_TYPE_JSON"})
    void aMismatchRejectsTheWholeRequestWithItsIndexAndPath(SchemaType type) throws Exception {
        client.register(topic + "-value", type, ORDER.get(type));

        assertRejected(
                request(topic, record(order(1, "ok")), record(json("{'id':2,'note':[7]}"))),
                "INVALID_RECORD",
                "record 1: value_json",
                "note");
        assertThat(http(400, "records", "{'records':[{'value':'v'},{'value_json':{'id':1,'colour':'red'}}]}")
                        .toString())
                .contains("INVALID_RECORD", "record 1: value_json", "colour");
        assertThat(client.read(topic, false)).isEmpty();
    }

    @Test
    void fieldsThatContradictEachOtherAreRejected() throws Exception {
        assertRejected(request(topic, record("{}")), "SUBJECT_NOT_FOUND", "record 0", topic + "-value");
        int id = client.register(topic + "-value", AVRO);
        String token = client.stubs
                .streams()
                .createProducerToken(
                        CreateProducerTokenRequest.newBuilder().setTopic(topic).build())
                .getProducerToken();

        assertRejected(request(topic, record("{}").setValue(ByteString.EMPTY)), "both value and value_json");
        assertRejected(request(topic, record(id).setSchemaId(id)), "schema_id and message_name describe value_json");
        assertRejected(request(topic, record(id).setKeyMessageName("M")), "describe key_json");
        assertRejected(request(topic, record("{}").setSchemaId(-1)), "schema_id is -1");
        assertRejected(request(topic, record("{}").setSchemaId(9)), "SCHEMA_NOT_FOUND");
        assertRejected(request(topic, record("{")), "INVALID_RECORD");
        assertRejected(request("missing", record("{}")), "UNKNOWN_TOPIC_OR_PARTITION");
        assertRejected(
                request(topic, record(order(1, ""))).setProducerToken(token).setSequence(0), "schema_id is missing");
        http(400, "records", "{'records':[{'value':'v','value_json':{'id':1}}]}");
        http(400, "records?decode=yes", "");
        assertThat(client.read(topic, false)).isEmpty();
    }

    @Test
    @Tag("smoke")
    void avroIsStoredAsConfluentsSerializersDoWithPlainUnionsAndDefaults() throws Exception {
        int id = client.register(topic + "-value", AVRO);
        int keyId = client.register(topic + "-key", json("'string'"));

        http(200, "records", """
                {'records':[{'key_json':'k','value_json':{'id':7,'note':'a'},'headers':[{'key':'h'}],'timestamp_ms':5},
                  {'value_json':{'id':7,'note':null}}, {'value_json':{'id':7},'schema_id':%d}]}""".formatted(id));

        List<ConsumedRecord> stored = client.read(topic, false);
        assertThat(stored)
                .extracting(ConsumedRecord::getValue)
                .containsExactly(
                        framed(id, new byte[] {14, 2, 2, 'a'}),
                        framed(id, new byte[] {14, 0}),
                        framed(id, new byte[] {14, 0}));
        assertThat(stored.get(0).getKey()).isEqualTo(framed(keyId, new byte[] {2, 'k'}));
        String key =
                Base64.getEncoder().encodeToString(stored.getFirst().getKey().toByteArray());
        assertThat(http(200, "records?decode=true", "").at("/records/0").toString())
                .isEqualTo(json("{'partition':0,'offset':0,'timestamp_ms':5,'key_schema_id':" + keyId + ",'schema_id':"
                        + id
                        + ",'key_json':'k','stored_key_base64':'" + key
                        + "','value_json':{'id':7,'note':'a'},'headers':[{'key':'h','value':null}]}"));
    }

    @Test
    void aKeyKeepsItsBytesWhenItsSubjectGainsAVersion() throws Exception {
        int first = client.register(topic + "-key", AVRO);
        http(200, "records", "{'records':[{'key_json':{'id':7},'value':'v'}]}");
        client.register(topic + "-key", AVRO.replace("\"fields\"", json("'doc':'An order','fields'")));

        http(200, "records", "{'records':[{'key_json':{'id':7}}]}");

        ByteString key = framed(first, new byte[] {14, 0});
        assertThat(client.read(topic, false)).extracting(ConsumedRecord::getKey).containsExactly(key, key);
    }

    @Test
    void aDecodedProtobufRecordNamesItsMessages() throws Exception {
        String events = "syntax = \"proto3\"; package shop; message Created { int32 id = 1; }"
                + " message Cancelled { int32 id = 1; message Key { int32 id = 1; } }";
        client.register(topic + "-value", SchemaType.SCHEMA_TYPE_PROTOBUF, events);
        client.register(topic + "-key", SchemaType.SCHEMA_TYPE_PROTOBUF, events);
        http(200, "records", """
                {'records':[{'value_json':{'id':1}},
                  {'value_json':{'id':1},'message_name':'Cancelled','key_json':{},'key_message_name':'Key'}]}""");

        JsonNode page = http(200, "records?decode=true", "");

        assertThat(page.findValuesAsText("message_name")).containsExactly("shop.Created", "shop.Cancelled");
        assertThat(page.findValuesAsText("key_message_name")).containsExactly("shop.Cancelled.Key");
    }

    @Test
    void aMessageNameCountsTowardsTheSizeOfTheResponse() {
        String name = "M".repeat(250);
        String text = "syntax = \"proto3\"; message " + name + " { string s = 1; }";
        client.register(topic + "-value", SchemaType.SCHEMA_TYPE_PROTOBUF, text);
        client.publish(topic, record(json("{'s':'" + "x".repeat(70_000) + "'}")));
        var read = ReadRequest.newBuilder().setTopic(topic).setDecode(true);
        int fullBytes = client.read(topic, true).get(0).getSerializedSize();

        assertThat(client.read(read.setMaxMessageBytes(fullBytes + 50)))
                .flatMap(ReadResponse::getRecordsList)
                .singleElement()
                .satisfies(record -> {
                    assertThat(record.getMessageName()).isEmpty();
                    assertThat(record.getDecodeError()).startsWith("value: its JSON has");
                });
    }

    @Test
    void aRetryStoresNothingTwiceAlthoughTheSubjectHasChanged() throws Exception {
        int id = client.register(topic + "-value", AVRO);
        String body = "{'producer_token':" + http(200, "producer-tokens", "{}").get("producer_token")
                + ",'sequence':0,'records':[{'value_json':{'id':1},'schema_id':" + id + "}]}";
        http(200, "records", body);
        int next = client.register(
                topic + "-value", AVRO.replace("}]}", json("},{'name':'n','type':'int','default':3}]}")));

        assertThat(http(200, "records", body).at("/results/0/duplicate").asBoolean())
                .isTrue();
        client.publish(topic, record(json("{'id':2}")));

        assertThat(client.read(topic, true))
                .extracting(ConsumedRecord::getSchemaId)
                .containsExactly(id, next);
    }

    @Test
    void aTransactionNeedsTheIdAndStoresNothingOnAMismatch() throws Exception {
        int id = client.register(topic + "-value", AVRO);
        Function<String, String> body = fields -> "{'transactional_id':'" + topic
                + "','sequence':1,'topics':[{'topic':'" + topic + "','records':[{'value':'plain'},{" + fields + "}]}]}";
        String good = body.apply("'value_json':{'id':1,'note':'a'},'schema_id':" + id);

        assertThat(http(400, "/v1/transactions", body.apply("'value_json':{'id':1}"))
                        .toString())
                .contains("topic '" + topic + "', record 1: schema_id is missing");
        assertThat(http(400, "/v1/transactions", body.apply("'value_json':{},'schema_id':" + id))
                        .toString())
                .contains("INVALID_RECORD", "NOT_APPLIED");
        assertThat(http(200, "/v1/transactions", good).at("/results/1/offset").asInt())
                .isEqualTo(1);
        assertThat(http(200, "/v1/transactions", good).get("duplicate").asBoolean())
                .isTrue();

        assertThat(http(200, "records?decode=true&isolation_level=read_uncommitted", "")
                        .findValues("value_json"))
                .map(JsonNode::toString)
                .containsExactly(order(1, "a"));
    }

    @Test
    void aHeaderNamesTheSchemaAndItsMessage() {
        SchemaVersion version = client.register(
                topic + "-value", SchemaType.SCHEMA_TYPE_PROTOBUF, ORDER.get(SchemaType.SCHEMA_TYPE_PROTOBUF));
        UUID guid = UUID.fromString(version.getGuid());
        ByteBuffer header = ByteBuffer.allocate(19)
                .put((byte) 1)
                .putLong(guid.getMostSignificantBits())
                .putLong(guid.getLeastSignificantBits())
                .put(new byte[] {2, 2});

        client.publish(
                topic,
                PublishRecord.newBuilder()
                        .setValue(ByteString.copyFrom(new byte[] {10, 1, 'x'}))
                        .addHeaders(Header.newBuilder()
                                .setKey(SchemaKey.VALUE_HEADER)
                                .setValue(ByteString.copyFrom(header.flip()))),
                record(json("{'why':'x'}")).setMessageName("Refund"));

        assertThat(client.read(topic, true)).hasSize(2).allSatisfy(record -> {
            assertThat(record.getValueJson()).isEqualTo(json("{'why':'x'}"));
            assertThat(record.getSchemaId()).isEqualTo(version.getId());
            assertThat(record.getHeadersList())
                    .as("a result must not inherit the schema")
                    .isEmpty();
        });
    }

    @Test
    void httpKeepsEveryDigitOfANumber() throws Exception {
        client.register(topic + "-value", SchemaType.SCHEMA_TYPE_JSON, "{}");
        String numbers = "[9007199254740993,0.1000000000000000055511151231257827,1.10,123456789012345678901234567890]";

        http(200, "records", "{'records':[{'value_json':" + numbers + "}]}");

        assertThat(Scrape.get(CLUSTER.httpAddress(1), "/v1/topics/" + topic + "/records?decode=true")
                        .body())
                .contains(numbers);
    }

    @Test
    void searchesTailsAndLargeRecordsUseTheJson() throws Exception {
        client.register(topic + "-value", AVRO);
        String large = order(2, "😀é\\n".repeat(300_000));
        client.publish(
                topic,
                record(order(41, "a")),
                record(large).addHeaders(Header.newBuilder().setKey("h")));

        assertThat(http(200, "records?contains=%22id%22:41", "").get("records")).isEmpty();
        assertThat(http(200, "records?contains=%22id%22:41&decode=true", "").findValuesAsText("offset"))
                .containsExactly("0");
        JsonNode page = http(200, "records?decode=true&offset=1", "");
        assertThat(page.at("/records/0/value_json").equals(JSON.readTree(large)))
                .isTrue();
        assertThat(page.at("/records/0/headers/0/key").asText()).isEqualTo("h");
        assertThat(http(200, "newest?decode=true", "").get("records").asInt()).isEqualTo(1);
        String events = HTTP.send(
                        httpRequest("records?decode=true&max_records=1")
                                .header("Accept", "text/event-stream")
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
        assertThat(events).contains("\"value_json\":" + order(41, "a"));
    }

    @Test
    void aStreamKeepsTheOrderOfJsonAndPlainRequests() throws Exception {
        client.register(topic + "-value", AVRO);
        BlockingClientCall<PublishRequest, PublishResponse> call =
                blockingStub().publishStream();

        for (int i = 0; i < 300; i++) {
            call.write(request(topic, i % 3 == 0 ? record(order(i, "")) : i % 3 == 1 ? record(0) : record("{}"))
                    .build());
        }

        for (int i = 0; i < 300; i++) {
            PublishResponse response = call.read();
            assertThat(response.hasError()).isEqualTo(i % 3 == 2);
            if (i % 3 != 2) {
                assertThat(response.getResults(0).getOffset()).isEqualTo(i - i / 3);
            }
        }
        call.halfClose();
    }

    @Test
    void consumeFitsExpandedRecordsIntoItsMessagesAndCommitsThem() throws Exception {
        publishExpanding();
        BlockingClientCall<ConsumeRequest, ConsumeResponse> call =
                blockingStub().consume();
        call.write(ConsumeRequest.newBuilder()
                .setSubscribe(Subscribe.newBuilder()
                        .setGroup(topic)
                        .addTopics(topic)
                        .setDecode(true)
                        .setMaxMessageBytes(2_000))
                .build());

        List<ConsumedRecord> records = new ArrayList<>();
        long delivered = 0;
        ConsumeResponse response;
        do {
            response = call.read();
            assertThat(response.getSerializedSize()).isLessThanOrEqualTo(2_000);
            records.addAll(response.getRecordsList());
            delivered = Math.max(delivered, response.getDeliveryId());
            call.write(
                    ConsumeRequest.newBuilder().setAck(response.getDeliveryId()).build());
        } while (records.size() < 41 || response.getCommittedDeliveryId() < delivered);
        call.halfClose();

        assertExpanded(records);
        assertThat(http(200, "/v1/groups/" + topic, "").findValuesAsText("offset"))
                .containsExactly("41");
    }

    @Test
    void jobsThatDoNotFitAResponseAreReturnedWithoutCountingADelivery() {
        publishExpanding();
        var request = ReceiveRequest.newBuilder()
                .setGroup(topic)
                .setMaxRecords(100)
                .setWaitMs(20_000)
                .setMaxMessageBytes(2_000)
                .setCompact(true)
                .setDecode(true);

        List<ReceivedRecord> jobs = new ArrayList<>();
        while (jobs.size() < 41) {
            ReceiveResponse response = client.stubs.streams().receive(request.build());
            assertThat(response.getSerializedSize()).isLessThanOrEqualTo(2_000);
            jobs.addAll(response.getRecordsList());
        }

        assertThat(jobs).extracting(ReceivedRecord::getDeliveryCount).containsOnly(1);
        assertExpanded(byOffset(jobs));
    }

    @Test
    void receiveStreamDecodesAndConfirms() throws Exception {
        publishExpanding();
        BlockingClientCall<ReceiveStreamRequest, ReceiveStreamResponse> call =
                blockingStub().receiveStream();
        call.write(ReceiveStreamRequest.newBuilder()
                .setSubscribe(QueueSubscription.newBuilder()
                        .setGroup(topic)
                        .setPrefetch(20)
                        .setMaxMessageBytes(2_000)
                        .setDecode(true))
                .build());

        List<ReceivedRecord> jobs = new ArrayList<>();
        for (int confirmed = 0; confirmed < 41; ) {
            ReceiveStreamResponse response = call.read();
            assertThat(response.getSerializedSize()).isLessThanOrEqualTo(2_000);
            assertThat(response.getResultsList()).noneMatch(AcknowledgeResult::hasError);
            confirmed += response.getResultsCount();
            for (ReceivedRecord job : response.getRecordsList()) {
                jobs.add(job);
                call.write(ReceiveStreamRequest.newBuilder()
                        .addAcknowledgements(Acknowledgement.newBuilder().setReceipt(job.getReceipt()))
                        .build());
            }
        }
        call.halfClose();

        assertThat(jobs).extracting(ReceivedRecord::getDeliveryCount).containsOnly(1);
        assertExpanded(byOffset(jobs));
    }

    @Test
    void jobsOfAQueueArePublishedAndReceivedAsJsonOverHttp() throws Exception {
        http(200, "/v1/queues", "{'name':'mail'}");
        client.register("mail-value", AVRO);
        http(200, "/v1/topics/mail/records", "{'records':[{'value_json':{'id':1,'note':'a'},'delay_ms':1}]}");

        assertThat(http(200, "/v1/receive?decode=true", "{'queues':['mail'],'wait_ms':20000}")
                        .findValues("value_json"))
                .map(JsonNode::toString)
                .containsExactly(order(1, "a"));
    }

    @Test
    void tenTimesEachLimitIsRefusedBesideABystander() throws Exception {
        int nulls = client.register(topic + "-nulls", NULLS);
        int tree = client.register(
                topic + "-value", json("{'type':'record','name':'T','fields':[{'name':'t','type':['null','T']}]}"));
        int padded = client.register(
                topic + "-padded",
                json("{'type':'record','name':'P','fields':[{'name':'p','type':'string','default':'"
                        + "x".repeat(16 << 10) + "'}]}"));
        String deep = "{'t':".repeat(1_000) + "null" + "}".repeat(1_000);
        byte[] deepBytes = new byte[1_001];
        Arrays.fill(deepBytes, 0, 1_000, (byte) 2);
        var done = new AtomicBoolean();
        CompletableFuture<Integer> bystander = startBystander(done);

        try {
            assertRejected(request(topic, record(json(deep))), "INVALID_RECORD", "100");
            assertThat(http(400, "records", "{'records':[{'value_json':" + deep + "}]}")
                            .toString())
                    .contains("100 levels");
            assertRejected(request(topic, record(" ".repeat(5 << 20))), "send at most 4194304");
            assertRejected(
                    request(
                            topic,
                            Stream.generate(() -> record("{}").setSchemaId(padded))
                                    .limit(10_000)
                                    .toArray(PublishRecord.Builder[]::new)),
                    "split the request");
            assertRejected(
                    request(
                            topic,
                            IntStream.rangeClosed(1, 320)
                                    .mapToObj(id -> record("{}").setSchemaId(id))
                                    .toArray(PublishRecord.Builder[]::new)),
                    "more than 32 schemas");
            client.publish(
                    topic,
                    record(tree, deepBytes),
                    record(nulls, nulls(8 << 20)),
                    record(nulls, nulls(1 << 30)),
                    record(nulls, nulls(1)));

            assertThat(client.read(topic, true))
                    .extracting(ConsumedRecord::getDecodeError)
                    .satisfiesExactly(
                            error -> assertThat(error).contains("100"),
                            error -> assertThat(error).contains("4194304"),
                            error -> assertThat(error).contains("4194304"),
                            error -> assertThat(error).isEmpty());
        } finally {
            done.set(true);
        }
        assertThat(bystander.get()).isPositive();
    }

    /** Publishes and reads JSON until it is done, and counts its rounds. */
    private CompletableFuture<Integer> startBystander(AtomicBoolean done) {
        CLUSTER.createTopic("bystander", 1);
        client.register("bystander-value", AVRO);
        return CompletableFuture.supplyAsync(() -> {
            int count = 0;
            try (var other = new JsonClient(CLUSTER.bootstrapServers())) {
                do {
                    other.publish("bystander", record(order(count++, "")));
                    assertThat(other.read("bystander", true)).hasSize(count).allMatch(ConsumedRecord::hasValueJson);
                } while (!done.get());
            }
            return count;
        });
    }

    /** Publishes 41 tiny records with 500 bytes of JSON each, except for offset 20, which has 5,000. */
    private void publishExpanding() {
        int id = client.register(topic + "-value", NULLS);
        client.publish(
                topic,
                IntStream.range(0, 41)
                        .mapToObj(i -> record(id, nulls(i == 20 ? 1_000 : 100)))
                        .toArray(PublishRecord.Builder[]::new));
    }

    private static void assertExpanded(List<ConsumedRecord> records) {
        assertThat(records).hasSize(41);
        for (int i = 0; i < 41; i++) {
            assertThat(records.get(i).getOffset()).isEqualTo(i);
            assertThat(records.get(i).getValueJson()).hasSize(i == 20 ? 0 : 501);
        }
        assertThat(records.get(20).getDecodeError()).contains("5001 bytes", "max_message_bytes");
    }

    private static List<ConsumedRecord> byOffset(List<ReceivedRecord> jobs) {
        return jobs.stream()
                .map(ReceivedRecord::getRecord)
                .sorted(Comparator.comparing(ConsumedRecord::getOffset))
                .toList();
    }

    /** An Avro array of nulls: its length as a zigzag varint, and the end marker. */
    private static byte[] nulls(int count) {
        var bytes = new ByteArrayOutputStream();
        for (long rest = 2L * count; rest > 0; rest >>= 7) {
            bytes.write((int) (rest & 0x7F) | (rest > 0x7F ? 0x80 : 0));
        }
        bytes.write(0);
        return bytes.toByteArray();
    }

    private StreamServiceGrpc.StreamServiceBlockingV2Stub blockingStub() {
        return StreamServiceGrpc.newBlockingV2Stub(client.stubs.channel());
    }

    private void assertRejected(PublishRequest.Builder request, String... texts) {
        assertThatThrownBy(() -> client.stubs.streams().publish(request.build()))
                .extracting(StatusErrors::ofFailure)
                .matches(error -> error.outcome() == Outcome.NOT_APPLIED)
                .asString()
                .contains(texts);
    }

    /** @param path relative to the test's topic, unless it starts with a slash */
    private HttpRequest.Builder httpRequest(String path) {
        String prefix = path.startsWith("/") ? "" : "/v1/topics/" + topic + "/";
        return HttpRequest.newBuilder(URI.create("http://" + CLUSTER.httpAddress(1) + prefix + path));
    }

    /** Sends a GET if there is no body. */
    private JsonNode http(int status, String path, String singleQuoted) throws Exception {
        HttpRequest request = httpRequest(path)
                .method(
                        singleQuoted.isEmpty() ? "GET" : "POST",
                        HttpRequest.BodyPublishers.ofString(json(singleQuoted)))
                .build();
        if (status == 200 && singleQuoted.length() > 2) {
            spec.checkRequest(request.uri().getPath(), JSON.readTree(json(singleQuoted)));
        }
        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response::body).isEqualTo(status);
        JsonNode body = JSON.readTree(response.body());
        spec.checkResponse(request.method(), request.uri().getPath(), status, body);
        return body;
    }
}
