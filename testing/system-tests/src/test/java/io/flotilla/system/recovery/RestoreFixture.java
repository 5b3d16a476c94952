package io.flotilla.system.recovery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Clusters with the id "shop" that share a bucket. */
abstract class RestoreFixture {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path bucket;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    record Site(InProcessCluster cluster, BackupTool tool) {}

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    void restart(Site site, Map<String, String> more) {
        site.cluster().stop(1);
        site.tool().configure(1, false, properties(more));
        site.cluster().start();
    }

    /** Changes the value in the files that have it, and returns those. */
    static List<Path> corrupt(Iterable<Path> files, String value) throws IOException {
        List<Path> changed = new ArrayList<>();
        for (Path file : files) {
            String content;
            try {
                content = Files.isDirectory(file) ? "" : Files.readString(file, ISO_8859_1);
            } catch (NoSuchFileException deleted) {
                continue;
            }
            if (content.contains(value)) {
                changed.add(Files.writeString(file, content.replace(value, "?".repeat(value.length())), ISO_8859_1));
            }
        }
        assertThat(changed).isNotEmpty();
        return changed;
    }

    static void invertFirstBytes(Path... objects) throws IOException {
        for (Path object : objects) {
            byte[] bytes = Files.readAllBytes(object);
            bytes[0] = (byte) ~bytes[0];
            Files.write(object, bytes);
        }
    }

    Map<String, String> properties(Map<String, String> more) {
        Map<String, String> properties = RemoteFixture.properties(bucket);
        properties.putAll(Map.of(
                "cluster.id",
                "shop",
                "backup.interval.ms",
                "500",
                "offsets.topic.num.partitions",
                "1",
                "transaction.state.log.num.partitions",
                "1",
                "controlled.shutdown.enable",
                "false"));
        properties.putAll(more);
        return properties;
    }

    Site site(int nodes, Map<String, String> more) {
        InProcessCluster cluster = open(InProcessCluster.ofNodes(nodes));
        var tool = new BackupTool(cluster);
        cluster.layout().ids().forEach(id -> tool.configure(id, false, properties(more)));
        return new Site(cluster, tool);
    }

    /** Returns the values, of which at least the first is only in the bucket. */
    List<String> writeUntilTiered(InProcessCluster cluster) {
        List<String> values = new ArrayList<>(List.of("first"));
        try (Producer producer = new Producer(cluster.config(Map.of()))) {
            long first = send(producer, "events", "first");
            Await.until("a record is only in the bucket", TIMEOUT, () -> {
                values.add("event " + values.size());
                send(producer, "events", Iterables.getLast(values));
                return RemoteFixture.localStart(cluster, 1, "events", 0) > first;
            });
        }
        return values;
    }

    /** Returns the id of a checkpoint that began after this call. */
    String awaitCheckpoint(String generation) {
        long nowMs = System.currentTimeMillis();
        List<String> ids = new ArrayList<>();
        Await.until("a checkpoint is written", TIMEOUT, () -> {
            for (Path object : objects(generation, "checkpoints")) {
                CheckpointKey.parse(object.toString())
                        .filter(key -> key.timeMs() > nowMs)
                        .ifPresent(key -> ids.add(bucket.relativize(object).getName(1) + "/" + key.number()));
            }
            return !ids.isEmpty();
        });
        return ids.get(0);
    }

    List<Path> objects(String generation, String folder) {
        return RemoteFixture.objects(bucket, folder).stream()
                .filter(path -> path.toString().contains("/shop/" + generation))
                .toList();
    }

    static long send(Producer producer, String topic, String value) {
        return producer.send(ProducerRecord.of(topic, null, value)).join().offset();
    }

    static List<String> read(InProcessCluster cluster, String topic, long offset, int count) {
        List<String> values = new ArrayList<>();
        try (Consumer consumer = new Consumer(
                cluster.config(Map.of("auto.offset.reset", "none", "isolation.level", "read_committed")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            consumer.seek(new TopicPartition(topic, 0), offset);
            Await.until(count + " records of " + topic + " are read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(new String(record.value(), UTF_8)));
                return values.size() >= count;
            });
        }
        return values;
    }

    <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }
}
