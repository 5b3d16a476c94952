package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ElectionKind;
import io.flotilla.client.TopicPartition;
import io.flotilla.server.config.KeyScope;
import io.flotilla.server.config.ServerKey;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 3 gets a file full of mistakes and becomes the controller, and broker 4 joins with a bare file and leaves. */
@Tag("process")
class DifferingFilesInventoryTest {
    private static final Map<String, String> MISTAKES = Map.of(
            "log.retention.ms", "1000",
            "log.cleanup.policy", "compact",
            "offsets.retention.minutes", "1",
            "num.partitions", "9",
            "min.insync.replicas", "3",
            "auto.create.topics.enable", "true",
            "transaction.max.timeout.ms", "1000",
            "super.users", "User:ANONYMOUS;User:unknown");

    @TempDir
    Path bucket;

    @TempDir
    Path folder;

    @Test
    void growthShrinkingAndAFailoverChangeNothingButThePlacement() throws Exception {
        KcatApplication.assumeInstalled();
        var layout = new ClusterLayout(List.of(1, 2, 3), List.of(1, 2, 3), List.of(1, 2, 3, 4), false);
        try (var nodes = InProcessCluster.of(layout, LivedInCluster.serverProperties(bucket))
                        .start(List.of(1, 2, 3));
                var livedIn = new LivedInCluster(new Bootstrap(nodes.address(1)))) {
            livedIn.fill();
            try (var check = InventoryCheck.begin(new Bootstrap(nodes.address(1)), folder)) {
                nodes.stop(3);
                Map<String, String> mistaken = file(nodes, 3);
                mistaken.putAll(MISTAKES);
                start(nodes, 3, mistaken);
                nodes.awaitVotersInSync();
                run(nodes, "metadata-quorum", "transfer", "--to", "3");

                Map<String, String> bare = file(nodes, 4);
                bare.keySet().removeIf(key -> ServerKey.named(key).orElseThrow().scope() == KeyScope.CLUSTER);
                start(nodes, 4, bare);
                nodes.awaitFullIsr();
                run(nodes, "brokers", "--rebalance");
                lead(nodes, 0, List.of(4, 3, 1));
                lead(nodes, 1, List.of(3, 4, 1));
                assertThat(Inventory.take(new Bootstrap(nodes.address(1))).get("config broker 4 log.retention.ms"))
                        .isEqualTo("-1 from STATIC_BROKER_CONFIG");
                check.awaitProgress();

                run(nodes, "brokers", "--decommission", "4");
                nodes.stop(4);
                check.printedNotCopied("replicas .*");
                assertThat(check.differences()).isEmpty();
            }
        }
    }

    private Map<String, String> file(InProcessCluster nodes, int id) {
        Map<String, String> file = nodes.layout().properties(id, nodes.home(id), false);
        TestCluster.keepLeadersInPlace(file);
        file.putAll(LivedInCluster.serverProperties(bucket));
        return file;
    }

    private static void start(InProcessCluster nodes, int id, Map<String, String> file) {
        nodes.put(id, InProcessCluster.newNode(file));
        nodes.startInOrder(id);
    }

    /** Moves a partition of the topic with old records, and makes its first replica the leader. */
    private static void lead(InProcessCluster nodes, int number, List<Integer> replicas) {
        var partition = new TopicPartition("orders", number);
        nodes.admin().alterPartitionReassignments(Map.of(partition, replicas));
        Await.until("broker " + replicas.get(0) + " leads " + partition, Bootstrap.TIMEOUT, () -> {
            nodes.admin().electLeaders(ElectionKind.PREFERRED, List.of(partition));
            return nodes.admin().listPartitionReassignments().isEmpty()
                    && nodes.partition("orders", number).leader() == replicas.get(0);
        });
    }

    private static void run(InProcessCluster nodes, String command, String... options) {
        Command result = Command.run(
                Stream.concat(Stream.of(command, "--bootstrap-server", nodes.address(1)), Stream.of(options))
                        .toArray(String[]::new));
        assertThat(result.code()).as(result.output()).isZero();
    }
}
