package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.flotilla.client.Consumer;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.LogDirDescription.ReplicaDescription;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.Shell;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A partition's only replica is corrupted. Its files are kept, and it stays readable below the corruption (R19). */
@Tag("process")
@Tag("ci")
class CorruptOnlyReplicaTest {
    private static final TopicPartition PARTITION = new TopicPartition("only", 0);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            1,
            Map.of(
                    "log.scrub.interval.ms",
                    "1000",
                    "log.scrub.bytes.per.second",
                    "20000000",
                    "http.api.enable",
                    "true"));

    @Test
    void soleReplicaThatIsCorruptRejectsWritesAndServesReadsBelowTheCorruption() throws Exception {
        CLUSTER.createTopic("only", 1, 1);
        NodeProcess node = CLUSTER.node(1);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "only").valuesOf(1_000).continuously()) {
            load.awaitMore(400);
            load.end();
            node.stop(); // empties the commit journal, whose replay would restore the flipped bit
            node.start();
            CLUSTER.awaitReady(1);
            Path segment = Segments.of(node, "only-0").get(0);
            Segments.flipBit(segment, Segments.size(segment) / 2);
            byte[] stored = Files.readAllBytes(segment);
            awaitNoLeader();
            assertThat(segment.resolveSibling("damage")).exists();
            node.awaitOutput("is corrupt from offset ", "otherwise nothing is deleted");
            long corruptFrom = corruptFrom(segment);
            assertReadBelow(corruptFrom);
            assertNotWritten(corruptFrom, segment);
            assertHttpReadFails(corruptFrom);
            assertReportedAsOffline();

            node.kill();
            node.start();
            CLUSTER.awaitReady(1);
            awaitNoLeader();
            assertThat(Segments.folders(node, "only-0")).hasSize(1);
            assertThat(Files.readAllBytes(segment)).isEqualTo(stored);
            assertReadBelow(corruptFrom);

            CLUSTER.admin().electLeaders(ElectionKind.UNCLEAN, List.of(PARTITION));
            CLUSTER.awaitLeader("only", 0);
            AckedLoad.Result result = load.verify();
            assertThat(result.lost()).isBetween(1, result.acked() - 1);
            assertThat(result.duplicated() + result.reordered() + result.aborted())
                    .isZero();
            assertThat(Files.readAllBytes(segment)).isEqualTo(stored);
        }
    }

    private static void assertReportedAsOffline() throws Exception {
        Shell.Run ready = Shell.run(
                Map.of(),
                "'" + Shell.SCRIPTS.resolve("flotilla")
                        + "' cluster ready --full-isr --timeout-ms 300000 --bootstrap-server " + CLUSTER.client(1));
        assertThat(ready.code()).as(ready.output()).isEqualTo(1);
        assertThat(ready.output()).contains("offline partitions", "explain partition only-0");
    }

    /** Returns the first corrupt offset, as DescribeLogDirs reports it. */
    private static long corruptFrom(Path segment) {
        String damage = CLUSTER.admin().describeLogDirs(List.of(1), List.of("only")).stream()
                .flatMap(broker -> broker.dirs().stream())
                .flatMap(dir -> dir.replicas().stream())
                .map(ReplicaDescription::damage)
                .collect(Collectors.joining());
        Matcher matcher = Pattern.compile("lost from offset (\\d+) on, kept and read-only below: .*")
                .matcher(damage);
        assertThat(matcher).matches(Matcher::matches, "describes the corruption");
        assertThat(damage).contains(segment.getFileName().toString());
        return Long.parseLong(matcher.group(1));
    }

    private static void assertReadBelow(long corruptFrom) {
        List<Long> offsets = new ArrayList<>();
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of()))) {
            consumer.assign(List.of(PARTITION));
            consumer.seekToBeginning(List.of(PARTITION));
            Await.until("all records below the corruption are read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> offsets.add(record.offset()));
                return offsets.size() >= corruptFrom;
            });
            assertThat(consumer.poll(Duration.ofMillis(200))).isEmpty();
            assertThat(consumer.position(PARTITION)).isEqualTo(corruptFrom);
        }
        assertThat(offsets).isEqualTo(LongStream.range(0, corruptFrom).boxed().toList());
    }

    private static void assertNotWritten(long corruptFrom, Path segment) {
        try (Producer producer = new Producer(CLUSTER.config(
                Map.of("linger.ms", "0", "request.timeout.ms", "1000", "delivery.timeout.ms", "1500")))) {
            AtomicReference<Throwable> failure = new AtomicReference<>();
            Await.until("a send gets the broker's reason before it expires", TIMEOUT, () -> {
                failure.set(assertThrows(
                        ExecutionException.class, producer.send(ProducerRecord.of("only", "key", "late"))::get));
                return failure.get().toString().contains("corrupt");
            });
            assertThat(failure.get())
                    .hasMessageContaining("corrupt from offset " + corruptFrom)
                    .hasMessageContaining(segment.getFileName().toString())
                    .hasMessageContaining("restore the file");
        }
    }

    private static void assertHttpReadFails(long corruptFrom) throws IOException {
        var url = URI.create("http://" + CLUSTER.http(1) + "/v1/topics/only/records")
                .toURL();
        var connection = (HttpURLConnection) url.openConnection();
        assertThat(connection.getResponseCode()).isEqualTo(503);
        try (var body = connection.getErrorStream()) {
            assertThat(body).asString(StandardCharsets.UTF_8).contains("corrupt from offset " + corruptFrom);
        }
    }

    private static void awaitNoLeader() {
        Await.until(
                "the partition has no leader",
                TIMEOUT,
                () -> CLUSTER.partition("only", 0).leader() < 1);
    }
}
