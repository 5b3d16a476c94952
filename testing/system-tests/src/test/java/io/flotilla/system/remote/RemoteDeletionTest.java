package io.flotilla.system.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemoteDeletionTest {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final ConfigChange ENABLE = ConfigChange.set("remote.storage.enable", "true");

    @TempDir
    Path bucket;

    @Test
    void disablingTieringAndDeletingTheTopicEachDeleteItsObjects() {
        try (InProcessCluster cluster =
                RemoteFixture.cluster(1, bucket, Map.of()).start()) {
            RemoteFixture.createTieredTopic(cluster, "orders", 1, 1, Map.of());
            assertThatThrownBy(() -> alter(cluster, ConfigChange.set("local.retention.ms", "604800001")))
                    .as("only the broker knows its default retention")
                    .hasMessageContaining("at most 604800000");
            produceUntilUploaded(cluster);

            alter(
                    cluster,
                    ConfigChange.set("remote.storage.enable", "false"),
                    ConfigChange.set("remote.log.delete.on.disable", "true"));
            Await.until("the objects are deleted", WAIT, () -> objects().isEmpty());

            alter(cluster, ENABLE);
            produceUntilUploaded(cluster);
            cluster.admin().deleteTopics(List.of("orders")).get(0).orThrow();
            Await.until(
                    "the objects of the deleted topic are deleted",
                    WAIT,
                    () -> objects().isEmpty());
        }
    }

    @Test
    void theObjectsOfLostManifestsStayUntilTheyAreAdopted() throws IOException {
        try (InProcessCluster cluster =
                RemoteFixture.cluster(1, bucket, Map.of()).start()) {
            RemoteFixture.createTieredTopic(cluster, "orders", 1, 1, Map.of());
            produceUntilUploaded(cluster);
            cluster.stop(1);
            List<Path> old = objects();
            Path oldMarker = markers().get(0);
            for (File log :
                    cluster.data(1).toFile().listFiles((data, name) -> name.startsWith(InternalTopics.REMOTE))) {
                MoreFiles.deleteRecursively(log.toPath(), RecursiveDeleteOption.ALLOW_INSECURE);
            }

            cluster.startInOrder(1);
            Await.until("the empty manifests have leaders", WAIT, () -> {
                cluster.admin().electLeadersOfAll(ElectionKind.UNCLEAN);
                return markers().size() > 1
                        && IntStream.range(0, ManifestCoordinator.SHARDS)
                                .allMatch(shard -> cluster.partition(InternalTopics.REMOTE, shard)
                                                .leader()
                                        == 1);
            });
            Path folder = produceUntilUploaded(cluster).getParent();
            Path orphan = Files.createFile(folder.resolve("%020d-0-%016x.remote".formatted(0, 1)));
            Await.until("the new generation is swept", WAIT, () -> !Files.exists(orphan));
            assertThat(objects()).containsAll(old);

            RemoteFixture.expireHeartbeats(bucket);
            assertThat(cluster.admin().adoptRemoteStorage())
                    .contains(oldMarker.getParent().getFileName().toString());
            Await.until(
                    "the old generation is forgotten",
                    WAIT,
                    () -> cluster.admin().adoptRemoteStorage().isEmpty());
            assertThat(objects()).isNotEmpty().doesNotContainAnyElementsOf(old);
            assertThat(oldMarker).doesNotExist();
        }
    }

    /** Returns a new object. There are two by then, so the first one is committed. */
    private Path produceUntilUploaded(InProcessCluster cluster) {
        List<Path> before = objects();
        try (var producer = new Producer(cluster.config(Map.of()))) {
            Await.until("records are uploaded", WAIT, () -> {
                producer.send(new ProducerRecord("orders", 0, null, new byte[20_000]))
                        .join();
                return objects().size() >= before.size() + 2;
            });
        }
        return objects().stream()
                .filter(object -> !before.contains(object))
                .findFirst()
                .orElseThrow();
    }

    private static void alter(InProcessCluster cluster, ConfigChange... changes) {
        cluster.admin()
                .alterConfigs(Map.of(ConfigResource.topic("orders"), List.of(changes)))
                .get(0)
                .orThrow();
    }

    private List<Path> objects() {
        return RemoteFixture.objects(bucket, "logs");
    }

    private List<Path> markers() {
        return RemoteFixture.objects(bucket, "generation");
    }
}
