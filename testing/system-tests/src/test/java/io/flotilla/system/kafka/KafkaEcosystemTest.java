package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka Streams, Connect and MirrorMaker 2 against Flotilla. */
@Tag("process")
class KafkaEcosystemTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    @TempDir
    static Path folder;

    private static KafkaBroker broker;
    private static String kafka;

    @BeforeAll
    static void startKafka() throws IOException {
        broker = new KafkaBroker(folder);
        kafka = broker.address();
    }

    @AfterAll
    static void stopKafka() {
        broker.close();
    }

    @Test
    void aStreamsWordCountRestoresItsStateAfterARestart() throws Exception {
        CLUSTER.createTopic("streams-plaintext-input", 2, 1);
        CLUSTER.createTopic("streams-wordcount-output", 2, 1);
        for (long run = 1; run <= 2; run++) {
            send(CLUSTER.client(1), "streams-plaintext-input", "to be or not to be");
            Path file = write(
                    "streams.properties",
                    "bootstrap.servers=" + CLUSTER.client(1)
                            + "\ncommit.interval.ms=100\nsession.timeout.ms=6000\nstate.dir="
                            + folder.resolve("state-" + run));
            try (var streams = ApacheKafka.start(
                            folder, "org.apache.kafka.streams.examples.wordcount.WordCountDemo " + file);
                    Admin admin = admin(CLUSTER.client(1))) {
                awaitRecord(
                        streams,
                        CLUSTER.client(1),
                        "streams-wordcount-output",
                        new LongDeserializer(),
                        "be=" + 2 * run);
                long read = run * (1 + 6);
                Await.until(
                        "the input and the words are committed",
                        TIMEOUT,
                        () -> committed(admin, "streams-wordcount") == read);
            }
        }
    }

    @Test
    void distributedConnectCopiesAFileThroughATopic() throws Exception {
        Path source = write("source.txt", "one\n");
        Path sink = write("sink.txt", "");
        try (var worker = new ConnectWorker(folder, CLUSTER.client(1), "")) {
            worker.addConnector("FileStreamSource", source, Map.of("topic", "lines"));
            worker.addConnector("FileStreamSink", sink, Map.of("topics", "lines"));
            Files.writeString(source, "two\n", StandardOpenOption.APPEND);
            Await.until("the sink has both lines", TIMEOUT, () -> sink.toFile().length() >= 8);
        }
        assertThat(sink).hasContent("one\ntwo\n");
    }

    @Test
    void mirrorMakerCopiesATopicAndAGroupsPosition() throws Exception {
        assertMirrorMakerCopies(kafka, CLUSTER.client(1), "orders", "billing");
    }

    private static void assertMirrorMakerCopies(String from, String to, String topic, String group) throws Exception {
        try (Admin source = admin(from)) {
            source.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of("compression.type", "lz4"))))
                    .all()
                    .get();
            send(from, topic, "first", "second", "third");
            source.alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(3)))
                    .all()
                    .get();
        }
        Path file = write("mm2.properties", """
                clusters=from,to
                from.bootstrap.servers=%s
                to.bootstrap.servers=%s
                from->to.enabled=true
                topics=%s
                groups=%s
                replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
                sync.group.offsets.enabled=true
                sync.group.offsets.interval.seconds=1
                emit.checkpoints.interval.seconds=1
                offset.lag.max=0
                from.consumer.isolation.level=read_committed
                emit.heartbeats.enabled=false
                replication.factor=1
                checkpoints.topic.replication.factor=1
                offset-syncs.topic.replication.factor=1
                offset.storage.replication.factor=1
                status.storage.replication.factor=1
                config.storage.replication.factor=1
                plugin.discovery=service_load
                """.formatted(from, to, topic, group));
        try (var mirror = ApacheKafka.start(
                        folder, "org.apache.kafka.connect.mirror.MirrorMaker " + file + " --clusters to");
                Admin target = admin(to)) {
            awaitRecord(mirror, to, topic, new StringDeserializer(), "null=third");
            Await.until("the group's position is copied", TIMEOUT, () -> committed(target, group) == 3);
        }
    }

    private static long committed(Admin admin, String group) {
        return admin
                .listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .values()
                .stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }

    private static void awaitRecord(
            ClientProcess writer, String bootstrap, String topic, Deserializer<?> values, String wanted) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", bootstrap,
                "group.id", UUID.randomUUID().toString(),
                "auto.offset.reset", "earliest",
                "metadata.max.age.ms", "500",
                "allow.auto.create.topics", "false");
        List<String> read = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), values)) {
            consumer.subscribe(List.of(topic));
            Await.untilNoneMissing(TIMEOUT, () -> {
                writer.assertRunning();
                consumer.poll(Duration.ofMillis(200)).forEach(record -> read.add(record.key() + "=" + record.value()));
                return read.contains(wanted) ? "" : wanted + " is not in " + read + "; " + writer;
            });
        }
    }

    private static void send(String bootstrap, String topic, String... values) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (String value : values) {
                producer.send(new ProducerRecord<>(topic, value)).get();
            }
        }
    }

    private static Admin admin(String bootstrap) {
        return Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    private static Path write(String name, String text) throws IOException {
        return Files.writeString(folder.resolve(name), text);
    }
}
