package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.succeeds;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a running cluster keeps out of its backup, removes from it, and repairs in it. */
@Tag("slow")
class BackupUpkeepTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Map<String, String> EXCLUDED = Map.of("backup.enable", "false");

    @TempDir
    Path bucket;

    private InProcessCluster cluster;
    private BackupTool tool;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void wrongByteIsFoundAndReplaced() throws IOException {
        start(1, Map.of("remote.storage.scrub.interval.ms", "50"));
        cluster.createTopic(new NewTopic("bills", 1, 1));
        send("bills", "unreadable");
        awaitCheckpoint();
        for (Path pack : holding("unreadable")) {
            Files.writeString(pack, content(pack).replace("unreadable", "unreadabl?"), ISO_8859_1);
        }
        Await.until("it is reported", TIMEOUT, () -> metric(1, "damaged_objects_total") > 0);
        awaitCheckpoint();

        succeeds(tool.onCheckpoint("verify", 1, "latest"));
        Await.until("no damage is left", TIMEOUT, () -> metric(1, "unrepaired_objects") == 0);
    }

    @Test
    void deletedTopicLeavesTheBucketAlthoughItSharesAPack() {
        start(1, Map.of("backup.interval.ms", "0"));
        cluster.createTopic(new NewTopic("secrets", 1, 1));
        cluster.createTopic(new NewTopic("bills", 1, 1));
        send("secrets", "the password");
        send("bills", "bill ".repeat(1_000));
        cluster.stop(1);
        configure(Map.of("backup.retention.ms", "1000"));
        cluster.start();
        awaitCheckpoint();
        assertThat(holding("the password")).isNotEmpty().containsAnyElementsOf(holding("bill bill"));

        cluster.admin().deleteTopics(List.of("secrets"));

        Await.until("it is gone", TIMEOUT, () -> holding("the password").isEmpty());
        assertThat(holding("bill bill")).isNotEmpty();
    }

    @Test
    void excludedTopicsAreRestoredAtTheirEndWithOnlyTheirTieredRecords() throws IOException {
        start(1, Map.of());
        cluster.createTopic(new NewTopic("cache", 1, 1).withConfigs(EXCLUDED));
        RemoteFixture.createTieredTopic(
                cluster, "events", 1, 1, Map.of("backup.enable", "false", "local.retention.bytes", "-2"));
        send("cache", "private");
        send("events", "tiered".repeat(3_000));
        Await.until(
                "it is tiered",
                TIMEOUT,
                () -> !RemoteFixture.objects(bucket, "logs").isEmpty());
        awaitCheckpoint();
        send("events", "private");
        awaitCheckpoint();
        assertThat(holding("private")).isEmpty();
        cluster.stop(1);
        tool.loseDisk(1);
        succeeds(tool.onCheckpoint("restore", 1, "latest"));
        cluster.start();

        assertThat(send("cache", "new")).isEqualTo(1);
        assertThat(read("cache", 1)).containsExactly("new");
        assertThat(send("events", "new".repeat(6_000))).isEqualTo(2);
        assertThat(read("events", 2)).containsExactly("tiered".repeat(3_000), "new".repeat(6_000));
        Await.until(
                "tiering goes on",
                TIMEOUT,
                () -> RemoteFixture.objects(bucket, "logs").size() > 1);
    }

    @Test
    void offlineExcludedPartitionMakesNoCheckpointPartial() {
        start(3, Map.of());
        cluster.createTopic(new NewTopic("cache", 3, 1).withConfigs(EXCLUDED));
        awaitCheckpoint();
        Await.until(
                "the manifests are on every broker",
                TIMEOUT,
                () -> IntStream.range(0, ManifestCoordinator.SHARDS)
                        .allMatch(shard -> cluster.partition(InternalTopics.REMOTE, shard)
                                        .isr()
                                        .size()
                                == 3));
        cluster.stop(3);

        assertThat(awaitCheckpoint().isPartial()).isFalse();
    }

    private void start(int nodes, Map<String, String> more) {
        cluster = InProcessCluster.ofNodes(nodes);
        tool = new BackupTool(cluster);
        configure(more);
        cluster.start();
    }

    private void configure(Map<String, String> more) {
        Map<String, String> properties = RemoteFixture.properties(bucket);
        properties.putAll(Map.of("cluster.id", "shop", "backup.interval.ms", "200"));
        properties.putAll(more);
        cluster.layout().ids().forEach(id -> tool.configure(id, false, properties));
    }

    private double metric(int node, String name) {
        return Scrape.of(cluster.layout().http(node)).value("flotilla_backup_" + name);
    }

    /** Returns one that began after this call. */
    private CheckpointKey awaitCheckpoint() {
        long nowMs = System.currentTimeMillis();
        List<CheckpointKey> later = new ArrayList<>();
        Await.until(
                "a checkpoint is written",
                TIMEOUT,
                () -> later.addAll(RemoteFixture.objects(bucket, "checkpoints").stream()
                        .flatMap(object -> CheckpointKey.parse(object.toString()).stream())
                        .filter(key -> key.timeMs() > nowMs)
                        .toList()));
        return later.get(0);
    }

    private List<Path> holding(String value) {
        return RemoteFixture.objects(bucket, "backup").stream()
                .filter(object -> content(object).contains(value))
                .toList();
    }

    private static String content(Path object) {
        try {
            return Files.readString(object, ISO_8859_1);
        } catch (NoSuchFileException swept) {
            return "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long send(String topic, String value) {
        try (var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            return producer.send(ProducerRecord.of(topic, null, value)).join().offset();
        }
    }

    private List<String> read(String topic, int count) {
        List<String> values = new ArrayList<>();
        try (var consumer = new Consumer(cluster.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            Await.until(count + " records of " + topic + " are read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(new String(record.value(), UTF_8)));
                return values.size() >= count;
            });
        }
        return values;
    }
}
