package io.flotilla.system.schema;

import static io.flotilla.system.support.Subjects.avro;
import static io.flotilla.system.support.Subjects.schema;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.AcknowledgeRequest;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RecordBatches;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.Subjects;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Schema validation through every protocol. Broker 2 leads the topics, and the gateway is that of broker 1. */
@Timeout(180)
class SchemaValidationTest {
    private static final String KEYS = "confluent.key.schema.validation";
    private static final String VALUES = "confluent.value.schema.validation";
    private static final String STRATEGY = "confluent.value.subject.name.strategy";
    private static final String PACKAGE = "io.confluent.kafka.serializers.subject.";
    private static final byte[] PLAIN = "{\"id\":7}".getBytes(UTF_8);
    private static final byte[] UNKNOWN = framed(404);

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            3,
            Map.of(
                    "http.api.enable", "true",
                    "schemas.replication.factor", "1",
                    "offsets.topic.num.partitions", "1",
                    "transaction.state.log.num.partitions", "1"));

    private final StubClient gateway = new StubClient(CLUSTER.address(1));
    private final StubClient leader = new StubClient(CLUSTER.address(2));
    private final Admin admin = new Admin(Map.of("bootstrap.servers", CLUSTER.address(3)));

    @AfterEach
    void close() {
        gateway.close();
        leader.close();
        admin.close();
    }

    @ParameterizedTest
    @CsvSource({"none, producer", "lz4, producer", "none, zstd", "gzip, lz4"})
    void kafkaProducerLosesOnlyTheBatchWithAForeignId(String codec, String topicCodec) throws Exception {
        String topic =
                create("kafka-" + codec + "-" + topicCodec, Map.of(VALUES, "true", "compression.type", topicCodec));
        byte[] good = framed(register(topic + "-value", "A").getId());
        int foreign = register(topic + "-key", "B").getId();

        try (var producer = kafka(Map.of("compression.type", codec, "linger.ms", "60000"))) {
            assertThat(send(producer, topic, good, null).get().offset()).isEqualTo(1);
            assertThatThrownBy(send(producer, topic, good, null, framed(foreign))::get)
                    .hasCauseInstanceOf(InvalidRecordException.class)
                    .hasMessageContainingAll("value of record 2 ", "id " + foreign, "'" + topic + "-value'");
            // confluentinc/schema-registry#1494: "missing magic byte" told the user nothing.
            assertThatThrownBy(send(producer, topic, PLAIN)::get)
                    .hasMessageContainingAll("has no schema id", VALUES, "serializer");
            byte[] justRegistered = framed(register(topic + "-value", "C").getId());
            assertThat(send(producer, topic, justRegistered).get().offset()).isEqualTo(2);
        }
    }

    @Test
    void headerWithAGuidOrAnIdReplacesThePrefix() throws Exception {
        String topic = create("headers", Map.of(KEYS, "true", VALUES, "true"));
        int keyId = register("headers-key", "A").getId();
        SchemaVersion value = register("headers-value", "B");
        UUID unknown = new UUID(4, 4);

        try (var producer = kafka(Map.of())) {
            var record = new ProducerRecord<>(topic, PLAIN, UNKNOWN);
            record.headers().add(SchemaKey.KEY_HEADER, framed(keyId));
            record.headers().add(SchemaKey.VALUE_HEADER, framed(UUID.fromString(value.getGuid())));
            assertThat(producer.send(record).get().offset()).isZero();

            var wrong = new ProducerRecord<>(topic, framed(keyId), framed(value.getId()));
            wrong.headers().add(SchemaKey.VALUE_HEADER, framed(unknown));
            assertThatThrownBy(producer.send(wrong)::get).hasMessageContaining("id " + unknown);
            assertThatThrownBy(producer.send(new ProducerRecord<>(topic, framed(value.getId()), null))::get)
                    .hasMessageContainingAll("key of record 0", "'headers-key'");
        }
    }

    @ParameterizedTest
    @CsvSource({"NONE, false", "ZSTD, false", "LZ4, true"})
    void grpcProduceIsValidated(Codec codec, boolean kafkaEncoded) throws IOException {
        String topic = create("grpc-" + codec, Map.of(VALUES, "true"));
        byte[] good = framed(register(topic + "-value", "A").getId());

        ProduceResponse rejected = produce(topic, codec, kafkaEncoded, good, UNKNOWN);

        assertThat(rejected.getError().getCode()).isEqualTo(ErrorCode.INVALID_RECORD.number());
        assertThat(rejected.getError().getMessage()).contains("record 1 ", "id 404", topic + "-value");
        assertThat(produce(topic, codec, kafkaEncoded, good, null).hasError()).isFalse();
    }

    @Test
    void publishTransactAndHttpAreValidated() throws Exception {
        String topic = create("gateway", Map.of(VALUES, "true"));
        byte[] good = framed(register("gateway-value", "A").getId());

        List<CompletableFuture<String>> sharingBatches = IntStream.range(0, 40)
                .mapToObj(i -> CompletableFuture.supplyAsync(
                                () -> "" + (publish(topic, i % 4 == 0 ? UNKNOWN : good) >= 0),
                                task -> new Thread(task).start())
                        .exceptionally(Throwable::getMessage))
                .toList();
        for (int i = 0; i < sharingBatches.size(); i++) {
            assertThat(sharingBatches.get(i).join()).contains(i % 4 == 0 ? "id 404" : "true");
        }
        assertThatThrownBy(() -> transact(topic, UNKNOWN)).hasMessageContainingAll("INVALID_ARGUMENT", "id 404");
        assertThat(transact(topic, good)).isGreaterThanOrEqualTo(30);

        var request = HttpRequest.newBuilder(
                        URI.create("http://" + CLUSTER.layout().http(1) + "/v1/topics/gateway/records"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"records\":[{\"value\":\"text\"}]}"));
        HttpResponse<String> response =
                HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
        assertThat(response.body()).contains("INVALID_RECORD", "has no schema id");
    }

    @Test
    void deletedVersionStopsPassingAndValidationCanBeTurnedOff() {
        String topic = create("deleted", Map.of(VALUES, "true"));
        byte[] value = framed(register("deleted-value", "A").getId());
        publish(topic, value);

        admin.schemas()
                .delete(DeleteSchemasRequest.newBuilder()
                        .setSubject("deleted-value")
                        .build());
        Await.until("the deleted version is rejected", () -> !passes(topic, value));

        configure(topic, VALUES, "false");
        Await.until("anything passes", () -> passes(topic, PLAIN));
    }

    @Test
    void jobsFromBeforeTheValidationAreDeadLetteredAndRedriven() {
        admin.queues().createQueue("jobs", 1, 1, Map.of());
        publish("jobs", PLAIN);
        for (String topic : List.of("jobs", "jobs.dlq")) {
            configure(topic, VALUES, "true");
        }
        configure(InternalTopics.CONSUMER_OFFSETS, VALUES, "true");
        Await.until("validation is on", () -> !passes("jobs", PLAIN));

        var reject = AcknowledgeRequest.newBuilder().setGroup("jobs");
        reject.addAcknowledgementsBuilder()
                .setReceipt(receive("jobs").getReceipt())
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
        gateway.streams().acknowledge(reject.build());

        Await.until("the dead letter is redriven", () -> admin.queues().redriveQueue("jobs") == 1);
        assertThat(receive("jobs").getRecord().getValue().toByteArray()).isEqualTo(PLAIN);
    }

    @Test
    void producersRetryInOrderWhileTheRegistryIsDown() throws Exception {
        byte[] known = framed(register("outage-value", "A").getId());
        int registry = CLUSTER.leader(InternalTopics.SCHEMAS, 0);
        List<Integer> other = List.of(registry % 3 + 1);
        CLUSTER.createTopic(new NewTopic("outage", 0, 0, Map.of(VALUES, "true"), Map.of(0, other, 1, other)));
        try (var kafka = kafka(
                        Map.of("batch.size", "0", "request.timeout.ms", "10000", "delivery.timeout.ms", "60000"));
                var flotilla = new io.flotilla.client.Producer(CLUSTER.config(Map.of("batch.size", "1")))) {
            send(kafka, "outage", known).get();
            flotilla.send(new io.flotilla.client.ProducerRecord("outage", 1, null, known))
                    .get();
            byte[] uncached = framed(register("outage-value", "B").getId());
            CLUSTER.stop(registry);
            List<byte[]> values = List.of(known, uncached, known, known);
            List<Future<RecordMetadata>> byKafka;
            List<CompletableFuture<io.flotilla.client.RecordMetadata>> byFlotilla;
            try (var direct = new StubClient(CLUSTER.address(other.get(0)))) {
                byKafka = values.stream()
                        .map(value -> kafka.send(new ProducerRecord<>("outage", 0, null, value)))
                        .toList();
                byFlotilla = values.stream()
                        .map(value -> flotilla.send(new io.flotilla.client.ProducerRecord("outage", 1, null, value)))
                        .toList();
                assertThat(byKafka.get(0).get().offset()).isEqualTo(1);
                var batch = StubClient.batch(new RecordBatchBuilder(Codec.NONE, 100).add(5, null, uncached));
                assertThat(direct.produce(StubClient.request("outage", batch))
                                .getError()
                                .getMessage())
                        .contains("cannot read subject 'outage-value'");
                assertThat(byKafka.get(2)).isNotDone();
            } finally {
                CLUSTER.start(List.of(registry));
            }

            for (int i = 0; i < values.size(); i++) {
                assertThat(byKafka.get(i).get().offset()).isEqualTo(1 + i);
                assertThat(byFlotilla.get(i).get().offset()).isEqualTo(1 + i);
            }
        }
    }

    @Test
    void onlyConfluentsStrategiesAreAccepted() {
        String topic = create("strategy", Map.of(VALUES, "True", STRATEGY, PACKAGE + "TopicNameStrategy"));

        assertThat(passes(topic, UNKNOWN)).isFalse();
        assertThatThrownBy(() -> configure(topic, STRATEGY, "com.example.OwnStrategy"))
                .hasMessageContainingAll("INVALID_CONFIG", "TopicNameStrategy", "leave out this config and " + VALUES);
    }

    @ParameterizedTest
    @CsvSource({PACKAGE + "TopicRecordNameStrategy, events, events-", "RecordNameStrategy, facts, ''"})
    void recordStrategiesAcceptAnIdOnlyUnderItsRecordsName(String strategy, String topic, String prefix)
            throws Exception {
        create(topic, Map.of(VALUES, "true", STRATEGY, strategy));
        var subjects = new Subjects(admin.schemas());
        String record = "{'type':'record','namespace':'" + topic + "','name':'%s','fields':[]}";
        String proto = "syntax='proto3'; package " + topic + "; message A { B b = 1; message B {} }";
        String json = "{'title':'" + topic + " sent','type':'object'}";
        int paid = subjects.register(prefix + topic + ".paid", avro(record.formatted("paid")));
        int nested = subjects.register(prefix + topic + ".A.B", schema(SchemaType.SCHEMA_TYPE_PROTOBUF, proto));
        int titled = subjects.register(prefix + topic + " sent", schema(SchemaType.SCHEMA_TYPE_JSON, json));
        int foreign = subjects.register(topic + "-eu-" + topic + ".Late", avro(record.formatted("Late")));
        subjects.register(topic + "-value", avro(record.formatted("Late")));
        int misnamed = subjects.register(prefix + topic + ".Other", avro(record.formatted("Misnamed")));
        int nameless = subjects.register(prefix + "string", avro("'string'"));
        String guid = admin.schemas()
                .get(GetSchemaRequest.newBuilder().setId(paid).build())
                .getGuid();

        try (var producer = kafka(Map.of("linger.ms", "60000"))) {
            assertThat(send(producer, topic, framed(paid), framed(nested), framed(titled), null)
                            .get()
                            .offset())
                    .isEqualTo(3);
            assertThatThrownBy(send(producer, topic, framed(paid), framed(foreign))::get)
                    .hasCauseInstanceOf(InvalidRecordException.class)
                    .hasMessageContainingAll("value of record 1 ", "id " + foreign, "'" + prefix + "RECORD'");
        }
        assertThat(passes(topic, framed(UUID.fromString(guid)))).isTrue();
        // Aiven-Open/karapace#1260: an id that one topic had accepted passed in the others.
        assertThat(passes(
                        create(topic + "-eu", Map.of(VALUES, "true", STRATEGY, "TopicRecordNameStrategy")),
                        framed(paid)))
                .isFalse();
        for (byte[] value : List.of(framed(misnamed), framed(nameless), UNKNOWN, PLAIN)) {
            assertThat(passes(topic, value)).isFalse();
        }
        subjects.register(prefix + topic + ".Late", avro(record.formatted("Late")));
        assertThat(passes(topic, framed(foreign))).isTrue();
        subjects.register(prefix + topic + ".Misnamed", avro(record.formatted("Misnamed")));
        subjects.delete(prefix + topic + ".Misnamed", 1);
        assertThat(passes(topic, framed(misnamed))).isFalse();
    }

    private static String create(String topic, Map<String, String> configs) {
        CLUSTER.createTopic(new NewTopic(topic, 0, 0, configs, Map.of(0, List.of(2))));
        return topic;
    }

    private void configure(String topic, String key, String value) {
        admin.alterConfigs(Map.of(ConfigResource.topic(topic), List.of(ConfigChange.set(key, value))))
                .get(0)
                .orThrow();
    }

    private SchemaVersion register(String subject, String doc) {
        String text = "{\"type\":\"record\",\"name\":\"R\",\"doc\":\"" + doc + "\",\"fields\":[]}";
        return admin.schemas()
                .register(RegisterSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setSchema(Schema.newBuilder().setText(text))
                        .build())
                .getVersion();
    }

    private static byte[] framed(int id) {
        return ByteBuffer.allocate(100).putInt(1, id).array();
    }

    private static byte[] framed(UUID guid) {
        return ByteBuffer.allocate(SchemaKey.GUID_BYTES)
                .put((byte) 1)
                .putLong(guid.getMostSignificantBits())
                .putLong(guid.getLeastSignificantBits())
                .array();
    }

    private static KafkaProducer<byte[], byte[]> kafka(Map<String, String> more) {
        return new KafkaProducer<>(
                new HashMap<>(CLUSTER.config(more)), new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Returns the result of the last record. */
    private static Future<RecordMetadata> send(KafkaProducer<byte[], byte[]> producer, String topic, byte[]... values) {
        Future<RecordMetadata> last = null;
        for (byte[] value : values) {
            last = producer.send(new ProducerRecord<>(topic, 0, PLAIN, value));
        }
        producer.flush();
        return last;
    }

    private ProduceResponse produce(String topic, Codec codec, boolean kafkaEncoded, byte[] first, byte[] second)
            throws IOException {
        var records = new RecordBatchBuilder(codec, 100).add(5, null, first).add(5, null, second);
        var batch = RecordBatches.parseFrom(kafkaEncoded ? records.buildForKafka() : records.build());
        return leader.produce(StubClient.request(topic, batch.getBatches(0).toBuilder()));
    }

    private long publish(String topic, byte[] value) {
        return gateway.streams()
                .publish(PublishRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(record(value))
                        .build())
                .getResults(0)
                .getOffset();
    }

    private boolean passes(String topic, byte[] value) {
        try {
            return publish(topic, value) >= 0;
        } catch (RuntimeException e) {
            assertThat(e).hasMessageContainingAll("INVALID_ARGUMENT", "schema id");
            return false;
        }
    }

    private long transact(String topic, byte[] value) {
        return gateway.streams()
                .transact(TransactRequest.newBuilder()
                        .setTransactionalId(topic)
                        .setSequence(1)
                        .addTopics(TransactTopic.newBuilder().setTopic(topic).addRecords(record(value)))
                        .build())
                .getResults(0)
                .getOffset();
    }

    private ReceivedRecord receive(String queue) {
        return gateway.streams()
                .receive(ReceiveRequest.newBuilder()
                        .setGroup(queue)
                        .addTopics(queue)
                        .setMaxRecords(1)
                        .setWaitMs(20_000)
                        .build())
                .getRecords(0);
    }

    private static PublishRecord.Builder record(byte[] value) {
        return PublishRecord.newBuilder().setValue(ByteString.copyFrom(value));
    }
}
