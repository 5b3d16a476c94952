package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.fault.ReplicaAgreement;
import io.flotilla.client.Admin;
import io.flotilla.client.ElectionKind;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The life of one cluster, which the last release creates. Each operation also meets what the earlier ones left. */
@Tag("process")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterOperationsTest {
    /** The config keys whose default has changed since that release. Each needs a step in the changelog. */
    private static final List<String> CHANGED_DEFAULTS = List.of("share.retry.backoff.ms");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    static Path folder;

    private static ScriptedCluster cluster;
    private static LivedInCluster livedIn;

    @BeforeAll
    static void createCluster() throws Exception {
        KcatApplication.assumeInstalled();
        cluster = new ScriptedCluster(folder, Release.of(Release.SIXTH));
        cluster.create(LivedInCluster.serverProperties(Files.createDirectory(folder.resolve("bucket"))));
        livedIn = new LivedInCluster(cluster.bootstrap());
        livedIn.fill();
        cluster.useThisBuild();
    }

    @AfterAll
    static void stopCluster() throws Exception {
        try {
            if (livedIn != null) {
                livedIn.close();
            }
        } finally {
            if (cluster != null) {
                cluster.kill();
            }
        }
    }

    @Test
    @Order(1)
    void upgradeChangesOnlyTheFeatureLevel() throws Exception {
        try (var check = InventoryCheck.begin(cluster.bootstrap(), folder)) {
            CHANGED_DEFAULTS.forEach(check::defaultMayChange);

            cluster.run(cluster.command("operations.md#rolling-restart", "stop-cluster.sh"));
            check.awaitProgress();
            String output = cluster.run(cluster.command("upgrading.md", "--upgrade --bootstrap-server"));
            String level = find("runs at feature level (\\d+)", output);
            assertThat(Integer.parseInt(level)).isEqualTo(FeatureRange.CURRENT.max());
            check.printed("feature level", level);

            assertNoDifferences(check);
        }
        BindingHistory.write(cluster.bootstrap()); // for the later operations; the release could not store it
    }

    @Test
    @Order(2)
    void nodeThatLostItsDiskAndItsConfigurationIsReplaced() throws Exception {
        try (var check = InventoryCheck.begin(cluster.bootstrap(), folder)) {
            cluster.run("scripts/stop-cluster.sh --kill --node 3");
            Files.move(cluster.home(3), folder.resolve("lost-node-3"));
            check.awaitProgress();

            String output = cluster.run(cluster.command("recovery.md#replace-a-node", "--node 3"));
            assertThat(output).contains("a RAFT listener in place of controller.quorum.voters");
            check.printed("config broker 3 listeners", ".*,RAFT://.*");
            check.printed("config broker 3 controller.quorum.voters", "null .*");

            assertNoDifferences(check);
        }
    }

    @Test
    @Order(3)
    void offlineRestoreLosesOnlyTheWorkSinceTheBackup() throws Exception {
        try (var check = InventoryCheck.begin(cluster.bootstrap(), folder)) {
            cluster.run("scripts/stop-cluster.sh");
            cluster.runOnEachNode(cluster.command("offline-backup.md#back-up-the-cluster", "backup create"));
            cluster.run("scripts/start-cluster.sh");
            cluster.run(cluster.command("offline-backup.md#back-up-the-cluster", "backup verify"));
            check.awaitProgress();

            cluster.run("scripts/stop-cluster.sh");
            for (int id : ScriptedCluster.NODES) {
                Files.move(cluster.home(id).resolve("data"), folder.resolve("old-data-" + id));
            }
            String output =
                    cluster.runOnEachNode(cluster.command("offline-backup.md#restore-the-cluster", "backup restore"));
            check.printedLossSince(Instant.parse(find("backup of (\\S+) are lost", output)));
            cluster.run("scripts/start-cluster.sh");
            RemoteFixture.expireHeartbeats(folder.resolve("bucket"));
            assertThat(cluster.run(cluster.command("backup.md#restore-a-checkpoint", "backup adopt")))
                    .contains("Expiry has resumed");

            assertNoDifferences(check);
        }
    }

    @Test
    @Order(4)
    void transactionThatWasOpenThroughoutCommits() throws Exception {
        livedIn.commitOpenTransaction();
    }

    @Test
    @Order(5)
    void checkpointRestoresTheClusterWithoutAnyDiskOrConfigurationFile() throws Exception {
        Path bucket = folder.resolve("bucket");
        String adopt = cluster.command("backup.md#restore-a-checkpoint", "backup adopt");
        try (var check = InventoryCheck.begin(cluster.bootstrap(), folder)) {
            RemoteFixture.awaitCheckpoint(bucket);
            cluster.run("scripts/stop-cluster.sh --kill");
            Files.move(folder.resolve("cluster"), folder.resolve("lost-cluster"));
            RemoteFixture.expireHeartbeats(bucket);

            String restore = cluster.command("backup.md#restore-a-checkpoint", "--restore latest")
                    .replace("s3://bucket/prefix", bucket.toUri().toString());
            // The script restores and starts in one command, so the loss is declared for the same checkpoint first.
            String listed = cluster.run(
                    "flotilla backup list --checkpoint latest --override remote.storage.uri=" + bucket.toUri());
            String time = find("Checkpoint: \\S+ of (\\S+)", listed);
            check.printedLossSince(Instant.parse(time));
            assertThat(cluster.run(restore + " --base-port " + cluster.basePort))
                    .contains(time, "log.retention.ms=-1", "  console ");
            for (int id : ScriptedCluster.NODES) { // a new local cluster gets the console
                check.printed("config broker " + id + " http.api.enable", "true .*");
            }
            // Node 3 is an initial voter again.
            check.printed("config broker 3 listeners", "(?!.*RAFT).*");
            check.printed("config broker 3 controller.quorum.voters", "1@.*");

            assertThat(cluster.run(adopt)).contains("Expiry has resumed").doesNotContain(" records are older");
            Await.until(
                    "the original's checkpoints are deleted",
                    Bootstrap.TIMEOUT,
                    () -> RemoteFixture.objects(bucket, "checkpoints").stream()
                            .allMatch(object -> bucket.relativize(object)
                                    .getName(1)
                                    .toString()
                                    .startsWith("2-")));
            assertNoDifferences(check);
        }
    }

    /** The inventory reads from the leaders, so every node must lead its share, and the followers must agree. */
    private static void assertNoDifferences(InventoryCheck check) throws Exception {
        try (Admin admin = new Admin(cluster.bootstrap().config(Map.of()))) {
            Await.until("the preferred leaders have returned", Bootstrap.TIMEOUT, () -> {
                admin.electLeadersOfAll(ElectionKind.PREFERRED);
                return admin.describeTopics().values().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .allMatch(partition ->
                                partition.leader() == partition.replicas().get(0));
            });
            assertThat(check.differences()).isEmpty();
            for (String topic : List.of(LivedInCluster.PLAIN, LivedInCluster.TRANSACTIONAL)) {
                Await.untilNoneMissing(
                        Bootstrap.TIMEOUT,
                        () -> ReplicaAgreement.compare(admin, topic, LivedInCluster.PARTITIONS)
                                .mismatch());
            }
        }
    }

    private static String find(String regex, String output) {
        Matcher match = Pattern.compile(regex).matcher(output);
        assertThat(match.find()).as("'%s' in: %s", regex, output).isTrue();
        return match.group(1);
    }
}
