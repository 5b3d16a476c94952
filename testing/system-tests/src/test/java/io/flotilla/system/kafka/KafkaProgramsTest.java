package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's clients and tools as separate processes, against three nodes. */
@Tag("process")
class KafkaProgramsTest {
    private static final int RECORDS = 20;

    /** The clients with idempotent producers. Each writes to a single partition, whose log must equal its input. */
    private static final List<String> IDEMPOTENT = List.of("aiokafka", "confluent-kafka", "java-4.4", "kafkajs");

    private static final Pattern NOT_ENOUGH_REPLICAS = Pattern.compile("in-sync replicas|NotEnoughReplicas");

    /** With one offsets partition, a single broker coordinates every group. */
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3, Map.of("offsets.topic.num.partitions", "1", "auto.create.topics.enable", "false"));

    @TempDir
    Path folder;

    /** Keyed by client name, which is also the name of its topic and its group. */
    private final Map<String, ClientProcess> clients = new TreeMap<>();

    @BeforeAll
    static void downloaded() {
        ApacheKafka.assumeDownloaded();
    }

    @AfterEach
    void stopClients() {
        clients.values().forEach(ClientProcess::close);
    }

    @Test
    void clientsSurviveABrokerKillAPartitionBelowMinIsrAndARecreatedTopic() throws IOException {
        CLUSTER.createOffsetsTopic();
        int coordinator = CLUSTER.leader("__consumer_offsets", 0);
        for (var client : commands().entrySet()) {
            String name = client.getKey();
            CLUSTER.createTopic(IDEMPOTENT.contains(name) ? ledBy(coordinator, name) : new NewTopic(name, 3, 3));
            String command = client.getValue().replace("$0", bootstrap()).replace("$1", name);
            clients.put(name, new ClientProcess(command, folder.resolve(name)));
        }
        send(clients.keySet(), lines(0, RECORDS));
        awaitEcho(lines(0, RECORDS));

        killLeaderAndCoordinator(coordinator);
        fallBelowMinIsr();
        recreateTopics();
    }

    private static Map<String, String> commands() {
        String java = ApacheKafka.JAVA
                + " -Xmx128m -cp 'testing/system-tests/target/test-classes:%starget/kafka/lib/*' "
                + KafkaEcho.class.getName() + " $0 $1 ";
        String sources = " testing/system-tests/src/test/clients/";
        return new TreeMap<>(Map.of(
                "aiokafka", "target/aiokafka/bin/python" + sources + "with_aiokafka.py $0 $1",
                "confluent-kafka",
                        "target/python-confluent-kafka/bin/python" + sources + "with_confluent_kafka.py $0 $1",
                "java-3.9", java.formatted("target/kafka/old/*:") + "classic",
                "java-4.4", java.formatted("") + "classic",
                "java-4.4-kip-848", java.formatted("") + "consumer",
                "kafka-python", "/usr/bin/python3" + sources + "kafka_python.py $0 $1",
                "kafkajs", "node" + sources + "kafkajs.cjs $0 $1",
                "kcat",
                        "bash -c 'kcat -b $0 -G $1 -X auto.offset.reset=earliest -u -q $1 </dev/null &"
                                + " while read -r line; do echo $line | kcat -b $0 -P -t $1; done'"));
    }

    private static NewTopic ledBy(int leader, String topic) {
        List<Integer> replicas = List.of(leader, leader % 3 + 1, (leader + 1) % 3 + 1);
        return new NewTopic(topic, 0, 0, Map.of(), Map.of(0, replicas));
    }

    private void killLeaderAndCoordinator(int node) throws IOException {
        send(IDEMPOTENT, lines(RECORDS, 2 * RECORDS)); // in flight during the kill
        CLUSTER.node(node).kill();
        send(clients.keySet(), lines(2 * RECORDS, 3 * RECORDS));
        awaitEcho(lines(2 * RECORDS, 3 * RECORDS));
        clients.keySet().stream()
                .filter(name -> !IDEMPOTENT.contains(name))
                .toList()
                .forEach(name -> clients.remove(name).close());
        CLUSTER.node(node).start();
        CLUSTER.awaitFullIsr();
        awaitStored(lines(0, 3 * RECORDS));
    }

    /** Freezes a follower, so that librdkafka's first batch is appended but uncommitted and later ones are rejected. */
    private void fallBelowMinIsr() throws IOException {
        CLUSTER.admin()
                .alterConfigs(Maps.toMap(
                        Lists.transform(IDEMPOTENT, ConfigResource::topic),
                        topic -> List.of(ConfigChange.set("min.insync.replicas", "3"))))
                .forEach(OperationResult::orThrow);
        List<Integer> leaders =
                IDEMPOTENT.stream().map(name -> CLUSTER.leader(name, 0)).toList();
        int follower = IntStream.rangeClosed(1, 3)
                .filter(id -> !leaders.contains(id))
                .findFirst()
                .orElseThrow();
        Map<String, Integer> loggedBefore = Maps.toMap(
                List.of("aiokafka", "confluent-kafka", "kafkajs"),
                name -> clients.get(name).errors().length());
        List<String> lines = lines(3 * RECORDS, 4 * RECORDS);
        CLUSTER.node(follower).freeze();
        try {
            send(List.of("confluent-kafka"), lines.subList(0, 1));
            Await.until(
                    "the frozen follower has left every ISR",
                    ClientProcess.TIMEOUT,
                    () -> IDEMPOTENT.stream()
                            .noneMatch(name -> CLUSTER.partition(name, 0).isr().contains(follower)));
            for (String name : IDEMPOTENT) {
                send(List.of(name), name.equals("confluent-kafka") ? lines.subList(1, RECORDS) : lines);
            }
            loggedBefore.forEach((name, start) -> Await.untilNoneMissing(
                    ClientProcess.TIMEOUT,
                    () -> NOT_ENOUGH_REPLICAS
                                    .matcher(clients.get(name).errors().substring(start))
                                    .find()
                            ? ""
                            : "not rejected yet: " + clients.get(name)));
        } finally {
            CLUSTER.node(follower).thaw();
        }
        CLUSTER.awaitFullIsr();
        awaitStored(lines(0, 4 * RECORDS));
    }

    /** The producers continue with sequences that the new partitions have never seen. */
    private void recreateTopics() throws IOException {
        Map<String, Integer> leaders = Maps.toMap(IDEMPOTENT, name -> CLUSTER.leader(name, 0));
        assertThat(CLUSTER.admin().deleteTopics(IDEMPOTENT))
                .allMatch(result -> result.error().isEmpty());
        leaders.forEach((name, leader) -> CLUSTER.createTopic(ledBy(leader, name)));
        send(IDEMPOTENT, lines(4 * RECORDS, 5 * RECORDS));
        awaitStored(lines(4 * RECORDS, 5 * RECORDS));
    }

    private static List<String> lines(int first, int end) {
        return IntStream.range(first, end).mapToObj(i -> "line-" + i).toList();
    }

    private void send(Collection<String> names, List<String> lines) throws IOException {
        for (String name : names) {
            clients.get(name).send(String.join("\n", lines));
        }
    }

    private void awaitEcho(List<String> lines) {
        for (ClientProcess client : clients.values()) {
            Await.untilNoneMissing(
                    ClientProcess.TIMEOUT,
                    () -> client.output().containsAll(lines) ? "" : client + " read only " + client.output());
        }
    }

    /** Waits until the topic of each idempotent client holds exactly these lines, in order. */
    private void awaitStored(List<String> lines) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap(), "fetch.max.wait.ms", 50);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            for (String name : IDEMPOTENT) {
                consumer.assign(List.of(new TopicPartition(name, 0)));
                consumer.seek(new TopicPartition(name, 0), 0);
                List<String> stored = new ArrayList<>();
                Await.untilNoneMissing(ClientProcess.TIMEOUT, () -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(record -> stored.add(record.value()));
                    return stored.containsAll(lines) ? "" : clients.get(name) + " stored only " + stored;
                });
                assertThat(stored).as(name).isEqualTo(lines);
            }
        }
    }

    @Test
    void kafkasToolsCreateConfigureFillReadAndResetATopic() throws IOException {
        assertThat(tool("TopicCommand --create --topic tools --partitions 2 --config retention.ms=77777777"))
                .contains("Created topic tools");
        configTool("--alter --topic tools --add-config segment.ms=88888888");
        assertThat(tool("TopicCommand --describe --topic tools"))
                .contains("PartitionCount: 2", "ReplicationFactor: 3", "retention.ms=77777777", "segment.ms=88888888");
        Path input = Files.writeString(folder.resolve("input"), "one\ntwo\n");
        tool("ConsoleProducer --topic tools < " + input);
        assertThat(tool("consumer.ConsoleConsumer --topic tools --group tools --from-beginning --max-messages 2"))
                .contains("one", "two");
        assertThat(tool("consumer.group.ConsumerGroupCommand --describe --group tools"))
                .containsPattern("tools +tools +[01] +2 +2 +0");
        assertThat(tool("consumer.group.ConsumerGroupCommand --group tools"
                        + " --reset-offsets --to-earliest --all-topics --execute"))
                .containsPattern("tools +tools +0 +0");
    }

    @Test
    void kafkasConfigToolAltersAndDescribesAGroup() throws IOException {
        assertThat(configTool("--alter --group tuned --add-config share.delivery.count.limit=7,share.ordering=key"))
                .contains("Completed updating config for group tuned");
        assertThat(configTool("--describe --entity-type groups"))
                .contains("Dynamic configs for group tuned", "share.delivery.count.limit=7", "share.ordering=key");
    }

    private String configTool(String arguments) throws IOException {
        return tool("ConfigCommand " + arguments);
    }

    private String tool(String command) throws IOException {
        return ApacheKafka.tool(folder, command + " --bootstrap-server " + bootstrap());
    }

    private static String bootstrap() {
        return CLUSTER.config(Map.of()).get("bootstrap.servers");
    }
}
