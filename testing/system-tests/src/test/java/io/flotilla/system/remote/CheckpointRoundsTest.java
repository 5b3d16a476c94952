package io.flotilla.system.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.backup.SavedLogs;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.proto.internal.v1.SavedLog;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.remote.ObjectStoreClient;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checkpoints of a running cluster, as its bucket shows them. */
@Tag("slow")
class CheckpointRoundsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int TRANSACTIONS = 10;
    private static final Map<String, String> SERVER = Map.of(
            "backup.interval.ms", "200", "backup.retention.ms", "1000", "transaction.state.log.num.partitions", "2");

    @TempDir
    Path bucket;

    @Test
    void checkpointsContinueAfterAFailoverAndTheSweepKeepsWhatTheyName() {
        try (InProcessCluster cluster = RemoteFixture.cluster(3, bucket, SERVER)) {
            cluster.start();
            cluster.createTopic(new NewTopic("orders", 1, 3));
            commitAndAwaitExpiryOfEarlierCheckpoints(cluster);
            List<Path> early = RemoteFixture.objects(bucket, "backup");

            Await.until(
                    "the manifests are on every broker",
                    TIMEOUT,
                    () -> IntStream.range(0, ManifestCoordinator.SHARDS)
                            .allMatch(shard -> cluster.partition(InternalTopics.REMOTE, shard)
                                            .isr()
                                            .size()
                                    == 3));
            cluster.awaitFullIsr();
            int leader = cluster.leader(InternalTopics.REMOTE, 0);
            cluster.stop(leader);
            commitAndAwaitExpiryOfEarlierCheckpoints(cluster);

            Await.until(
                    "backup objects are deleted", TIMEOUT, () -> !early.stream().allMatch(Files::exists));
            assertThat(Scrape.of(cluster.layout().http(leader % 3 + 1)).value("flotilla_backup_checkpoint_age_seconds"))
                    .isPositive();
        }

        Path key =
                bucket.relativize(RemoteFixture.objects(bucket, "checkpoints").get(0));
        var settings = new RemoteSettings(1 << 20, 1, 1, 1, 1, 1, RemoteSettings.Scrub.OFF);
        try (var store = ObjectStoreClient.open(
                new RemoteConfig(bucket.toUri(), Optional.empty(), Optional.empty(), settings))) {
            var checkpoints = new Checkpoints(
                    store,
                    new ObjectKeys(key.getName(0).toString(), key.getName(1).toString()));
            assertThat(checkpoints.list().join()).isNotEmpty().allSatisfy(each -> assertComplete(checkpoints, each));
        }
    }

    private void commitAndAwaitExpiryOfEarlierCheckpoints(InProcessCluster cluster) {
        try (var producer = new Producer(cluster.config(Map.of("transactional.id", "shop")))) {
            producer.initTransactions();
            for (int i = 0; i < TRANSACTIONS; i++) {
                producer.beginTransaction();
                producer.send(ProducerRecord.of("orders", null, "order " + i)).join();
                producer.commitTransaction();
            }
        }
        long committedMs = System.currentTimeMillis();
        Await.until(
                "only later checkpoints are left",
                TIMEOUT,
                () -> RemoteFixture.objects(bucket, "checkpoints").stream()
                        .findFirst()
                        .flatMap(oldest -> CheckpointKey.parse(oldest.toString()))
                        .filter(oldest -> oldest.timeMs() > committedMs)
                        .isPresent());
    }

    private static void assertComplete(Checkpoints checkpoints, CheckpointKey key) {
        Checkpoint checkpoint = checkpoints.read(key).join();
        TopicsImage topics = checkpoints.readMetadata(checkpoint).join().topics();
        var saved = new SavedLogs(checkpoints.store(), checkpoints.keys());
        Map<PartitionId, SavedLog> logs = new TreeMap<>();
        saved.forEach(checkpoint, log -> logs.put(SavedLogs.id(log), log)).join();
        saved.verify(logs.values()).join();

        assertThat(logs).hasSize(topics.partitionCount());
        assertThat(logs.get(new PartitionId(topics.named("orders").orElseThrow().id(), 0))
                        .getEndOffset())
                .as("a record per transaction, and all markers but perhaps the last")
                .isGreaterThanOrEqualTo(4 * TRANSACTIONS - 1);
    }
}
