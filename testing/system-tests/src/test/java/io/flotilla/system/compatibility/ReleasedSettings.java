package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Writes and checks the cluster settings that only the quorum of a fixture holds. Releases store them since 1.1.0. */
final class ReleasedSettings {
    private static final String KEY = "log.trash.retention.ms";
    /** The maximum, so that the trash of a fixture never expires. */
    private static final String VALUE = "4398046511104";

    private ReleasedSettings() {}

    /**
     * Creates the cluster, with a stored value that no file has. A sole node that drops a key resets it, so a second
     * broker keeps the key in its file until it is unregistered.
     */
    static void createCluster(Path home) {
        try (var data = new ReleasedData(home, Map.of(KEY, VALUE))) {
            data.awaitReady();
            List<Integer> ports = FreePorts.take(2);
            Path folder = home.resolve("second");
            var properties = ReleasedData.properties(folder, Map.of(KEY, VALUE, "node.id", "2"));
            properties.put("process.roles", "broker");
            properties.put(
                    "listeners", "CLIENT://127.0.0.1:%d,INTERNAL://127.0.0.1:%d".formatted(ports.get(0), ports.get(1)));
            properties.put(
                    "controller.quorum.bootstrap.servers", data.node().property("controller.quorum.bootstrap.servers"));
            properties.remove("controller.quorum.voters");
            try (var second = new NodeProcess(folder, properties)) {
                second.start();
                second.awaitOutput("broker 2 is serving");
                second.stop();
            }
            data.node().stop();
        }
        try (var data = new ReleasedData(home, Map.of())) {
            data.awaitReady();
            data.admin().unregisterBroker(2);
            data.node().stop();
        }
    }

    /** Sets a dynamic default that lower feature levels refuse. */
    static void write(ReleasedData data) {
        data.set(ConfigResource.allBrokers(), "num.partitions", "3");
    }

    /** Creates a topic of this name, which must get both settings. */
    static void assertInForce(ReleasedData data, String topic) {
        data.admin().createTopics(List.of(new NewTopic(topic, 0, 1))).get(0).orThrow();
        data.awaitReady();
        assertThat(data.admin().describeTopics(List.of(topic)).get(topic).partitions())
                .hasSize(3);
        assertThat(data.configs()).contains(topic + " trash.retention.ms=" + VALUE);
    }
}
