package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ObjectArrays;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node with the default reserves keeps its logs and its metadata on a file system with few inodes. */
@Tag("slow")
@Tag("ci")
class FewInodesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int PARTITIONS = 40;

    @RegisterExtension
    static final SmallDisk DISK = SmallDisk.inMemory(4096);

    private final ClusterLayout layout = new ClusterLayout(List.of(1), List.of(1), List.of(1), false);
    private final InProcessCluster cluster = InProcessCluster.of(layout, Map.of());
    private final Path other = DISK.path().resolve("other-program");

    @BeforeEach
    void start() throws IOException {
        Files.createDirectories(cluster.folder());
        DISK.assumeMounted();
        DISK.limitInodes(500);
        Files.createDirectory(other);
        Map<String, String> properties = layout.properties(1, DISK.path().resolve("node"), false);
        properties.keySet().removeIf(key -> key.endsWith("free.bytes.min"));
        cluster.put(1, InProcessCluster.newNode(properties));
        cluster.start();
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
        MoreFiles.deleteDirectoryContents(DISK.path(), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    @Test
    void trashEvictsBeforeTheInodesRunOut() {
        for (int round = 0; round < 14; round++) {
            cluster.createTopic(new NewTopic("orders-" + round, PARTITIONS, 1));
            fill("orders-" + round, PARTITIONS, TIMEOUT.toMillis() / 2);
            cluster.admin().deleteTopics(List.of("orders-" + round)).get(0).orThrow();
            assertThat(run("trash", "--list").code()).isZero(); // waits for the deletion
        }

        for (int round = 0; round < 13; round++) { // a restore refuses to evict these
            assertThat(run("trash", "--purge", "--topic", "orders-" + round).code())
                    .isZero();
        }
        assertThat(run("trash", "--restore", "orders-13").output()).contains("Restored " + PARTITIONS + " records");
        assertThat(cluster.log()).anyMatch(line -> line.contains("cannot keep deleted records of topic orders-0"));
        assertThat(cluster.log()).noneMatch(line -> line.contains("too few to accept writes"));
    }

    @Test
    void nodeStartsAndDeletesATopicAfterAnotherProgramTookEveryInode() throws IOException {
        cluster.createTopic(new NewTopic("kept", 1, 1));
        cluster.createTopic(new NewTopic("large", 2 * PARTITIONS, 1));
        fill("kept", 1, TIMEOUT.toMillis());
        fill("large", 2 * PARTITIONS, TIMEOUT.toMillis());

        DISK.takeInodes(other);
        Await.until(
                "the broker names the cause",
                TIMEOUT,
                () -> cluster.log().stream().anyMatch(line -> line.contains("inodes free, too few to accept writes")));
        assertThatThrownBy(() -> fill("kept", 1, 1_500)).hasMessageContaining("inodes");
        assertThat(run("cluster", "health").output()).contains("1 disk full", "inodes free");
        DISK.takeInodes(other);
        cluster.stop(1);
        assertThat(DISK.path().resolve("node/data/.clean-stop")).exists();
        DISK.takeInodes(other);
        cluster.start().awaitFullIsr();
        try (var consumer = new Consumer(cluster.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition("kept", 0)));
            assertThat(consumer.poll(TIMEOUT).size()).isPositive();
        }
        cluster.admin().deleteTopics(List.of("large")).get(0).orThrow();

        fill("kept", 1, TIMEOUT.toMillis());
        assertThat(cluster.log()).noneMatch(line -> line.contains("offline") || line.contains("halting"));
    }

    @Test
    void creationFailsAtOnceWithTheControllersReason() throws IOException {
        DISK.takeInodes(other);
        Await.until(
                "the controller has noticed",
                TIMEOUT,
                () -> cluster.log().stream().anyMatch(line -> line.contains("inodes are free for the metadata log")));

        Command refused = run("topics", "--create", "--topic", "more");

        assertThat(refused.code()).isOne();
        assertThat(refused.output())
                .contains("inodes are free for the metadata log")
                .doesNotContain("default.api.timeout.ms");
    }

    /** Writes a record to each partition. */
    private void fill(String topic, int partitions, long timeoutMs) {
        var timeouts = Map.of("delivery.timeout.ms", "" + timeoutMs, "request.timeout.ms", "" + timeoutMs / 2);
        try (var producer = new Producer(cluster.config(timeouts))) {
            IntStream.range(0, partitions)
                    .mapToObj(partition -> producer.send(new ProducerRecord(topic, partition, null, new byte[1])))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private Command run(String... command) {
        return Command.run(ObjectArrays.concat(command, "--bootstrap-server=" + cluster.address(1)));
    }
}
