package io.flotilla.system.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.LogDirReplica;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves a tiered partition between real brokers. */
class TieredReplicaTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @Test
    @Timeout(300)
    void aNewReplicaCopiesOnlyTheLocalTailAndTakesOverTheManifest(@TempDir Path bucket) {
        var layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false);
        try (var cluster = InProcessCluster.of(layout, RemoteFixture.properties(bucket))) {
            cluster.start().awaitReady(2);
            RemoteFixture.createTieredTopic(cluster, "orders", 1, 1, Map.of());
            int first = cluster.leader("orders", 0);
            int second = 3 - first;
            produceSegments(cluster, 5);
            await(
                    "the closed segments are deleted",
                    () -> replica(cluster, first).getLogStartOffset() == 4);
            await(
                    "a remote record is deleted",
                    () -> cluster.admin()
                                    .deleteRecords(Map.of(ORDERS, 1L))
                                    .get(0)
                                    .lowWatermark()
                            == 1);

            await(
                    "the move starts",
                    () -> cluster.admin()
                            .alterPartitionReassignments(Map.of(ORDERS, List.of(second)))
                            .get(0)
                            .error()
                            .isEmpty());
            await(
                    "the new leader has the manifest",
                    () -> replica(cluster, second).getRemote().getEndOffset() == 5);
            produceSegments(cluster, 1);

            await("it uploads", () -> replica(cluster, second).getRemote().getEndOffset() == 6);
            await(
                    "it knows the start",
                    () -> replica(cluster, second).getRemote().getStartOffset() == 1);
            await(
                    "only the objects of retained records remain",
                    () -> RemoteFixture.objects(bucket, "logs").size() == 5);
            assertThat(Scrape.of(cluster.layout().http(second)).value("flotilla_replication_bytes_in_total"))
                    .isBetween(600_000.0, 700_000.0);
            cluster.stop(2); // while the controller still runs
        }
    }

    @Test
    @Timeout(300)
    void aLeaderWithoutTheStoreTakesWritesAndNamesTheMissingKey(@TempDir Path bucket) {
        try (var cluster = RemoteFixture.cluster(1, bucket, Map.of()).start()) {
            RemoteFixture.createTieredTopic(cluster, "orders", 1, 1, Map.of());
            cluster.stop(1);
            cluster.put(1, InProcessCluster.newNode(cluster.layout().properties(1, cluster.home(1), false)));
            cluster.start();

            produceSegments(cluster, 1);

            await("it warns", () -> cluster.log().stream().anyMatch(line -> line.contains("orders-0 is tiered, but")));
        }
    }

    @Test
    @Timeout(300)
    void aBrokerWithoutTheStoreServesTheManifestsThatItLeads(@TempDir Path bucket) {
        var layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false);
        Map<String, String> properties = RemoteFixture.properties(bucket);
        try (var cluster = InProcessCluster.of(layout, properties)) {
            cluster.start().awaitReady(2);
            RemoteFixture.createTieredTopic(cluster, "orders", 1, 1, Map.of());
            move(cluster, ORDERS, 1);
            cluster.stop(2);
            cluster.put(2, InProcessCluster.newNode(cluster.layout().properties(2, cluster.home(2), false)));
            cluster.startInOrder(2);
            for (int shard = 0; shard < ManifestCoordinator.SHARDS; shard++) {
                move(cluster, new TopicPartition(InternalTopics.REMOTE, shard), 2, 1);
            }

            produceSegments(cluster, 2);

            await(
                    "the objects are committed",
                    () -> replica(cluster, 1).getRemote().getEndOffset() == 2);
            await(
                    "Admin reports their size",
                    () -> cluster.admin().logDirs().describe(List.of(1), List.of("orders")).stream()
                            .flatMap(broker -> broker.dirs().stream())
                            .flatMap(dir -> dir.replicas().stream())
                            .anyMatch(log -> log.remoteBytes() > 1_200_000));
            cluster.stop(2); // while the controller still runs
        }
    }

    private static void move(InProcessCluster cluster, TopicPartition partition, Integer... replicas) {
        await(
                "the move starts",
                () -> cluster.admin()
                        .alterPartitionReassignments(Map.of(partition, List.of(replicas)))
                        .get(0)
                        .error()
                        .isEmpty());
        await(partition + " has moved", () -> {
            cluster.admin().electLeadersOfAll(ElectionKind.PREFERRED);
            return cluster.partition(partition.topic(), partition.partition()).leader() == replicas[0];
        });
    }

    private static void produceSegments(InProcessCluster cluster, int count) {
        try (var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < count; i++) {
                producer.send(ProducerRecord.of("orders", "key", "x".repeat(600_000)))
                        .join();
            }
        }
    }

    private static LogDirReplica replica(InProcessCluster cluster, int broker) {
        try (var client = new StubClient(cluster.address(broker))) {
            return client
                    .admin()
                    .describeLogDirs(DescribeLogDirsRequest.newBuilder()
                            .addTopics("orders")
                            .build())
                    .getBrokersList()
                    .stream()
                    .filter(dirs -> dirs.getBrokerId() == broker)
                    .flatMap(dirs -> dirs.getDirsList().stream())
                    .flatMap(dir -> dir.getReplicasList().stream())
                    .findFirst()
                    .orElse(LogDirReplica.getDefaultInstance());
        }
    }

    private static void await(String condition, BooleanSupplier holds) {
        Await.until(condition, Duration.ofSeconds(60), holds);
    }
}
