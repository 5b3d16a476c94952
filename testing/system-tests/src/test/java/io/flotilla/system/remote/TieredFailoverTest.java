package io.flotilla.system.remote;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tiered partitions on brokers 2 and 3, of which the first stops. */
@Tag("slow")
@Tag("ci")
@Timeout(300)
class TieredFailoverTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int LIMIT_BYTES = 100_000;

    @TempDir
    Path bucket;

    @Test
    void aJobThatStaysUnfinishedFillsNoQueueAndComesBackFromTheBucket() {
        var configs = Map.of(
                "remote.storage.enable", "true",
                "retention.share.groups", "jobs",
                "partition.max.bytes", String.valueOf(LIMIT_BYTES),
                "min.insync.replicas", "1");
        try (var cluster = start();
                var queue = new StubQueue(cluster, new NewTopic("jobs", 0, 0, configs, Map.of(0, List.of(2, 3))));
                var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            producer.send(ProducerRecord.of("jobs", null, "slow")).join();
            List<ReceivedRecord> held = queue.receive("jobs", (int) StubQueue.TIMEOUT.toMillis());
            passTheLimit(cluster, 2, queue, producer);
            passTheLimit(cluster, 2, queue, producer);
            cluster.stop(2);
            passTheLimit(cluster, 3, queue, producer);
            assertThat(RemoteFixture.localStart(cluster, 3, "jobs", 0)).isPositive();

            assertThat(queue.acknowledge(held, ACKNOWLEDGE_TYPE_RELEASE, "")).isEmpty();
            List<ReceivedRecord> delivered = new ArrayList<>();
            await("the job is delivered", () -> delivered.addAll(queue.receive("jobs", 1_000)));
            assertThat(StubQueue.describe(delivered)).containsExactly("slow#2");
            assertThat(queue.acknowledge(delivered, ACKNOWLEDGE_TYPE_ACCEPT, ""))
                    .isEmpty();
            await(
                    "the finished jobs are deleted",
                    () -> metric(cluster, 3, "remote_log_bytes{topic=\"jobs\"}") <= LIMIT_BYTES / 2.0);
            assertThat(queue.state().lost()).isZero();
            cluster.stop(3); // while the controller still runs
        }
    }

    @Test
    void aNewLeaderReplacesALostObjectAndReportsOneThatIsNoLongerLocal() throws IOException {
        var configs = Map.of(
                "remote.storage.enable", "true",
                "segment.bytes", "1048576",
                "file.delete.delay.ms", "0",
                "min.insync.replicas", "1");
        try (var cluster = start();
                var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            cluster.createTopic(new NewTopic("orders", 0, 0, configs, Map.of(0, List.of(2, 3))));
            for (int i = 0; i < 3; i++) {
                producer.send(ProducerRecord.of("orders", null, "x".repeat(600_000)))
                        .join();
            }
            await(
                    "the objects are committed",
                    () -> metric(cluster, 2, "remote_log_bytes{topic=\"orders\"}") > 1_800_000);
            Path object = RemoteFixture.objects(bucket, "logs").get(0);
            byte[] bytes = Files.readAllBytes(object);
            cluster.stop(2);
            Files.delete(object);

            await("it is replaced", () -> metric(cluster, 3, "remote_replaced_objects_total") == 1);
            assertThat(object).hasBinaryContent(bytes);

            cluster.admin()
                    .alterConfigs(Map.of(
                            ConfigResource.topic("orders"), List.of(ConfigChange.set("local.retention.bytes", "1"))));
            await("the local copy is deleted", () -> RemoteFixture.localStart(cluster, 3, "orders", 0) == 2);
            Files.delete(object);
            await("it is reported", () -> metric(cluster, 3, "remote_damaged_objects{topic=\"orders\"}") == 1);
            await(
                    "it is named",
                    () -> cluster.log().stream()
                            .anyMatch(line -> line.contains("has lost offsets 0 to 0 of orders-0")
                                    && line.contains(object.getFileName().toString())));

            Files.write(object, bytes);
            await("the report ends", () -> metric(cluster, 3, "remote_damaged_objects{topic=\"orders\"}") == 0);
            cluster.stop(3); // while the controller still runs
        }
    }

    private InProcessCluster start() {
        Map<String, String> properties = RemoteFixture.properties(bucket);
        properties.put("remote.storage.scrub.bytes.per.second", "10000000");
        properties.put("remote.storage.scrub.interval.ms", "500");
        var cluster =
                InProcessCluster.of(new ClusterLayout(List.of(1), List.of(1), List.of(1, 2, 3), false), properties);
        cluster.start().awaitReady(3);
        cluster.createOffsetsTopic();
        RemoteFixture.createTieredTopic(cluster, "first", 1, 1, Map.of()); // waits for the generation
        return cluster;
    }

    /** A rejected job fails the test, so each round waits until the leader has learned of the one before. */
    private static void passTheLimit(InProcessCluster cluster, int leader, StubQueue queue, Producer producer) {
        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < 6; i++) {
                producer.send(ProducerRecord.of("jobs", null, "x".repeat(LIMIT_BYTES / 20)))
                        .join();
                queue.finish(1, ACKNOWLEDGE_TYPE_ACCEPT);
            }
            await(
                    "the queue has room",
                    () -> metric(cluster, leader, "partition_max_bytes_ratio{topic=\"jobs\"}") < 0.68);
        }
    }

    private static double metric(InProcessCluster cluster, int broker, String name) {
        Scrape scrape = Scrape.of(cluster.layout().http(broker));
        return scrape.has("flotilla_" + name) ? scrape.value("flotilla_" + name) : Double.NaN;
    }

    private static void await(String condition, BooleanSupplier holds) {
        Await.until(condition, TIMEOUT, holds);
    }
}
