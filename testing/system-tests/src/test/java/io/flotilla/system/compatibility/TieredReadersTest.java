package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.AcknowledgeType;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.compatibility.MixedWriter.Written;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every protocol reads records that are only in remote storage. */
class TieredReadersTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final long HOUR_AGO_MS = System.currentTimeMillis() - 3_600_000;

    // The special timestamps of Kafka's ListOffsets.
    private static final long EARLIEST = -2;
    private static final long MAX_TIMESTAMP = -3;
    private static final long EARLIEST_LOCAL = -4;
    private static final long LATEST_TIERED = -5;
    private static final long EARLIEST_PENDING_UPLOAD = -6;

    @TempDir
    static Path bucket;

    private static InProcessCluster cluster;
    private static EveryReader readers;

    @BeforeAll
    static void start() throws Exception {
        cluster = RemoteFixture.cluster(
                1,
                bucket,
                Map.of(
                        "http.api.enable",
                        "true",
                        "remote.storage.object.bytes",
                        "1024",
                        "transaction.state.log.num.partitions",
                        "1",
                        "offsets.topic.num.partitions",
                        "1"));
        cluster.start();
        cluster.createOffsetsTopic();
        readers = new EveryReader(cluster, List.of());
        createTopic("mixed");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void everyClientReadsEveryEncodingFromAnyTime() throws Exception {
        try (var writer = new MixedWriter(cluster.address(1), "mixed")) {
            writer.writeEdgeCases();
            writer.writeUniqueKeys();
            List<Written> log = writer.written();
            awaitLocalStart("mixed", log.size() - 3);

            readers.assertShareGroupsReceive("mixed", log);
            readers.assertAllReadFrom("mixed", log.get(17).timestampMs(), log);
        }
    }

    @Test
    void abortedRecordsStayHiddenWhenTheirMarkerIsInALaterObject() throws Exception {
        createTopic("aborts");
        List<Written> committed = new ArrayList<>();
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.address(1), "transactional.id", "aborts");
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            for (boolean commit : List.of(false, true, false, true)) {
                producer.beginTransaction();
                for (int i = 0; i < 3; i++) {
                    byte[] value = new byte[1_100];
                    var sent =
                            producer.send(new ProducerRecord<>("aborts", value)).get();
                    if (commit) {
                        committed.add(new Written(
                                sent.offset(),
                                sent.timestamp(),
                                "",
                                RecordText.of(sent.offset(), sent.timestamp(), null, value, List.of())));
                    }
                }
                if (commit) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
        Await.until("the transactions are remote", TIMEOUT, () -> {
            append("aborts", System.currentTimeMillis());
            return offset("aborts", EARLIEST_LOCAL) >= 16;
        });

        readers.assertAllRead("aborts", committed);
    }

    @Test
    void listOffsetsTellsTheLocalLogFromTheRemoteOne() {
        createTopic("offsets");
        Await.until("the manifest is open", TIMEOUT, () -> offset("offsets", LATEST_TIERED) == -1);
        assertThat(offset("offsets", EARLIEST_PENDING_UPLOAD)).isZero();
        fill("offsets", 4);
        Await.until("all is uploaded", TIMEOUT, () -> offset("offsets", LATEST_TIERED) == 3);

        assertThat(offset("offsets", EARLIEST)).isZero();
        assertThat(offset("offsets", EARLIEST_PENDING_UPLOAD)).isEqualTo(4);
        assertThat(offset("offsets", HOUR_AGO_MS + 1)).isOne();
        assertThat(offset("offsets", MAX_TIMESTAMP)).isEqualTo(3);
    }

    @Test
    void remoteJobsAreCountedDeadLetteredAndRedriven() {
        try (var queue = new StubQueue(cluster, new NewTopic("jobs", 1, 1).withConfigs(RemoteFixture.TIERED))) {
            queue.createDeadLetterTopic(Map.of(StubQueue.OPT_IN, "true"));
            assertThat(queue.receive("jobs")).isEmpty();
            fill("jobs", 6);
            Await.until(
                    "the depth is known", TIMEOUT, () -> queue.state().depth().orElse(0) == 6);
            queue.finish(6, AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
            assertThat(queue.awaitDeadLetters(6)).hasSize(6);

            var letters = new TopicPartition(queue.deadLetterTopic, 0);
            assertThat(cluster.admin()
                            .shareGroups()
                            .redrive("jobs", letters, OptionalLong.empty(), 100, false)
                            .reopened())
                    .isEqualTo(6);
            queue.finish(6, AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
            assertThat(queue.state().lost()).isZero();
        }
    }

    @Test
    void missingObjectIsNamedAndAFetchServesItsOtherPartitions() throws IOException {
        List<String> topics = List.of("lost", "first", "second");
        topics.forEach(TieredReadersTest::createTopic);
        topics.forEach(topic -> fill(topic, 2));
        String id = cluster.admin().describeTopics().get("lost").id().toString();
        Path object = RemoteFixture.objects(bucket, "logs").stream()
                .filter(path -> path.toString().contains(id))
                .findFirst()
                .orElseThrow();
        Files.delete(object);

        try (var stub = new StubClient(cluster.address(1))) {
            var read = stub.streams()
                    .read(ReadRequest.newBuilder()
                            .setTopic("lost")
                            .setStopAtEnd(true)
                            .build());
            assertThatThrownBy(() -> read.forEachRemaining(response -> {}))
                    .hasMessageContaining(object.getFileName().toString());
        }
        var fetch = new FetchRequestData().setMinBytes(1).setMaxWaitMs(60_000);
        topics.forEach(topic -> fetch.topics()
                .addAll(KafkaRequests.fetch(topic, Uuid.ZERO_UUID, 0).topics()));
        Await.until(
                "one response has the error and both other partitions",
                TIMEOUT,
                () -> call(fetch, 12, FetchResponseData.class).responses().stream()
                        .map(topic -> topic.partitions().get(0))
                        .map(data -> FetchResponse.recordsSize(data) > 0
                                ? "records"
                                : Errors.forCode(data.errorCode()).name())
                        .toList()
                        .equals(List.of("KAFKA_STORAGE_ERROR", "records", "records")));
    }

    @Test
    void aResentPublishIsComparedWithItsRemoteOriginal() {
        createTopic("resent");
        try (var stub = new StubClient(cluster.address(1))) {
            String token = stub.streams()
                    .createProducerToken(CreateProducerTokenRequest.newBuilder()
                            .setTopic("resent")
                            .build())
                    .getProducerToken();
            LongFunction<PublishResponse> publish = sequence -> stub.streams()
                    .publish(PublishRequest.newBuilder()
                            .setTopic("resent")
                            .setProducerToken(token)
                            .setSequence(sequence)
                            .addRecords(
                                    StubQueue.record("x".repeat(1_100)).setTimestampMs(HOUR_AGO_MS + 1_000 * sequence))
                            .build());
            for (long sequence = 0; sequence < 20; sequence += 2) {
                assertThat(publish.apply(sequence).hasError()).isFalse();
            }
            awaitLocalStart("resent", 9);

            assertThat(publish.apply(2).getResults(0))
                    .matches(result -> result.getDuplicate() && result.getOffset() == 1);
            assertThatThrownBy(() -> publish.apply(3)).hasMessageContaining("never stored");
        }
    }

    private static void createTopic(String topic) {
        RemoteFixture.createTieredTopic(cluster, topic, 1, 1, Map.of("segment.ms", "1"));
        readers.awaitLeader(topic);
    }

    /** Each record gets a segment and an object. Only the last stays local. */
    private static void fill(String topic, int records) {
        for (int i = 0; i < records; i++) {
            append(topic, HOUR_AGO_MS + 1_000L * i);
        }
        awaitLocalStart(topic, records - 1);
    }

    private static void append(String topic, long timestampMs) {
        try (var stub = new StubClient(cluster.address(1))) {
            var request = PublishRequest.newBuilder()
                    .setTopic(topic)
                    .addRecords(StubQueue.record("x".repeat(1_100)).setTimestampMs(timestampMs));
            assertThat(stub.streams().publish(request.build()).hasError()).isFalse();
        }
    }

    private static void awaitLocalStart(String topic, long offset) {
        Await.until(topic + " is local from " + offset, TIMEOUT, () -> offset(topic, EARLIEST_LOCAL) >= offset);
    }

    /** Long.MIN_VALUE after an error. */
    private static long offset(String topic, long timestamp) {
        var found = call(KafkaRequests.listOffsets(topic, timestamp), 11, ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0);
        return found.errorCode() == 0 ? found.offset() : Long.MIN_VALUE;
    }

    private static <R extends ApiMessage> R call(ApiMessage request, int version, Class<R> type) {
        try (KafkaSocket socket = cluster.connect(1)) {
            return socket.call(request, version, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
