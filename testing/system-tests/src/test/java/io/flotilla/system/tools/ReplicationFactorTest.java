package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Topics that were created on one broker are reported once the cluster has grown, and one command fixes them. */
@Tag("system")
class ReplicationFactorTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final InProcessCluster cluster = InProcessCluster.of(
            new ClusterLayout(List.of(1), List.of(1), List.of(1, 2, 3), false),
            Map.of("offsets.topic.replication.factor", "1"));

    @Test
    void topicsThatKeptOneReplicaAreReportedAndRaised() {
        try (cluster) {
            cluster.start(List.of(1));
            run(0, "topics --create --topic orders --partitions 4");
            run(0, "topics --create --topic scratch --config min.insync.replicas=1");
            Command.runWithInput("a\nb\n", arguments("console-producer --topic orders"));
            run(0, "console-consumer --topic orders --from-beginning --max-messages 2 --group readers");
            assertThat(awaitHealthy()).doesNotContain("orders");
            assertThat(run(1, "topics --alter --topic orders --replication-factor 3"))
                    .contains("--replication-factor 3", "only 1 brokers");

            cluster.start(List.of(2, 3)).awaitReady(3);
            String remedy = "flotilla topics --alter --topic NAMES --replication-factor N";
            for (String command : List.of("brokers --rebalance --dry-run", "brokers --describe")) {
                assertThat(run(0, command)).contains("orders has 1 of 3", "__consumer_offsets has 1 of 3", remedy);
            }
            assertThat(run(3, "cluster health"))
                    .contains("Degraded: 2 topics with too few replicas", "scratch has 1 of 3", remedy);

            String raise = "topics --alter --topic ord.*,__consumer_offsets --replication-factor 3";
            assertThat(run(0, raise + " --dry-run")).contains("changes 5 partitions and copies 10 replicas");
            assertThat(replicas("orders")).hasSize(1);
            run(0, raise + " --throttle 1000000");
            assertThat(cluster.partition("orders", 0).isr()).hasSize(3);
            assertThat(replicas("__consumer_offsets")).hasSize(3);
            assertThat(cluster.admin().describeConfigs(ConfigResource.broker(2)))
                    .noneMatch(entry -> entry.source() == ConfigEntry.Source.DYNAMIC_BROKER_CONFIG);
            assertThat(run(0, raise)).contains("no partition needs to move");
            assertThat(awaitHealthy()).contains("Healthy", "scratch has 1 of 3");

            lowerWhileABrokerIsDown();
        }
    }

    private void lowerWhileABrokerIsDown() {
        cluster.stop(2);
        Await.until(
                "broker 2 has left the ISR",
                TIMEOUT,
                () -> cluster.partition("orders", 0).isr().size() == 2);
        assertThat(run(0, "topics --alter --topic orders --replication-factor 2"))
                .contains("min.insync.replicas");
        assertThat(replicas("orders")).containsExactly(1, 3);
        assertThat(run(0, "console-consumer --topic orders --from-beginning --max-messages 2"))
                .contains("a\n", "b\n");

        assertThat(run(1, "topics --alter --topic __consumer_offsets --replication-factor 2"))
                .contains("needs 3 replicas");
        assertThat(run(1, "topics --alter --topic orders --replication-factor -1"))
                .contains("must be at least 1");
        assertThat(run(1, "topics --alter --topic nothing --replication-factor 2"))
                .contains("nothing");
        assertThat(run(1, "topics --delete --topic orders --dry-run")).contains("--dry-run");
        assertThat(run(1, "topics --alter --topic ord.* --partitions 5 --replication-factor 1"))
                .contains("flotilla topics --bootstrap-server " + cluster.address(1)
                        + " --alter --topic 'ord.*' --replication-factor 1\n");
        assertThat(replicas("orders")).hasSize(2);
    }

    private String awaitHealthy() {
        List<Command> results = new ArrayList<>();
        Await.untilNoneMissing(TIMEOUT, () -> {
            results.add(0, Command.run(arguments("cluster health")));
            return results.get(0).code() == 0 ? "" : results.get(0).output();
        });
        return results.get(0).output();
    }

    private List<Integer> replicas(String topic) {
        return cluster.partition(topic, 0).replicas();
    }

    private String[] arguments(String command) {
        return Stream.concat(Stream.of(command.split(" ", -1)), Stream.of("--bootstrap-server", cluster.address(1)))
                .toArray(String[]::new);
    }

    private String run(int code, String command) {
        Command result = Command.run(arguments(command));
        assertThat(result.code()).as("%s: %s", command, result.output()).isEqualTo(code);
        return result.output();
    }
}
