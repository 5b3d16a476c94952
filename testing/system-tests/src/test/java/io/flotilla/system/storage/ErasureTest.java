package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Searches every file of a node for records that were purged, or deleted without the trash. */
@Tag("slow")
@Tag("ci")
class ErasureTest {

    /** Shorter than the interval of the journal's trims, and than file.delete.delay.ms. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final int RECORDS = 20;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("log.cleaner.backoff.ms", "100"));

    @BeforeAll
    static void awaitCommitJournal() {
        CLUSTER.createTopic(new NewTopic("other", 1, 1));
        Await.until("commits use the journal", TIMEOUT, () -> {
            send("other");
            return filesWith("other").stream().anyMatch(name -> name.endsWith(".journal"));
        });
    }

    @Test
    void purgeAfterATopicsDeletion() {
        createAndFill("deleted", Map.of());
        CLUSTER.admin().deleteTopics(List.of("deleted")).get(0).orThrow();

        purge("deleted");

        assertThat(filesWith("deleted")).isEmpty();
    }

    @Test
    void purgeAfterDeleteRecords() {
        createAndFill("emptied", Map.of("durability", "replicated"));
        CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("emptied", 0), (long) RECORDS));

        purge("emptied");

        assertThat(filesWith("emptied")).isEmpty();
    }

    @Test
    void purgeAfterAFirstCompaction() {
        createAndFill("compacted", Map.of("max.compaction.lag.ms", "100", "min.cleanable.dirty.ratio", "0"));
        try (var producer = new Producer(CLUSTER.config(Map.of()))) {
            producer.send(ProducerRecord.of("compacted", "key", "newest")).join();
        }
        var compact = ConfigChange.set("cleanup.policy", "compact");
        CLUSTER.admin()
                .alterConfigs(Map.of(ConfigResource.topic("compacted"), List.of(compact)))
                .forEach(OperationResult::orThrow);
        Await.until(
                "the cleaner has replaced the segment",
                TIMEOUT,
                () -> filesWith("compacted").stream().noneMatch(name -> name.startsWith("compacted-0")));

        purge("compacted");

        assertThat(filesWith("compacted")).isEmpty();
    }

    @Test
    void deletionWithoutTheTrash() {
        createAndFill("unkept", Map.of("trash.retention.ms", "0"));

        CLUSTER.admin().deleteTopics(List.of("unkept")).get(0).orThrow();

        Await.until(
                "no file has the records", TIMEOUT, () -> filesWith("unkept").isEmpty());
    }

    private static void createAndFill(String topic, Map<String, String> configs) {
        CLUSTER.createTopic(new NewTopic(topic, 1, 1).withConfigs(configs));
        send(topic);
        send("other");
    }

    private static void send(String topic) {
        try (var producer = new Producer(CLUSTER.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(ProducerRecord.of(topic, "key", "secret of " + topic))
                        .join();
            }
        }
    }

    private static void purge(String topic) {
        var purge = Command.run("trash", "--bootstrap-server", CLUSTER.address(1), "--purge", "--topic", topic);
        assertThat(purge.code()).as(purge.output()).isZero();
    }

    private static List<String> filesWith(String topic) {
        var found = new ArrayList<String>();
        try (Stream<Path> files = Files.walk(CLUSTER.data(1))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains("secret of " + topic)) {
                    found.add(CLUSTER.data(1).relativize(file).toString());
                }
            }
        } catch (NoSuchFileException | UncheckedIOException deletedMeanwhile) {
            return filesWith(topic);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return found;
    }
}
