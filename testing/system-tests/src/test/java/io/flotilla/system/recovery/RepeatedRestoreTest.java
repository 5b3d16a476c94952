package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster is restored twice, by an operator who does not remember the first time. */
@Tag("system")
class RepeatedRestoreTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final InProcessCluster cluster = InProcessCluster.ofNodes(1);
    private final BackupTool tool = new BackupTool(cluster);

    @TempDir
    Path folder;

    private interface Restore {
        String run() throws IOException;
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void restoreOfAnotherBackupTakesTheNextGeneration() throws IOException {
        cluster.start().stop(1);
        Path monday = folder.resolve("monday");
        Path tuesday = folder.resolve("tuesday");
        succeeds(tool.create(1, monday));
        succeeds(tool.create(1, tuesday));

        tool.loseDisk(1);
        assertThat(succeeds(tool.restore(1, tuesday, "--whole-cluster"))).contains("in generation 1");
        tool.loseDisk(1);
        assertThat(fails(tool.restore(1, monday, "--generation=1"))).contains("has had generation 1");
        assertThat(succeeds(tool.restore(1, monday, "--whole-cluster"))).contains("in generation 2");
        loseHost();
        assertThat(succeeds(tool.restore(1, monday, "--whole-cluster"))).contains("in generation 3");
    }

    @Test
    void offlineRestoreThatFindsNoTraceOfTheFirstDropsNoRecord() throws IOException {
        start(Map.of());
        cluster.stop(1);
        Path backup = folder.resolve("backup");
        succeeds(tool.create(1, backup));

        assertNoRecordIsDropped(() -> {
            Files.deleteIfExists(backup.resolve("node-1/restored-generation")); // as in a new download of it
            return succeeds(tool.restore(1, backup, "--generation=1"));
        });
    }

    @Test
    void checkpointRestoreThatFindsNoTraceOfTheFirstDropsNoRecord() throws IOException {
        Path bucket = Files.createDirectory(folder.resolve("bucket"));
        Map<String, String> properties = new TreeMap<>(RemoteFixture.properties(bucket));
        properties.putAll(Map.of("cluster.id", "shop", "backup.interval.ms", "1000"));
        start(properties);
        long createdMs = System.currentTimeMillis();
        Await.until(
                "a checkpoint has the topic",
                TIMEOUT,
                () -> RemoteFixture.objects(bucket, "checkpoints").stream()
                        .flatMap(object -> CheckpointKey.parse(object.toString()).stream())
                        .anyMatch(key -> key.timeMs() > createdMs));
        cluster.stop(1);

        assertNoRecordIsDropped(() -> {
            try (Stream<Path> generations = Files.list(bucket.resolve("shop"))) { // as after a rehearsal
                for (Path generation : generations.toList()) {
                    if (generation.getFileName().toString().startsWith("1-")) {
                        MoreFiles.deleteRecursively(generation, RecursiveDeleteOption.ALLOW_INSECURE);
                    }
                }
            }
            return succeeds(tool.onCheckpoint("restore", 1, "latest"));
        });
    }

    private void start(Map<String, String> properties) {
        tool.configure(1, false, properties);
        cluster.start().createTopic(new NewTopic("bills", 1, 1));
    }

    private void assertNoRecordIsDropped(Restore restore) throws IOException {
        loseHost();
        assertThat(restore.run()).contains("in generation 1");
        cluster.start();
        try (var survivor = new Producer(cluster.config(Map.of()))) {
            send(survivor, "lost");
            long lostRevision = revision();
            cluster.stop(1);
            loseHost();
            assertThat(restore.run()).contains("in generation 1");
            cluster.start();
            restartBeyond(lostRevision);
            try (var fresh = new Producer(cluster.config(Map.of()))) {
                send(fresh, "first");
                send(fresh, "second");
            }
            send(survivor, "survivor");
        }
        assertThat(read()).containsExactly("first", "second", "survivor");
    }

    /**
     * Both restores have one history id, so the survivor resumes its watch at the revision at which the lost cluster
     * stopped. A restart from a later revision passes that, and the leader epoch that the survivor has seen.
     */
    private void restartBeyond(long lostRevision) {
        long stoppedFrom;
        do {
            stoppedFrom = revision();
            cluster.stop(1);
            cluster.start();
        } while (stoppedFrom <= lostRevision);
    }

    private long revision() {
        try (var stub = new StubClient(cluster.address(1))) {
            return stub.metadata()
                    .describe(MetadataServiceDescribeRequest.getDefaultInstance())
                    .getRevision();
        }
    }

    private void loseHost() throws IOException {
        MoreFiles.deleteDirectoryContents(cluster.home(1), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    private static void send(Producer producer, String value) {
        producer.send(ProducerRecord.of("bills", null, value)).join();
    }

    private List<String> read() {
        List<String> values = new ArrayList<>();
        try (var stub = new StubClient(cluster.address(1))) {
            stub.streams()
                    .read(ReadRequest.newBuilder()
                            .setTopic("bills")
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> values.add(record.getValue().toStringUtf8())));
        }
        return values;
    }
}
