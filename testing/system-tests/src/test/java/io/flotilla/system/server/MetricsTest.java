package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compares the metrics and health endpoints of a three-node cluster with what the cluster did. */
@Tag("process")
class MetricsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int RECORDS = 500;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3);

    private static double sum(String name) {
        return scrapes()
                .filter(scrape -> scrape.has(name))
                .mapToDouble(scrape -> scrape.value(name))
                .sum();
    }

    private static Stream<Scrape> scrapes() {
        return IntStream.rangeClosed(1, 3)
                .filter(id -> CLUSTER.node(id).isRunning())
                .mapToObj(id -> Scrape.of(CLUSTER.http(id)));
    }

    private static void awaitSum(String name, double wanted) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            double now = sum(name);
            return now == wanted ? "" : name + " is " + now + ", not " + wanted;
        });
    }

    private static Scrape.Response ready(int id) {
        return Scrape.get(CLUSTER.http(id), "/health/ready");
    }

    private static Scrape.Response safeToStop(int id) {
        return Scrape.get(CLUSTER.http(id), "/health/safe-to-stop");
    }

    private static void produce(String topic, int records) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of("linger.ms", "0")))) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord(topic, null, new byte[100])).join();
            }
        }
    }

    @Test
    void trafficMetricsMatchProducedReplicatedAndConsumedData() {
        CLUSTER.createTopic("counted", 1, 3);
        CLUSTER.awaitFullIsr();
        double recordsBefore = sum("flotilla_messages_in_total");
        double bytesBefore = sum("flotilla_bytes_in_total");
        double copiedBefore = sum("flotilla_replication_bytes_in_total");
        produce("counted", RECORDS);
        CLUSTER.awaitEqualReplicas("counted");

        assertThat(sum("flotilla_messages_in_total") - recordsBefore).isEqualTo(RECORDS);
        double bytes = sum("flotilla_bytes_in_total") - bytesBefore;
        assertThat(bytes).isGreaterThan(100 * RECORDS);
        assertThat(sum("flotilla_replication_bytes_in_total") - copiedBefore).isEqualTo(2 * bytes);
        assertThat(sum("flotilla_replication_bytes_out_total")).isGreaterThanOrEqualTo(2 * bytes);
        awaitSum("flotilla_replica_max_lag", 0);

        double outBefore = sum("flotilla_bytes_out_total");
        consume("counted", RECORDS);
        assertThat(sum("flotilla_bytes_out_total") - outBefore).isGreaterThanOrEqualTo(bytes);

        Scrape leader = Scrape.of(CLUSTER.http(CLUSTER.leader("counted", 0)));
        for (String timed : List.of("produce_append", "produce_request", "fetch_request", "log_flush")) {
            assertThat(leader.value("flotilla_" + timed + "_seconds_count")).isPositive();
            assertThat(leader.value("flotilla_" + timed + "_seconds_sum")).isBetween(1e-9, 1e4);
        }
    }

    private static void consume(String topic, int records) {
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            int[] read = {0};
            Await.until("all of " + topic + " is read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read[0]++);
                return read[0] == records;
            });
        }
    }

    @Test
    void groupLagIsReportedUntilTheGroupCatchesUp() {
        CLUSTER.awaitReady(3); // an earlier test may have restarted nodes
        CLUSTER.createTopic("lagging", 1, 3);
        CLUSTER.awaitFullIsr();
        produce("lagging", RECORDS);
        TopicPartition partition = new TopicPartition("lagging", 0);
        String labels = "{group=\"slow\",topic=\"lagging\"}";
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of("group.id", "slow")))) {
            consumer.assign(List.of(partition));
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(RECORDS - 200)));
            awaitSum("flotilla_consumer_group_lag" + labels, 200);
            assertThat(sum("flotilla_consumer_group_lag_seconds" + labels)).isBetween(1e-3, 600.0);

            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(RECORDS)));
            awaitSum("flotilla_consumer_group_lag" + labels, 0);
            assertThat(sum("flotilla_consumer_group_lag_seconds" + labels)).isZero();
        }
    }

    @Test
    void killedBrokerShowsInTheMetricsUntilItRejoins() {
        CLUSTER.createTopic("watched", 6, 3);
        CLUSTER.awaitFullIsr();
        awaitSum("flotilla_active_controller_count", 1);
        awaitSum("flotilla_global_under_replicated_partitions", 0);
        double partitions = sum("flotilla_global_partition_count");
        awaitSum("flotilla_leader_count", partitions);
        awaitSum("flotilla_partition_count", 3 * partitions);
        double shrinksBefore = sum("flotilla_isr_shrinks_total");
        int victim = CLUSTER.admin().describeCluster().controllerId() % 3 + 1;

        int next = victim % 3 + 1;
        Await.until(
                "node " + next + " may stop", TIMEOUT, () -> safeToStop(next).status() == 200);

        CLUSTER.node(victim).kill();
        awaitSum("flotilla_fenced_broker_count", 1);
        Await.until(
                "node " + next + " reports both risks",
                TIMEOUT,
                () -> safeToStop(next)
                        .body()
                        .matches("(?s).*below min.insync.replicas.*brokers \\[" + victim + "].*lose its majority.*"));
        assertThat(safeToStop(next).status()).isEqualTo(503);
        assertThat(sum("flotilla_active_broker_count")).isEqualTo(2);
        awaitSum("flotilla_global_under_replicated_partitions", partitions);
        awaitSum("flotilla_under_replicated_partitions", partitions);
        awaitSum("flotilla_offline_partitions_count", 0);
        assertThat(sum("flotilla_under_min_isr_partition_count")).isZero();
        assertThat(sum("flotilla_isr_shrinks_total")).isGreaterThan(shrinksBefore);
        assertThat(sum("flotilla_leader_elections_total")).isPositive();
        assertThat(sum("flotilla_unclean_leader_elections_total")).isZero();

        CLUSTER.node(victim).start();
        CLUSTER.awaitFullIsr();
        awaitSum("flotilla_fenced_broker_count", 0);
        awaitSum("flotilla_under_replicated_partitions", 0);
        awaitSum("flotilla_metadata_apply_lag", 0);
        assertThat(sum("flotilla_isr_expands_total")).isPositive();
    }

    @Test
    void aNodeWithoutAMajorityIsAliveAndNotReady() {
        awaitThreeReady();
        assertThat(ready(1).body()).contains("\"broker\"", "\"controller\"", "\"activeController\"");
        CLUSTER.node(2).kill();
        CLUSTER.node(3).kill();
        Await.until("node 1 is not ready", TIMEOUT, () -> ready(1).status() == 503);
        assertThat(ready(1).body()).contains("\"lacking\"");
        assertThat(safeToStop(1).body()).contains("not safe to stop");
        assertThat(Scrape.get(CLUSTER.http(1), "/health/live").status()).isEqualTo(200);
        assertThat(Scrape.of(CLUSTER.http(1)).value("flotilla_active_controller_count"))
                .isZero();
        CLUSTER.node(2).start();
        CLUSTER.node(3).start();
        awaitThreeReady();
        CLUSTER.awaitFullIsr();
    }

    /** Queries each node, because without a majority the metadata still lists dead brokers as serving. */
    private static void awaitThreeReady() {
        for (int id = 1; id <= 3; id++) {
            int node = id;
            Await.until("node " + id + " is ready", TIMEOUT, () -> ready(node).status() == 200);
        }
    }

    @Test
    void everyMetricIsDocumented() {
        String manual = manual();
        List<String> missing = scrapes()
                .flatMap(scrape -> scrape.families().stream())
                .distinct()
                .filter(name -> name.startsWith("flotilla_"))
                .filter(name -> !manual.contains("`" + name.substring("flotilla_".length()) + "`"))
                .toList();
        assertThat(missing).isEmpty();
    }

    private static String manual() {
        try {
            return Files.readString(Repository.ROOT.resolve("docs/operate/monitoring.md"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
