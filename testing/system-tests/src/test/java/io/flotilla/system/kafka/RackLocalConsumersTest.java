package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Follower fetching (KIP-392). Broker N is in rack-N, broker 1 leads, and the consumers are in rack-3. */
@Tag("process")
class RackLocalConsumersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(45);
    private static final String PADDING = "x".repeat(1_000);
    private static final int RECORDS_PER_STEP = 50;

    @RegisterExtension
    static final TestCluster CLUSTER =
            withRacks(TestCluster.ofNodes(3, Map.of("auto.leader.rebalance.enable", "false")));

    @TempDir
    Path folder;

    private final List<String> written = new ArrayList<>();

    private static TestCluster withRacks(TestCluster cluster) {
        cluster.layout().ids().forEach(id -> cluster.node(id).setProperty("broker.rack", "rack-" + id));
        return cluster;
    }

    @Test
    void consumersReadFromTheirRackAndReturnToTheLeaderWhenThatReplicaDiesOrMoves() throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/bin/kcat")) || System.getenv("CI") != null, "kcat is not installed");
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", CLUSTER.client(1)));
                var producer = new Producer(CLUSTER.config(Map.of()))) {
            createTopic(admin, "orders");
            write(producer, "orders");
            double before = bytesOut(3);
            double ofOthers = bytesOut(1) + bytesOut(2);
            try (var consumers = new Consumers("orders")) {
                consumers.awaitAll();
                write(producer, "orders"); // now the consumers are at the tail
                consumers.awaitAll();
                assertThat(bytesOut(1) + bytesOut(2)).isEqualTo(ofOthers);
                Await.until(
                        "broker 3 has counted the bytes of three consumers",
                        TIMEOUT,
                        () -> bytesOut(3) - before >= 3 * writtenBytes());

                CLUSTER.node(3).kill();
                write(producer, "orders");
                consumers.awaitJavaClients(); // librdkafka 2.0 waits for the dead follower

                CLUSTER.node(3).start();
                CLUSTER.awaitNodeReady(3);
                CLUSTER.awaitFullIsr();
                consumers.awaitAll();
                Await.until("a consumer returns to broker 3", TIMEOUT, () -> {
                    write(producer, "orders");
                    consumers.awaitJavaClients();
                    return bytesOut(3) > 0;
                });

                var withoutBroker3 = Optional.of(new NewPartitionReassignment(List.of(1, 2)));
                admin.alterPartitionReassignments(Map.of(new TopicPartition("orders", 0), withoutBroker3))
                        .all()
                        .get();
                Await.until(
                        "the replica leaves broker 3",
                        TIMEOUT,
                        () -> CLUSTER.partition("orders", 0).replicas().size() == 2);
                write(producer, "orders");
                consumers.awaitAll();
            }
        }
    }

    @Test
    void aStubAndTheConsoleConsumerReadFromTheirRack() throws Exception {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", CLUSTER.client(1)));
                var producer = new Producer(CLUSTER.config(Map.of()));
                var stub = new StubClient(CLUSTER.client(3))) {
            createTopic(admin, "events");
            write(producer, "events");
            double before = bytesOut(3);
            double ofOthers = bytesOut(1) + bytesOut(2);

            List<String> read = new ArrayList<>();
            stub.streams()
                    .read(ReadRequest.newBuilder()
                            .setTopic("events")
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> read.add(record.getValue().toStringUtf8())));
            Command console = Command.run(
                    "console-consumer",
                    "--bootstrap-server",
                    CLUSTER.client(1),
                    "--topic",
                    "events",
                    "--partition",
                    "0",
                    "--offset",
                    "earliest",
                    "--max-messages",
                    "" + RECORDS_PER_STEP,
                    "--consumer-property",
                    "client.rack=rack-3");

            assertThat(read).isEqualTo(written);
            assertThat(console.output().lines()).containsAll(written);
            Await.until(
                    "broker 3 has counted the bytes of two consumers",
                    TIMEOUT,
                    () -> bytesOut(3) - before >= 2 * writtenBytes());
            assertThat(bytesOut(1) + bytesOut(2)).isEqualTo(ofOthers);
        }
    }

    private static void createTopic(Admin admin, String name) throws Exception {
        admin.createTopics(List.of(new org.apache.kafka.clients.admin.NewTopic(name, Map.of(0, List.of(1, 2, 3)))))
                .all()
                .get();
        CLUSTER.awaitEqualReplicas(name);
    }

    private void write(Producer producer, String topic) {
        for (int i = 0; i < RECORDS_PER_STEP; i++) {
            String value = written.size() + PADDING;
            written.add(value);
            var unused = producer.send(ProducerRecord.of(topic, null, value));
        }
        producer.flush();
    }

    private double writtenBytes() {
        return written.stream().mapToInt(String::length).sum();
    }

    private String lag(String client, List<String> read) {
        return read.size() < written.size()
                ? client + " has read " + read.size() + " of " + written.size() + " records. "
                : "";
    }

    private static List<String> lines(Path file) {
        try {
            String text = Files.readString(file);
            return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static double bytesOut(int broker) {
        return Scrape.of(CLUSTER.http(broker)).value("flotilla_bytes_out_total");
    }

    /** Kafka's Java consumer, Flotilla's and kcat, which all read one partition from its start. */
    private final class Consumers implements AutoCloseable {
        private final Map<String, String> config =
                CLUSTER.config(Map.of("client.rack", "rack-3", "auto.offset.reset", "earliest"));
        private final KafkaConsumer<String, String> kafka = new KafkaConsumer<>(
                new HashMap<String, Object>(config), new StringDeserializer(), new StringDeserializer());
        private final Consumer flotilla = new Consumer(config);
        private final List<String> ofKafka = new ArrayList<>();
        private final List<String> ofFlotilla = new ArrayList<>();
        private final Path kcatOutput = folder.resolve("kcat.out");
        private final Process kcat;

        Consumers(String topic) throws IOException {
            kafka.assign(List.of(new TopicPartition(topic, 0)));
            flotilla.assign(List.of(new io.flotilla.client.TopicPartition(topic, 0)));
            kcat = new ProcessBuilder("kcat", "-b", CLUSTER.client(1), "-CEuq", "-t", topic, "-X", "client.rack=rack-3")
                    .redirectOutput(kcatOutput.toFile())
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        }

        void awaitJavaClients() {
            Await.untilNoneMissing(TIMEOUT, () -> {
                kafka.poll(Duration.ofMillis(20)).forEach(record -> ofKafka.add(record.value()));
                flotilla.poll(Duration.ofMillis(20))
                        .forEach(record -> ofFlotilla.add(new String(record.value(), StandardCharsets.UTF_8)));
                return lag("kafka-clients", ofKafka) + lag("flotilla-client", ofFlotilla);
            });
            assertThat(ofKafka).isEqualTo(written);
            assertThat(ofFlotilla).isEqualTo(written);
        }

        void awaitAll() {
            awaitJavaClients();
            Await.untilNoneMissing(TIMEOUT, () -> lag("kcat", lines(kcatOutput)));
            assertThat(lines(kcatOutput)).isEqualTo(written);
        }

        @Override
        public void close() {
            kcat.destroyForcibly();
            kafka.close();
            flotilla.close();
        }
    }
}
