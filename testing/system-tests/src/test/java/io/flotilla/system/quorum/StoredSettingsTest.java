package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Controller-only nodes register their files too, and no failover changes a setting. */
@Tag("slow")
class StoredSettingsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final AtomicInteger topics = new AtomicInteger();

    @Test
    void aRollingEditOfTheControllersTakesEffectAtItsLastRestart() {
        var layout = new ClusterLayout(List.of(1, 2, 3), List.of(1, 2, 3), List.of(4), false);
        try (var cluster = InProcessCluster.of(layout, Map.of("num.partitions", "2"))) {
            cluster.start();
            assertThat(partitionsOfANewTopic(cluster)).isEqualTo(2);

            for (int id : List.of(1, 2)) {
                cluster.stop(id);
                start(cluster, id, Map.of("num.partitions", "5"));
                Await.until("node " + id + " reports its drift", TIMEOUT, () -> drifts(cluster, id));
            }
            cluster.stop(3); // so that the active controller has the edited file
            assertThat(partitionsOfANewTopic(cluster)).isEqualTo(2);
            Await.until(
                    "the drift is logged",
                    TIMEOUT,
                    () -> cluster.log().stream()
                            .anyMatch(line -> line.contains("node 1 has num.partitions=5, but the cluster uses 2")));

            start(cluster, 3, Map.of("num.partitions", "5"));
            Await.until("the drift ends", TIMEOUT, () -> !drifts(cluster, 1));
            assertThat(partitionsOfANewTopic(cluster)).isEqualTo(5);
        }
    }

    /** KAFKA-17584, and then a file that has lost the line. */
    @Test
    void retentionInHoursSurvivesAnotherDynamicChangeAndTheLossOfItsLine() {
        try (var cluster = InProcessCluster.ofNodes(1, Map.of("log.retention.hours", "1000"))
                .start()) {
            cluster.createTopic(new NewTopic("orders", 1, 1));
            var change = List.of(ConfigChange.set("message.max.bytes", "2000000"));
            assertThat(cluster.admin()
                            .alterConfigs(Map.of(ConfigResource.allBrokers(), change))
                            .getFirst()
                            .error())
                    .isEmpty();
            assertThat(retentionOfOrders(cluster)).isEqualTo("3600000000");

            cluster.stop(1);
            start(cluster, 1, Map.of());
            assertThat(retentionOfOrders(cluster)).isEqualTo("3600000000");
        }
    }

    private static String retentionOfOrders(InProcessCluster cluster) {
        return cluster.admin().describeConfigs(ConfigResource.topic("orders")).stream()
                .filter(entry -> entry.key().equals("retention.ms"))
                .findFirst()
                .orElseThrow()
                .value();
    }

    private static void start(InProcessCluster cluster, int id, Map<String, String> settings) {
        Map<String, String> file = cluster.layout().properties(id, cluster.home(id), false);
        file.putAll(settings);
        cluster.put(id, InProcessCluster.newNode(file));
        cluster.startInOrder(id);
    }

    private static boolean drifts(InProcessCluster cluster, int id) {
        return Scrape.of(cluster.layout().http(id)).has("flotilla_config_drift{keys=\"num.partitions\"}");
    }

    private int partitionsOfANewTopic(InProcessCluster cluster) {
        return cluster.createTopic(new NewTopic("t" + topics.incrementAndGet(), 0, 1))
                .partitions()
                .size();
    }
}
