package io.flotilla.system.storage;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two brokers and the metadata log share a file system that fills up. The limits are an eighth of the defaults. */
@Tag("slow")
class DiskReserveTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long MIB = 1 << 20;
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @RegisterExtension
    static final SmallDisk DISK = SmallDisk.inMemory(256);

    private final ClusterLayout layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false);
    private final InProcessCluster cluster = InProcessCluster.of(layout, Map.of());

    @BeforeEach
    void start() throws IOException {
        Files.createDirectories(cluster.folder());
        DISK.assumeMounted();
        for (int id : layout.ids()) {
            Map<String, String> properties = layout.properties(id, DISK.path().resolve("nodes/" + id), false);
            properties.put("log.free.bytes.min", Long.toString(64 * MIB));
            properties.put("metadata.log.free.bytes.min", Long.toString(32 * MIB));
            properties.put("log.retention.check.interval.ms", "1000");
            properties.put("offsets.topic.num.partitions", "1");
            properties.put("transaction.state.log.num.partitions", "1");
            cluster.put(id, InProcessCluster.newNode(properties));
        }
        cluster.start();
    }

    @AfterEach
    void stop() throws IOException {
        Files.deleteIfExists(DISK.path().resolve("filler"));
        cluster.stop(2);
        cluster.close();
        if (Files.exists(DISK.path().resolve("nodes"))) {
            MoreFiles.deleteRecursively(DISK.path().resolve("nodes"), RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    /** With 20 MiB, followers and the controller are short of space too. */
    @ParameterizedTest
    @ValueSource(ints = {50, 20})
    void transactionsEndAndTheFirstGroupAndQueueRead(int freeMib) throws IOException {
        cluster.createTopic(new NewTopic("orders", 1, 2));
        try (var producer = new Producer(cluster.config(Map.of("transactional.id", "checkout")))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(ProducerRecord.of("orders", "key", "value")).join();
            leaveFree(freeMib);
            producer.commitTransaction();
        }
        try (var consumer = new Consumer(cluster.config(Map.of(
                        "group.id", "readers", "auto.offset.reset", "earliest", "isolation.level", "read_committed")));
                var worker = new QueueConsumer(cluster.config(Map.of("group.id", "workers")))) {
            consumer.subscribe(List.of("orders"));
            Await.until(
                    "the group reads",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofSeconds(1)).size() == 1);
            consumer.commitSync();
            worker.subscribe(List.of("orders"));
            worker.acknowledge(worker.poll(TIMEOUT).get(0));
            assertThat(worker.commitSync()).allMatch(outcome -> outcome.error().isEmpty());
        }
        assertThat(cluster.log()).noneMatch(line -> line.contains("Reloading"));
    }

    @Test
    void keyValueStoreUsesOnlyPartOfTheReserve() throws IOException {
        byte[] value = new byte[200_000];
        new Random(1).nextBytes(value);
        leaveFree(50);
        try (var kv = new Kv(cluster.config(Map.of("default.api.timeout.ms", "10000")))) {
            kv.put("flag", "on");
            assertThatThrownBy(() -> IntStream.range(0, 200).forEach(i -> kv.put("key" + i, value)))
                    .isInstanceOf(FlotillaException.class);

            assertThat(DISK.freeBytes()).isBetween(16 * MIB, 36 * MIB);
            assertThat(kv.get("flag")).isPresent();
        }
        assertThat(cluster.log()).noneMatch(line -> line.contains("Reloading"));
    }

    @ParameterizedTest
    @CsvSource({"delete-records, false", "retention, true", "delete-topic, true"})
    void remedyFreesADiskWithoutAnySpace(String remedy, boolean restart) throws IOException {
        cluster.createTopic(new NewTopic("orders", 1, 2).withConfigs(Map.of("durability", "replicated")));
        try (var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < 50; i++) {
                producer.send(ProducerRecord.of("orders", "key", "x".repeat(500_000)))
                        .join();
            }
        }
        if (restart) {
            cluster.stop(2, 1);
            DISK.fill();
            cluster.start().awaitFullIsr();
        } else {
            leaveFree(0);
            Await.until(
                    "the controller releases its ballast",
                    TIMEOUT,
                    () -> !Files.exists(DISK.path().resolve("nodes/1/data/__metadata/metadata-ballast")));
        }
        leaveFree(0);

        switch (remedy) {
            case "delete-records" ->
                assertThat(cluster.admin().deleteRecords(Map.of(ORDERS, 50L)))
                        .allMatch(result -> result.error().isEmpty());
            case "retention" ->
                cluster.admin()
                        .alterConfigs(
                                Map.of(ConfigResource.topic("orders"), List.of(ConfigChange.set("retention.ms", "1"))))
                        .forEach(OperationResult::orThrow);
            default -> cluster.admin().deleteTopics(List.of("orders")).get(0).orThrow();
        }

        Await.until("both replicas are deleted", TIMEOUT, () -> DISK.freeBytes() > 30 * MIB);
    }

    private void leaveFree(int mib) throws IOException {
        byte[] page = new byte[4096];
        try (var filler = Files.newOutputStream(DISK.path().resolve("filler"), CREATE, APPEND)) {
            for (long left = DISK.freeBytes() - mib * MIB; left > 0; left -= page.length) {
                filler.write(page);
            }
        } catch (IOException full) {
            assertThat(full).hasMessageContaining("No space left");
        }
        for (int id : layout.ids()) {
            Await.until(
                    "broker " + id + " is low on space",
                    TIMEOUT,
                    () -> cluster.log().stream()
                            .anyMatch(
                                    line -> line.contains("nodes/" + id) && line.contains("too few to accept writes")));
        }
    }
}
