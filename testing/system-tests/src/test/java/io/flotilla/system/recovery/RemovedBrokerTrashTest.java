package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.ClusterLayout;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each command that removes a broker warns of what only its trash has. Node 1 is the only voter. */
@Tag("system")
class RemovedBrokerTrashTest {
    private static final String LOSS = "single: up to 1 records in the trash (topic-deletion)";
    private static final String REMEDY = "flotilla trash --restore";

    private final InProcessCluster cluster =
            InProcessCluster.of(new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false), Map.of());

    @BeforeEach
    void start() {
        cluster.start();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void decommissionWarnsOfTheOnlyCopyAndItsRemedyWorks() {
        createWithARecord("copied", List.of(1, 2));
        assertThat(cluster.admin()
                        .deleteRecords(Map.of(new TopicPartition("copied", 0), 1L))
                        .get(0)
                        .error())
                .isEmpty();
        delete("copied");
        assertThat(run("brokers --decommission 2 --dry-run")).doesNotContain("trash");
        createWithARecord("single", List.of(2));
        delete("single");

        assertThat(run("brokers --decommission 2 --dry-run")).contains(LOSS, REMEDY);
        assertThat(run("brokers --decommission 2"))
                .contains(LOSS, "start it again", "broker 2 is unregistered")
                .doesNotContain("copied");

        cluster.stop(2);
        cluster.startInOrder(2);
        cluster.awaitReady(2);
        assertThat(run("trash --restore single")).contains("Restored 1 records");
    }

    @Test
    void scalingDownWarnsWhileTheBrokerRunsAndOnceItIsDown() {
        createWithARecord("single", List.of(2));
        delete("single");

        assertThat(run("brokers --drain-above 1")).contains(LOSS, REMEDY);

        cluster.stop(2);
        assertThat(run("cluster unregister --id 2"))
                .contains("the trash of brokers [2] may have the only copy", REMEDY, "no longer registered");
    }

    private void createWithARecord(String topic, List<Integer> replicas) {
        cluster.createTopic(new NewTopic(topic, 0, 0, Map.of(), Map.of(0, replicas)));
        try (var producer = new Producer(cluster.config(Map.of()))) {
            producer.send(new ProducerRecord(topic, 0, System.currentTimeMillis(), new byte[1], new byte[9], List.of()))
                    .join();
        }
    }

    private void delete(String topic) {
        cluster.admin().deleteTopics(List.of(topic)).get(0).orThrow();
    }

    private String run(String command) {
        return succeeds(Command.run((command + " --bootstrap-server " + cluster.address(1)).split(" ", -1)));
    }
}
