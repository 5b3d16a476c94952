package io.flotilla.system.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node with a 512 MiB heap and more log files than {@code ulimit -n} allows. */
@Tag("process")
class OpenFilesTest {
    private static final int ULIMIT = 1024;

    /** What the reserve, the connections and 34 event loops leave. */
    private static final double OPEN_FILES_MAX = 410;

    private static final int FILES = 1100;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            1, Map.of("num.network.threads", "2", "log.retention.ms", "-1", "log.cleaner.backoff.ms", "200"));

    private static final NodeProcess NODE = CLUSTER.node(1).withDescriptorLimit(ULIMIT);

    @AfterEach
    void noLogDirWentOffline() {
        assertThat(NODE.output().lines())
                .noneMatch(line -> line.contains("check the disk") || line.contains("is offline"));
        assertThat(NODE.isRunning()).isTrue();
    }

    @Test
    void morePartitionsAndSegmentsThanDescriptorsSurviveRestartsAndCompaction() {
        CLUSTER.createTopic("wide", FILES, 1);
        CLUSTER.createTopic(
                new NewTopic("deep", 1, 1).withConfigs(Map.of("segment.ms", "1", "durability", "replicated")));
        try (var producer = new Producer(CLUSTER.config(Map.of("linger.ms", "0")))) {
            IntStream.range(0, FILES)
                    .mapToObj(i -> producer.send(record("wide", i, i)))
                    .toList()
                    .forEach(CompletableFuture::join);
            IntStream.range(0, FILES)
                    .forEach(i -> producer.send(record("deep", 0, i)).join());
        }
        assertThat(countFiles(folderOf("deep-0"), ".log")).isEqualTo(FILES);
        assertAllIsRead();

        NODE.kill();
        restart();
        assertAllIsRead();

        NODE.stop();
        restart();
        assertAllIsRead();

        // Compaction must also stay within the limit, although it holds every segment until all are replaced.
        assertThat(CLUSTER.admin()
                        .alterConfigs(Map.of(
                                ConfigResource.topic("deep"), List.of(ConfigChange.set("cleanup.policy", "compact")))))
                .allMatch(OperationResult::succeeded);
        Await.until("the segments are merged", TIMEOUT, () -> countFiles(folderOf("deep-0"), ".log") < 10);
        Await.until("the replaced segments are deleted", TIMEOUT, () -> countFiles(NODE.data(), ".in-use-") == 0);
        assertAllIsRead();
        assertThat(metric("log_file_open_retries_total")).isZero();
    }

    @Test
    void aWriteWaitsWhileTheProcessIsOutOfDescriptors() throws IOException {
        CLUSTER.createTopic("starved", 2, 1);
        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            producer.send(record("starved", 0, 0)).join();
            setSoftLimit(16);
            var pending = producer.send(record("starved", 1, 1));
            Await.until(
                    "the node names the limit",
                    TIMEOUT,
                    () -> !NODE.isRunning() || NODE.output().contains("raise ulimit -n"));
            assertThat(NODE.isRunning()).isTrue();
            setSoftLimit(ULIMIT);
            assertThat(pending).succeedsWithin(TIMEOUT);
        }
        assertThat(read("starved", 2, 2)).containsExactly(0, 1);
        assertThat(metric("log_file_open_retries_total")).isPositive();
    }

    private static void setSoftLimit(int limit) throws IOException {
        var prlimit = new ProcessBuilder("prlimit", "--pid=" + NODE.handle().pid(), "--nofile=" + limit + ":");
        assertThat(Command.end(prlimit.redirectErrorStream(true).start())).isEqualTo(new Command(0, ""));
    }

    private static void restart() {
        NODE.start();
        CLUSTER.awaitFullIsr();
    }

    private static void assertAllIsRead() {
        var all = IntStream.range(0, FILES).boxed().toList();
        assertThat(read("wide", FILES, FILES)).isEqualTo(all);
        assertThat(read("deep", 1, FILES)).isEqualTo(all);
        assertThat(metric("log_open_files_max")).isEqualTo(OPEN_FILES_MAX);
        assertThat(metric("log_open_files")).isBetween(1.0, OPEN_FILES_MAX);
        assertThat(metric("log_file_evictions_total")).isPositive();
    }

    /** Consecutive numbers are a second apart, so that each rolls a segment where segment.ms is 1. */
    private static ProducerRecord record(String topic, int partition, int number) {
        byte[] text = Integer.toString(number).getBytes(UTF_8);
        return new ProducerRecord(topic, partition, 1_700_000_000_000L + number * 1000L, text, text, List.of());
    }

    /** The numbers in a topic, sorted. */
    private static List<Integer> read(String topic, int partitions, int count) {
        var numbers = new ArrayList<Integer>();
        try (var consumer = new Consumer(CLUSTER.config(Map.of()))) {
            consumer.assign(IntStream.range(0, partitions)
                    .mapToObj(i -> new TopicPartition(topic, i))
                    .toList());
            consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
            while (numbers.size() < count) {
                var records = consumer.poll(TIMEOUT);
                assertThat(records)
                        .as("%s after %d records", topic, numbers.size())
                        .isNotEmpty();
                records.forEach(record -> numbers.add(Integer.valueOf(new String(record.value(), UTF_8))));
            }
        }
        numbers.sort(null);
        return numbers;
    }

    private static double metric(String name) {
        return Scrape.of(CLUSTER.http(1)).value("flotilla_" + name);
    }

    private static Path folderOf(String partition) {
        return NODE.data().resolve(Segments.folders(NODE, partition).get(0));
    }

    private static long countFiles(Path directory, String namePart) {
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().contains(namePart))
                    .count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
