package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.ClusterLayout;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;

/** With separate controllers, a broker's num.partitions applies to the topics that it creates automatically. */
class KafkaAutoCreationTest {
    private static final int CONTROLLER = 1;
    private static final int BROKER = 2;

    @Test
    void theBrokersPartitionCountAppliesUntilTheClusterSetsOne() {
        var layout = new ClusterLayout(List.of(CONTROLLER), List.of(CONTROLLER), List.of(BROKER), false);
        try (var cluster = InProcessCluster.of(layout, Map.of())) {
            Map<String, String> file = layout.properties(BROKER, cluster.home(BROKER), true);
            file.put("num.partitions", "3");
            cluster.put(BROKER, InProcessCluster.newNode(file));
            cluster.start();

            assertThat(autoCreate(cluster, "automatic")).isEqualTo(3);
            assertThat(cluster.createTopic(new NewTopic("requested", 0, 1)).partitions())
                    .hasSize(1);

            cluster.admin()
                    .alterConfigs(
                            Map.of(ConfigResource.allBrokers(), List.of(ConfigChange.set("num.partitions", "2"))));

            assertThat(autoCreate(cluster, "later")).isEqualTo(2);
        }
    }

    /** Returns the number of partitions. */
    private static int autoCreate(InProcessCluster cluster, String topic) {
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.address(BROKER));
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            return producer.partitionsFor(topic).size();
        }
    }
}
