package io.flotilla.system.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.server.config.ConfigException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.InProcessNode;
import io.flotilla.testkit.internal.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** In-process nodes of which node 1 is the only voter. Not thread-safe; the test closes it. */
final class RecoveryCluster extends LocalCluster<InProcessNode> {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    RecoveryCluster(Path folder, Integer... brokers) {
        super(new ClusterLayout(List.of(1), List.of(1), List.of(brokers), false), folder);
        layout.ids().forEach(id -> put(id, newNode(layout.properties(id, home(id), false))));
    }

    static InProcessNode newNode(Map<String, String> properties) {
        try {
            return new InProcessNode(NodeConfig.of("test", ServerProperties.of("test", properties, Map.of())));
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** Starts a node that must exit, and returns the reason. */
    static String startupFailure(InProcessNode node) {
        try {
            node.start();
        } catch (IllegalStateException e) {
            return String.valueOf(e.getMessage());
        }
        return exitReason(node);
    }

    static String exitReason(InProcessNode node) {
        Await.until("the node exits", TIMEOUT, () -> !node.isRunning());
        return node.tail();
    }

    /** Starts the nodes in this order, each once the previous one is ready. */
    void start(int... ids) {
        for (int id : ids) {
            node(id).start();
            awaitNodeReady(id);
        }
    }

    void stop(int... ids) {
        for (int id : ids) {
            node(id).shutDown();
        }
    }

    Path data(int id) {
        return home(id).resolve("data");
    }

    void createTopic(String topic, int replicationFactor) {
        createTopic(new NewTopic(topic, 1, replicationFactor).withConfigs(Map.of("min.insync.replicas", "1")));
    }

    /** Sends one record from a new idempotent producer, and waits for the acknowledgement. */
    void produce(String topic, int partition, String value) {
        try (Producer producer = new Producer(config(Map.of("delivery.timeout.ms", "60000")))) {
            producer.send(new ProducerRecord(topic, partition, null, value.getBytes(UTF_8)))
                    .join();
        }
    }

    List<String> consume(String topic, int number) {
        TopicPartition partition = new TopicPartition(topic, number);
        List<String> values = new ArrayList<>();
        try (Consumer consumer = new Consumer(config(Map.of()))) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = Objects.requireNonNull(
                    consumer.endOffsets(List.of(partition)).get(partition));
            Await.until("all records are read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> values.add(new String(Objects.requireNonNull(record.value()), UTF_8)));
                return consumer.position(partition) >= end;
            });
        }
        return values;
    }
}
