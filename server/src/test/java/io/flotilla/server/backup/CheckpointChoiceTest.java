package io.flotilla.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.broker.remote.backup.Checkpoints;
import io.flotilla.broker.remote.store.ObjectKeys;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.proto.internal.v1.Checkpoint;
import io.flotilla.server.backup.RestoreClaims.Plan;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.remote.ObjectStoreClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which checkpoint and generation a restore takes. A checkpoint's number is also its time in minutes. */
class CheckpointChoiceTest {
    private ObjectStoreClient store;
    private BucketBackup bucket;
    private final SortedSet<Integer> brokers = new TreeSet<>();
    private String remarks = "";

    @BeforeEach
    void open(@TempDir Path root) {
        store = ObjectStoreClient.open(new RemoteConfig(
                root.toUri(),
                Optional.empty(),
                Optional.empty(),
                new RemoteSettings(1024, 10, 10, 1 << 20, 0, 0, RemoteSettings.Scrub.OFF)));
        bucket = new BucketBackup(store, "shop");
        original(10);
        original(20);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void selectsByIdOrTime() throws IOException {
        assertThat(bucket.select("latest").id()).isEqualTo("0-a/20");
        assertThat(bucket.select("0-a/10").id()).isEqualTo("0-a/10");
        assertThat(bucket.select("1970-01-01T01:19+01:00").id()).isEqualTo("0-a/10");
        assertThatThrownBy(() -> bucket.select("1970-01-01T00:09Z")).hasMessageContaining("has no checkpoint");
        assertThatThrownBy(() -> bucket.select("monday")).hasMessageContaining("'monday' must be latest");
    }

    @Test
    void clusterIdIsNeededOnlyAmongSeveral() throws IOException {
        assertThat(BucketBackup.open(store, Optional.empty()).clusterId()).isEqualTo("shop");
        assertThatThrownBy(() -> BucketBackup.open(store, Optional.of("shpo")))
                .hasMessageContaining("[shop], but not shpo");
        store.put("other/0-b/generation", new byte[1]).join();
        assertThatThrownBy(() -> BucketBackup.open(store, Optional.empty())).hasMessageContaining("[other, shop]");
    }

    @Test
    void newClusterWithTheSameIdMakesLatestAmbiguous() {
        write(30, "new", new RemoteGenerations("0-b", List.of(), List.of()));
        assertThatThrownBy(() -> bucket.select("latest")).hasMessageContainingAll("ambiguous", "0-a/20", "0-b/30");
    }

    @Test
    void restoredClusterIsARehearsalOnceTheOriginalOutlivesIt() throws IOException {
        write(30, "restored", new RemoteGenerations("1-b", List.of("0-a"), List.of()));
        assertThatThrownBy(() -> bucket.select("latest")).hasMessageContaining("ambiguous");
        original(40);
        assertThat(bucket.select("latest").id()).isEqualTo("0-a/40");
        assertThat(bucket.select("1970-01-01T00:35Z").id()).isEqualTo("0-a/20");
    }

    @Test
    void restoredClusterIsTheRealOneOnceItAdopts() throws IOException {
        write(30, "restored", new RemoteGenerations("1-b", List.of(), List.of("0-a")));
        assertThat(bucket.select("latest").id()).isEqualTo("1-b/30");
        assertThat(bucket.select("1970-01-01T00:25Z").id()).isEqualTo("0-a/20");
    }

    @Test
    void generationWithoutARestoreContinuesTheCluster() throws IOException {
        write(30, "original", new RemoteGenerations("0-0", List.of("0-a"), List.of()));
        assertThat(bucket.select("latest").id()).isEqualTo("0-0/30");
    }

    @Test
    void nodesShareAChoiceUntilTheirClusterStarts() throws IOException {
        assertThat(restore(1, "a:1", "latest")).isEqualTo("0-a/20 in 1");
        original(30);
        assertThat(restore(2, "a:1", "latest")).isEqualTo("0-a/20 in 1");
        assertThat(restore(1, "a:1", "0-a/20")).isEqualTo("0-a/20 in 1");
        store.put("shop/1-b/generation", new byte[1]).join();
        assertThat(restore(1, "a:1", "latest")).isEqualTo("0-a/30 in 2");
    }

    @Test
    void otherControllersOrAnotherCheckpointTakeTheNextGeneration() throws IOException {
        restore(1, "a:1", "latest");
        original(30);
        assertThat(restore(1, "b:1", "latest")).isEqualTo("0-a/30 in 2");
        assertThat(restore(1, "b:1", "0-a/10")).isEqualTo("0-a/10 in 3");
        assertThat(claims(2, "alias:1", "latest", OptionalInt.of(1))
                        .propose()
                        .checkpoint()
                        .id())
                .isEqualTo("0-a/20");
        assertThatThrownBy(() -> claims(2, "a:1", "0-a/10", OptionalInt.of(1)).propose())
                .hasMessageContaining("must be above 3");
    }

    @Test
    void unfinishedRestoreNeverDecidesALaterOneSilently() throws IOException {
        restore(1, "a:1", "latest");
        original(25);
        assertThat(restore(2, "a:1", "latest")).isEqualTo("0-a/20 in 1");
        assertThat(remarks).contains("0-a/25", "is newer");

        original(50_000);
        assertThatThrownBy(() -> restore(1, "a:1", "latest"))
                .hasMessageContainingAll("unfinished", "0-a/20", "0-a/50000");
        assertThat(restore(1, "a:1", "0-a/50000")).isEqualTo("0-a/50000 in 2");
        assertThat(remarks).contains("Not continuing", "0-a/20");
    }

    @Test
    void choiceNamesTheClustersAndTheTimeThatItPassesOver() throws IOException {
        write(30, "restored", new RemoteGenerations("1-b", List.of("0-a"), List.of()));
        original(40);

        restore(1, "a:1", "latest");
        assertThat(remarks).contains("Not restoring checkpoint 1-b/30");
        restore(1, "b:1", "1970-01-01T02:40Z");
        assertThat(remarks).contains("120 minutes older");
    }

    @Test
    void nodesWithOtherBrokersDoNotShareARestore() throws IOException {
        restore(1, "a:1", "latest");
        brokers.add(1);

        assertThat(restore(1, "a:1", "latest")).isEqualTo("0-a/20 in 2");
        assertThat(restore(2, "a:1", "latest")).isEqualTo("0-a/20 in 2");
    }

    @Test
    void loserOfARaceJoinsTheWinner() throws IOException {
        Plan slow = claims(1, "a:1", "latest", OptionalInt.empty()).propose();
        original(30);
        assertThat(restore(2, "a:1", "latest")).isEqualTo("0-a/30 in 1");
        assertThat(claims(1, "a:1", "latest", OptionalInt.empty()).claim(slow)).isFalse();
        assertThat(restore(1, "a:1", "latest")).isEqualTo("0-a/30 in 1");
    }

    private RestoreClaims claims(int node, String controller, String selector, OptionalInt generation) {
        var options =
                new RestoreOptions(selector, generation, brokers, RestoreOptions.Settings.ADD, false, false, false);
        return new RestoreClaims(bucket, node, List.of(controller), options);
    }

    private String restore(int node, String controller, String selector) throws IOException {
        RestoreClaims claims = claims(node, controller, selector, OptionalInt.empty());
        Plan plan = claims.propose();
        assertThat(claims.claim(plan)).isTrue();
        remarks = String.join("\n", plan.remarks());
        return plan.checkpoint().id() + " in " + plan.generation();
    }

    private void original(long number) {
        write(number, "original", new RemoteGenerations("0-a", List.of(), List.of()));
    }

    private void write(long number, String history, RemoteGenerations generations) {
        var checkpoints = new Checkpoints(store, new ObjectKeys("shop", generations.current()));
        MetadataImage image = Replay.one(MetadataImage.EMPTY, new MetadataRecord.ClusterIdSet("shop", history))
                .withFeatureLevel(15)
                .withRemote(generations);
        Checkpoint checkpoint = Checkpoint.newBuilder()
                .setMetadata(checkpoints.writeMetadata(number, image).join())
                .build();
        checkpoints
                .write(new CheckpointKey(number, number * 60_000, number - 1, 0), checkpoint)
                .join();
    }
}
