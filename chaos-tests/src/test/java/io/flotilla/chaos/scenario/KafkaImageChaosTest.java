package io.flotilla.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.Bind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Compose files and Testcontainers' modules that were written for Kafka's images work with Flotilla's. Each test writes
 * at every advertised address, replaces the containers, and reads the records again. Kafka's client uses the host's
 * addresses, and the image's tools use those of the containers' network.
 */
@Tag("chaos")
class KafkaImageChaosTest {
    /** A loopback address that is unlikely to be in use. */
    private static final String HOST = "127.0.0.78";

    private static final String TOPIC = "orders";
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final DockerImageName IMAGE = DockerImageName.parse(ImageUnderTest.NAME);

    private final String project =
            "flotilla-test-" + UUID.randomUUID().toString().substring(0, 8);
    private String file = "";

    @TempDir
    private Path secrets;

    @BeforeAll
    static void buildImage() throws IOException, InterruptedException {
        ImageUnderTest.build();
    }

    @AfterEach
    void down() throws IOException, InterruptedException {
        if (!file.isEmpty()) {
            System.out.println(compose("logs", "--no-color", "--tail", "40"));
            compose("down", "-v", "-t", "0");
        }
    }

    @Test
    void oneNode() throws Exception {
        up("one-node.yaml", "broker");
        List<String> written = write(client(HOST + ":9092"));
        written.add(writeInside("broker", "broker:29092"));
        written.add(writeInside("broker", "broker:9093"));
        String checks = exec("broker", """
                nc -z localhost 9092; nc -zv -w 5 localhost 9095; nc broker 9101 -z
                if nc -z localhost 9099; then exit 1; fi
                kafka-broker-api-versions --bootstrap-server localhost:9092
                /opt/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server broker:29092
                tr '\\0' ' ' </proc/1/cmdline""");
        assertThat(checks).contains(HOST + ":9092 (id: 1 ", "b25lLW5vZGUtY2x1c3Rlcg", "-Xmx384m");
        assertThat(compose("logs"))
                .contains("KAFKA_MAX_REQUEST_SIZE: ignoring", "Transitioning from RECOVERY to RUNNING")
                .doesNotContain(" INFO ");

        replace("broker");

        assertThat(read(client(HOST + ":9092"))).containsExactlyInAnyOrderElementsOf(written);
    }

    @Test
    void volumeWithoutVariables() throws Exception {
        up("no-variables.yaml", "broker");
        exec("broker", "kafka-topics --bootstrap-server broker:9092 --create --topic " + TOPIC);

        replace("broker");

        assertThat(exec("broker", "kafka-topics --bootstrap-server broker:9092 --list"))
                .contains(TOPIC);
    }

    @Test
    void threeNodes() throws Exception {
        String[] nodes = {"kafka-1", "kafka-2", "kafka-3"};
        up("three-nodes.yaml", nodes);
        List<String> written = new ArrayList<>();
        for (int i = 0; i < nodes.length; i++) {
            written.addAll(write(client(HOST + ":" + (9092 + 2 * i))));
            written.add(writeInside(nodes[(i + 1) % nodes.length], nodes[i] + ":19092"));
        }

        replace(nodes);

        assertThat(read(client(HOST + ":9094"))).hasSize(12).containsExactlyInAnyOrderElementsOf(written);
    }

    @Test
    void tls() throws Exception {
        ImageUnderTest.run(environment(), "", List.of("bash", "-ec", """
                scripts/make-certificate.sh --secrets "$SECRETS" --client app
                cd "$SECRETS"
                echo store-secret >password
                openssl req -x509 -CA ca.pem -CAkey ca.key -newkey rsa:2048 -noenc -keyout broker.key -out broker.crt \\
                  -subj /OU=brokers/CN=broker -addext basicConstraints=CA:FALSE \\
                  -addext "subjectAltName=DNS:broker,IP:$HOST"
                openssl pkcs12 -export -in broker.crt -inkey broker.key -out broker.p12 -passout file:password
                keytool -importcert -noprompt -file ca.pem -storetype JKS -keystore trust.jks -storepass:file password
                sed "s|$PWD|/etc/kafka/secrets|" app.properties >inside.properties
                chmod -R a+rX ."""));
        up("tls.yaml", "edge", "broker");
        List<String> atEdge = write(tlsClient(HOST + ":9093"));
        atEdge.add(writeInside("broker", "edge:19092"));
        List<String> atBroker = write(tlsClient(HOST + ":9094"));
        atBroker.add(writeInside("edge", "broker:19093 --producer.config /etc/kafka/secrets/inside.properties"));

        replace("edge", "broker");

        assertThat(read(tlsClient(HOST + ":9093"))).containsExactlyInAnyOrderElementsOf(atEdge);
        assertThat(read(tlsClient(HOST + ":9094"))).containsExactlyInAnyOrderElementsOf(atBroker);
    }

