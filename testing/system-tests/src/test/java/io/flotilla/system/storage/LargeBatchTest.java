package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.ReplicaDigest;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Batches above 16 MiB on brokers with the default heap, and then on one with a quarter of it. */
@Tag("process")
class LargeBatchTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final String TOPIC = "large";
    private static final byte[] KEY = {1};
    private static final int VALUE_BYTES = Integer.getInteger("flotilla.large.mib", 40) << 20;
    private static final int RECORDS = 4;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(1, 2)
            .with(Map.of(
                    "broker.clock.settle.ms", // or a broker that restarts alone would not compact
                    "0",
                    "log.cleaner.backoff.ms",
                    "200",
                    "offsets.topic.replication.factor",
                    "1",
                    "offsets.topic.num.partitions",
                    "1"));

    static {
        List.of(2, 3).forEach(id -> CLUSTER.node(id).withJvmOptions(List.of("-Xmx1g", "-XX:+ExitOnOutOfMemoryError")));
    }

    private final byte[] value = new byte[VALUE_BYTES];

    @Test
    void anAcceptedBatchIsReplicatedRecoveredReadAndCompactedByASmallerBroker() throws Exception {
        new Random(1).nextBytes(value);
        CLUSTER.createTopic(new NewTopic(TOPIC, 1, 2)
                .withConfigs(Map.of(
                        "max.message.bytes", "104857600", "min.insync.replicas", "1", "segment.bytes", "1048576")));
        sendWithKafka(value, "none");
        sendWithKafka(value, "lz4");
        send(value);
        int follower = 5 - CLUSTER.leader(TOPIC, 0);
        try (var client = new StubClient(CLUSTER.client(follower))) {
            var record = PublishRecord.newBuilder()
                    .setKey(UnsafeByteOperations.unsafeWrap(KEY))
                    .setValue(UnsafeByteOperations.unsafeWrap(value));
            var unused = client.streams()
                    .publish(PublishRequest.newBuilder()
                            .setTopic(TOPIC)
                            .addRecords(record)
                            .build());
        }
        assertThatThrownBy(() -> sendWithKafka(new byte[65 << 20], "none"))
                .hasMessageContainingAll("67108864", "FLOTILLA_HEAP");
        readWithGateway(follower);
        List<String> digests = digests();
        assertThat(digests).hasSize(2).containsOnly(digests.get(0));

        CLUSTER.node(3).kill();
        MoreFiles.deleteRecursively(CLUSTER.node(3).data());
        CLUSTER.node(3).withJvmOptions(List.of("-Xmx256m")).start();
        CLUSTER.awaitNodeReady(3);
        CLUSTER.awaitFullIsr();
        CLUSTER.node(2).shutDown();
        CLUSTER.node(3).kill();
        CLUSTER.node(3).start();
        CLUSTER.awaitNodeReady(3);

        assertThat(read(RECORDS)).containsExactly(0L, 1L, 2L, 3L);
        readWithKafka();
        readWithGateway(3);
        Runnable verify = () -> assertThat(digests()).containsExactly(digests.get(0));
        concurrently(verify, verify, () -> readAsQueue("a"), () -> readAsQueue("b"), () -> readAsQueue("c"));
        assertThatThrownBy(() -> sendWithKafka(new byte[17 << 20], "none"))
                .hasMessageContainingAll("16777216", "FLOTILLA_HEAP");
        assertThatThrownBy(() -> send(new byte[17 << 20])).hasMessageContaining("MESSAGE_TOO_LARGE");

        send(new byte[1]);
        CLUSTER.admin()
                .alterConfigs(
                        Map.of(ConfigResource.topic(TOPIC), List.of(ConfigChange.set("cleanup.policy", "compact"))))
                .forEach(OperationResult::orThrow);
        Await.until("the log is compacted", TIMEOUT, () -> read(1).get(0) == RECORDS - 1);
    }

    /** More readers than the small heap has room for batches. */
    private static void concurrently(Runnable... readers) {
        Stream.of(readers)
                .map(reader -> CompletableFuture.runAsync(reader, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Of the running replicas. Test nodes have no C2 compiler, so SHA-256 can outlast the shared admin's timeout. */
    private static List<String> digests() {
        String timeoutMs = Long.toString(TIMEOUT.toMillis());
        try (var admin = new Admin(
                CLUSTER.config(Map.of("default.api.timeout.ms", timeoutMs, "request.timeout.ms", timeoutMs)))) {
            return admin.verifyReplicas(TOPIC, List.of(0)).stream()
                    .filter(replica -> replica.error().isEmpty())
                    .map(ReplicaDigest::sha256)
                    .toList();
        }
    }

    /** The delivery timeout outlasts the test, so that only a rejection can fail the record. */
    private static void send(byte[] bytes) {
        try (var producer = new Producer(CLUSTER.config(Map.of(
                "max.request.size",
                "67108864",
                "buffer.memory",
                "134217728",
                "compression.type",
                "none",
                "delivery.timeout.ms",
                "3600000")))) {
            producer.send(new ProducerRecord(TOPIC, KEY, bytes)).join();
        }
    }

    private static void sendWithKafka(byte[] bytes, String codec) throws Exception {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                CLUSTER.client(3),
                "max.request.size",
                100 << 20,
                "buffer.memory",
                100 << 20,
                "compression.type",
                codec);
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(TOPIC, KEY, bytes))
                    .get();
        }
    }

    /** Returns the offsets of the first records. */
    private List<Long> read(int count) {
        List<Long> offsets = new ArrayList<>();
        try (var consumer =
                new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest", "max.poll.records", "1")))) {
            consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
            while (offsets.size() < count) {
                var record = consumer.poll(TIMEOUT).get(0);
                assertIntact(record.value());
                offsets.add(record.offset());
            }
        }
        return offsets;
    }

    private void readWithKafka() {
        Map<String, Object> config =
                Map.of("bootstrap.servers", CLUSTER.client(3), "auto.offset.reset", "earliest", "max.poll.records", 1);
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(new org.apache.kafka.common.TopicPartition(TOPIC, 0)));
            for (int i = 0; i < RECORDS; i++) {
                assertIntact(consumer.poll(TIMEOUT).iterator().next().value());
            }
        }
    }

    private void readWithGateway(int broker) {
        List<Integer> sizes = new ArrayList<>();
        try (var client = new StubClient(CLUSTER.client(broker))) {
            var request =
                    ReadRequest.newBuilder().setTopic(TOPIC).setStopAtEnd(true).setMaxMessageBytes(65 << 20);
            client.streams()
                    .withDeadlineAfter(TIMEOUT)
                    .withMaxInboundMessageSize(65 << 20)
                    .read(request.build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> sizes.add(record.getValue().size())));
        }
        assertThat(sizes).hasSize(RECORDS).containsOnly(VALUE_BYTES);
    }

    private void readAsQueue(String group) {
        try (var consumer =
                new QueueConsumer(CLUSTER.config(Map.of("group.id", group, "queue.prefetch.records", "1")))) {
            consumer.subscribe(List.of(TOPIC));
            assertIntact(consumer.poll(TIMEOUT).get(0).value());
        }
    }

    private void assertIntact(byte @Nullable [] received) {
        assertThat(Arrays.equals(received, value)).as("the value is intact").isTrue();
    }
}
