package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves a cluster to another store, as docs/operate/tiered-storage.md describes, and in ways that it forbids. */
@Tag("slow")
class BucketMoveTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);

    @TempDir
    Path old;

    @TempDir
    Path moved;

    private InProcessCluster cluster;
    private BackupTool tool;
    private long end;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void rollingMoveStopsUploadsAndLosesNothing(@TempDir Path links) throws IOException {
        start(3);
        copy();
        writeUntilTiered();

        restart(1, moved);
        awaitAgreed(0);
        awaitWarning("have not confirmed that they use");
        List<Path> before = data();
        write(10);
        awaitWarning("Failed to upload");
        assertThat(data()).isEqualTo(before);

        copy();
        restart(2, moved);
        restart(3, Files.createSymbolicLink(links.resolve("another name"), moved));
        awaitAgreed(1);
        MoreFiles.deleteDirectoryContents(old, RecursiveDeleteOption.ALLOW_INSECURE);

        assertNothingIsLost();
    }

    @Test
    void singleNodeRefusesAnOutdatedCopy() throws IOException {
        start(1);
        copy();
        writeUntilTiered();
        List<Path> before = data(moved).toList();

        restart(1, moved);
        write(10);

        awaitWarning("lacks objects that this broker has uploaded");
        awaitAgreed(0);
        assertThat(data(moved).toList()).isEqualTo(before);
        copy();
        awaitAgreed(1);
        assertNothingIsLost();
    }

    private void start(int nodes) {
        cluster = InProcessCluster.ofNodes(nodes, properties(old));
        tool = new BackupTool(cluster);
        RemoteFixture.createTieredTopic(cluster.start(), EVENTS.topic(), 1, nodes, Map.of());
        writeUntilTiered();
    }

    private static Map<String, String> properties(Path bucket) {
        Map<String, String> properties = RemoteFixture.properties(bucket);
        properties.putAll(Map.of("backup.interval.ms", "1000", "backup.retention.ms", "20000"));
        return properties;
    }

    private void restart(int id, Path bucket) {
        cluster.awaitFullIsr();
        cluster.stop(id);
        tool.configure(id, false, properties(bucket));
        cluster.startInOrder(id);
    }

    /** As a tool copies a bucket that is in use: in key order, and without deleting. */
    private void copy() throws IOException {
        for (Path object : RemoteFixture.objects(old, "")) {
            Path target = moved.resolve(old.relativize(object));
            Files.createDirectories(target.getParent());
            try {
                Path partial = Files.copy(object, moved.resolve("partial"));
                Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
            } catch (NoSuchFileException deleted) {
                // The cluster no longer needs it.
            }
        }
    }

    private List<Path> data() {
        return Stream.concat(data(old), data(moved)).toList();
    }

    private static Stream<Path> data(Path bucket) {
        return Stream.of("backup", "checkpoints", "logs", "pages")
                .flatMap(folder -> RemoteFixture.objects(bucket, folder).stream());
    }

    private void awaitAgreed(int value) {
        Await.until(
                "remote_store_agreed is " + value,
                TIMEOUT,
                () -> cluster.layout().ids().stream()
                        .allMatch(id ->
                                Scrape.of(cluster.layout().http(id)).value("flotilla_remote_store_agreed") == value));
    }

    private void awaitWarning(String text) {
        Await.until(
                "a broker logs " + text, TIMEOUT, () -> cluster.log().stream().anyMatch(line -> line.contains(text)));
    }

    private void write(int records) {
        try (var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < records; i++) {
                var record = new ProducerRecord(EVENTS.topic(), 0, null, new byte[10_000]);
                end = producer.send(record).join().offset() + 1;
            }
        }
    }

    /** Afterwards, new records are only in the store. */
    private void writeUntilTiered() {
        write(1);
        long first = end;
        Await.until("the records are only in the store", TIMEOUT, () -> {
            write(2);
            return cluster.layout().ids().stream()
                    .allMatch(id -> RemoteFixture.localStart(cluster, id, EVENTS.topic(), 0) > first);
        });
    }

    private void assertNothingIsLost() {
        List<Path> checkpoints = RemoteFixture.objects(moved, "checkpoints");
        writeUntilTiered();
        List<Long> offsets = new ArrayList<>();
        try (var consumer = new Consumer(cluster.config(Map.of()))) {
            consumer.assign(List.of(EVENTS));
            consumer.seek(EVENTS, 0);
            Await.until("all records are read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                return offsets.size() >= end;
            });
        }
        assertThat(offsets).isEqualTo(LongStream.range(0, end).boxed().toList());
        Await.until(
                "a checkpoint is taken",
                TIMEOUT,
                () -> !checkpoints.containsAll(RemoteFixture.objects(moved, "checkpoints")));
        succeeds(tool.onCheckpoint("verify", 1, "latest"));
    }
}