    @Test
    void kafkaContainer() throws Exception {
        keepsRecords(
                new KafkaContainer(IMAGE.asCompatibleSubstituteFor("apache/kafka")),
                KafkaContainer::getBootstrapServers);
    }

    @Test
    void confluentKafkaContainer() throws Exception {
        keepsRecords(
                new ConfluentKafkaContainer(IMAGE.asCompatibleSubstituteFor("confluentinc/cp-kafka")),
                ConfluentKafkaContainer::getBootstrapServers);
    }

    /** Testcontainers removes a container when it stops it, so the second one has another host name and port. */
    private <T extends GenericContainer<T>> void keepsRecords(T kafka, Function<T, String> address) throws Exception {
        kafka.setPortBindings(List.of("127.0.0.1::9092"));
        kafka.setBinds(List.of(Bind.parse(project + ":/var/lib/kafka/data")));
        kafka.withStartupTimeout(TIMEOUT);
        try (kafka) {
            kafka.start();
            List<String> written = write(client(address.apply(kafka)));
            String inside = kafka.getContainerInfo().getConfig().getHostName() + ":9093";
            ImageUnderTest.run(
                    Map.of(), "", List.of("docker", "exec", kafka.getContainerId(), "bash", "-c", produce(inside)));
            written.add(inside);

            kafka.stop();
            kafka.start();

            assertThat(read(client(address.apply(kafka)))).containsExactlyInAnyOrderElementsOf(written);
        } finally {
            ImageUnderTest.run(Map.of(), "", List.of("docker", "volume", "rm", "--force", project));
        }
    }

    private void up(String name, String... services) throws IOException, InterruptedException {
        file = name;
        compose("up", "-d");
        for (String service : services) {
            // The loop ends with the container, if the node fails.
            exec(
                    service,
                    "timeout %d sh -c 'until /opt/flotilla/scripts/entrypoint.sh healthy; do sleep 1; done'"
                            .formatted(TIMEOUT.toSeconds()));
        }
    }

    /** Only the named volumes remain. */
    private void replace(String... services) throws IOException, InterruptedException {
        compose("rm", "--stop", "--force", "-v");
        up(file, services);
    }

    private String writeInside(String service, String address) throws IOException, InterruptedException {
        exec(service, produce(address));
        return address;
    }

    private static String produce(String address) {
        return "echo " + address + " | kafka-console-producer --topic " + TOPIC + " --bootstrap-server " + address;
    }

    private String exec(String service, String script) throws IOException, InterruptedException {
        return compose("exec", "-T", service, "bash", "-ec", script);
    }

    private String compose(String... arguments) throws IOException, InterruptedException {
        return ImageUnderTest.run(
                environment(),
                "",
                ImageUnderTest.compose(project, "chaos-tests/src/test/resources/kafka-compose/" + file, arguments));
    }

    private Map<String, String> environment() {
        return Map.of("IMAGE", ImageUnderTest.NAME, "HOST", HOST, "SECRETS", secrets.toString());
    }

    private static Map<String, Object> client(String address) {
        return new LinkedHashMap<>(Map.of("bootstrap.servers", address, "max.block.ms", TIMEOUT.toMillis()));
    }

    private Map<String, Object> tlsClient(String address) {
        Map<String, Object> config = client(address);
        config.put("security.protocol", "SSL");
        config.put("ssl.keystore.type", "PEM");
        config.put("ssl.keystore.location", secrets.resolve("app.pem").toString());
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.location", secrets.resolve("ca.pem").toString());
        return config;
    }

    /** Writes a record to each partition, and returns the values. */
    private static List<String> write(Map<String, Object> config) throws Exception {
        List<String> values = new ArrayList<>();
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (PartitionInfo partition : producer.partitionsFor(TOPIC)) {
                String value = config.get("bootstrap.servers") + " to " + partition.partition();
                producer.send(new ProducerRecord<>(TOPIC, partition.partition(), null, value))
                        .get();
                values.add(value);
            }
        }
        return values;
    }

    private static List<String> read(Map<String, Object> config) {
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = consumer.partitionsFor(TOPIC, TIMEOUT).stream()
                    .map(partition -> new TopicPartition(TOPIC, partition.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions, TIMEOUT);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }
}
