package io.flotilla.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's clients and tools as separate processes, with their default settings, against three nodes. */
@Tag("process")
class KafkaProgramsTest {
    private static final int RECORDS = 20;

    /** With one offsets partition, a single broker coordinates every group. */
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3, Map.of("offsets.topic.num.partitions", "1"));

    @TempDir
    Path folder;

    @BeforeAll
    static void downloaded() {
        ApacheKafka.assumeDownloaded();
    }

    @Test
    void everyClientProducesAndConsumesInAGroupThroughTheDeathOfALeaderAndCoordinator() throws IOException {
        String java = "java -Xmx128m -XX:+UseSerialGC -cp 'chaos-tests/target/test-classes:%starget/kafka/lib/*' "
                + KafkaEcho.class.getName() + " $0 $1 ";
        Map<String, String> commands = new TreeMap<>(Map.of(
                "java-3.9", java.formatted("target/kafka/old/*:") + "classic",
                "java-4.3", java.formatted("") + "classic",
                "java-4.3-kip-848", java.formatted("") + "consumer",
                "kafka-python", "/usr/bin/python3 chaos-tests/src/test/clients/kafka_python.py $0 $1",
                "kafkajs", "node chaos-tests/src/test/clients/kafkajs.cjs $0 $1",
                "kcat",
                        "bash -c 'kcat -b $0 -G $1 -X auto.offset.reset=earliest -u -q $1 </dev/null &"
                                + " while read -r line; do echo $line | kcat -b $0 -P -t $1; done'"));
        CLUSTER.createOffsetsTopic();
        Map<String, ClientProcess> clients = new TreeMap<>();
        try {
            for (String name : commands.keySet()) {
                CLUSTER.createTopic(name, 3, 3);
                String command = commands.get(name).replace("$0", bootstrap()).replace("$1", name);
                clients.put(name, new ClientProcess(command, folder.resolve(name)));
            }
            echo(clients, 0);
            int coordinator = CLUSTER.leader("__consumer_offsets", 0);
            CLUSTER.node(coordinator).kill();
            echo(clients, RECORDS);
            CLUSTER.node(coordinator).start();
            CLUSTER.awaitFullIsr();
        } finally {
            clients.values().forEach(ClientProcess::close);
        }
    }

    private static void echo(Map<String, ClientProcess> clients, int first) throws IOException {
        List<String> lines = IntStream.range(first, first + RECORDS)
                .mapToObj(i -> "line-" + i)
                .toList();
        for (ClientProcess client : clients.values()) {
            client.send(String.join("\n", lines));
        }
        for (ClientProcess client : clients.values()) {
            Await.nothingLacks(
                    ClientProcess.TIMEOUT,
                    () -> client.output().containsAll(lines) ? "" : client + " read only " + client.output());
        }
    }

    @Test
    void kafkasToolsCreateConfigureFillReadAndResetATopic() throws IOException {
        assertThat(tool("TopicCommand --create --topic tools --partitions 2 --config retention.ms=77777777"))
                .contains("Created topic tools");
        try (ClientProcess configs = ApacheKafka.start(
                folder,
                "kafka.admin.ConfigCommand --alter --topic tools --add-config segment.ms=88888888 --bootstrap-server "
                        + bootstrap())) {
            configs.finish();
        }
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

    private String tool(String command) throws IOException {
        return ApacheKafka.tool(folder, command + " --bootstrap-server " + bootstrap());
    }

    private static String bootstrap() {
        return CLUSTER.config(Map.of()).get("bootstrap.servers");
    }
}
