package io.flotilla.system.recovery;

import static io.flotilla.system.recovery.BackupTool.fails;
import static io.flotilla.system.recovery.BackupTool.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.QuorumAdmin.Patience;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Combined node 2 and broker 3 outlive voter 1, which is the only controller that their configuration names. */
@Tag("slow")
class ReplacedVotersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ClusterLayout layout = new ClusterLayout(List.of(1, 2), List.of(1), List.of(2, 3), false);
    private final Map<String, String> bootstrap = Map.of("controller.quorum.bootstrap.servers", layout.internal(1));
    private final InProcessCluster cluster = InProcessCluster.of(layout, bootstrap);
    private final BackupTool tool = new BackupTool(cluster);

    @BeforeEach
    void replaceTheOnlyVoter() {
        tool.configure(2, true, bootstrap);
        tool.configure(3, false, bootstrap);
        cluster.startInOrder(1, 3);
        cluster.node(2).start();
        var quorum = cluster.admin().quorum();
        Await.until(
                "node 2 is added",
                TIMEOUT,
                () -> quorum.addController(2, layout.internal(2), Patience.of(TIMEOUT))
                        .voters()
                        .contains(2));
        Await.until(
                "node 1 is removed",
                TIMEOUT,
                () -> !quorum.removeController(1, Patience.of(TIMEOUT)).voters().contains(1));
        cluster.stop(1);
        cluster.createTopic(new NewTopic("kept", 1, 2));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void brokerRestartsAndIsReadyOnlyWhileItGetsMetadata() {
        cluster.stop(3, 2);
        cluster.startInOrder(2, 3);
        awaitPage("/health/safe-to-stop", "min.insync.replicas");

        cluster.stop(2);
        awaitPage("/health/ready", "no metadata");

        cluster.startInOrder(2);
        cluster.awaitNodeReady(3);
    }

    @Test
    void restoreKeepsTheVotersOfTheBackupOnlyOnRequest(@TempDir Path backup) throws IOException {
        cluster.stop(3, 2);
        succeeds(tool.create(2, backup));
        succeeds(tool.create(3, backup));

        tool.loseDisk(3);
        assertThat(succeeds(tool.restore(3, backup, "--generation", "1"))).doesNotContain("--keep-voters");
        assertThat(cluster.data(3).resolve("voters")).doesNotExist();
        tool.loseDisk(2);
        assertThat(fails(tool.restore(2, backup, "--generation", "1"))).contains("--keep-voters", "--non-voter");
        assertThat(fails(tool.onCheckpoint("restore", 2, "latest"))).contains("--non-voter");
        assertThat(cluster.data(2)).doesNotExist();
        assertThat(succeeds(tool.restore(2, backup, "--generation", "1", "--non-voter")))
                .contains("add-controller");

        for (int id : List.of(2, 3)) {
            tool.loseDisk(id);
            succeeds(tool.restore(id, backup, "--generation", "2", "--keep-voters"));
        }
        cluster.startInOrder(2, 3);
        Await.until(
                "the topic is back", TIMEOUT, () -> cluster.admin().listTopics().contains("kept"));
    }

    private void awaitPage(String path, String text) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            String body = Scrape.get(layout.http(3), path).body();
            return body.contains(text) ? "" : path + ": " + body;
        });
    }
}
