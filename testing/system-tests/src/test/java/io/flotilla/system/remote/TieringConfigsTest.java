package io.flotilla.system.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TieringConfigsTest {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final NewTopic ORDERS =
            new NewTopic("orders", 1, 1).withConfigs(Map.of("remote.storage.enable", "true", "segment.ms", "100"));

    @TempDir
    Path bucket;

    @Test
    void creationOfATieredTopicWaitsForTheFirstGeneration() {
        Path late = bucket.resolve("late");
        try (var cluster = RemoteFixture.cluster(1, late, Map.of()).start()) {
            var mounted = CompletableFuture.supplyAsync(
                    late.toFile()::mkdir, CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS));

            cluster.admin().createTopics(List.of(ORDERS)).get(0).orThrow();

            assertThat(mounted.join()).isTrue();
            assertThat(RemoteFixture.objects(late, "generation")).hasSize(1);
        }
    }

    @Test
    void localRetentionFallsBackToTheBrokersKeys() {
        try (var cluster = RemoteFixture.cluster(1, bucket, Map.of("log.local.retention.bytes", "1"))
                .start()) {
            cluster.createTopic(ORDERS);
            awaitLocalDeletion(cluster);

            assertThatThrownBy(() -> set(cluster, "log.local.retention.ms", "604800001"))
                    .hasMessageContaining("at most 604800000");
            set(cluster, "log.local.retention.bytes", "-2");
            set(cluster, "log.local.retention.ms", "10");
            assertThatThrownBy(() -> set(cluster, "log.retention.ms", "9")).hasMessageContaining("at most 9");
            awaitLocalDeletion(cluster);
        }
    }

    @Test
    void throttledTieringDelaysNoCheckpoint() {
        var keys = Map.of("remote.log.manager.copy.max.bytes.per.second", "1", "backup.interval.ms", "200");
        try (var cluster = RemoteFixture.cluster(1, bucket, keys).start();
                var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            RemoteFixture.createTieredTopic(cluster, "orders", 1, 1, Map.of());
            Await.until("an upload is delayed", WAIT, () -> {
                producer.send(new ProducerRecord("orders", 0, null, new byte[20_000]))
                        .join();
                return Scrape.of(cluster.layout().http(1)).value("flotilla_remote_upload_throttle_ms_total") > 0;
            });

            int checkpoints = RemoteFixture.objects(bucket, "checkpoints").size();
            Await.until(
                    "checkpoints continue",
                    WAIT,
                    () -> RemoteFixture.objects(bucket, "checkpoints").size() > checkpoints + 1);
            assertThat(RemoteFixture.objects(bucket, "logs")).hasSize(1);
        }
    }

    private static void set(InProcessCluster cluster, String key, String value) {
        cluster.admin()
                .alterConfigs(Map.of(ConfigResource.broker(1), List.of(ConfigChange.set(key, value))))
                .get(0)
                .orThrow();
    }

    private static void awaitLocalDeletion(InProcessCluster cluster) {
        try (var producer = new Producer(cluster.config(Map.of()))) {
            var record = ProducerRecord.of("orders", "key", "value");
            long first = producer.send(record).join().offset();
            Await.until("the record is only in the bucket", WAIT, () -> {
                producer.send(record).join();
                return RemoteFixture.localStart(cluster, 1, "orders", 0) > first;
            });
        }
    }
}
