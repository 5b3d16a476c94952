package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigResource;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Promotes the copy of a {@link BindingHistory}, from one node to another, without running clients. */
@Tag("slow")
@Tag("ci")
class BoundQueuePromotionTest {
    private static final Map<String, String> PROPERTIES = LivedInCluster.kafkaProperties();

    @Test
    void boundQueueIsPromotedOnlyWithAllItsTopicsAndKeepsItsJobs() throws Exception {
        try (var source = InProcessCluster.ofNodes(1, PROPERTIES).start();
                var standby = InProcessCluster.ofNodes(1, PROPERTIES).start()) {
            Bootstrap original = new Bootstrap(source.address(1));
            BindingHistory.write(original);
            Inventory before = Inventory.take(original);
            BindingHistory.assertIsIn(before);
            assertThat(mirror(standby, "--create --source-bootstrap-server " + source.address(1)))
                    .isEmpty();
            Await.until(
                    "the queue is bound in the standby",
                    Bootstrap.TIMEOUT,
                    () -> standby.admin().describeConfigs(ConfigResource.group(BindingHistory.QUEUE)).stream()
                            .anyMatch(entry -> entry.value().equals(BindingHistory.SOURCE)));

            assertThat(mirror(standby, "--promote --topics refunds,refunds.dlq"))
                    .contains("topic returns stays read-only");
            Await.untilNoneMissing(Bootstrap.TIMEOUT, () -> mirror(standby, "--promote"));

            Bootstrap promoted = new Bootstrap(standby.address(1));
            var journal = new Journal(InstantSource.system());
            journal.notCopied("cluster id|(topic|broker|voter|mirror|config broker|config topic) .*|replicas __.*");
            BindingHistory.probe(promoted, before, journal);
            Inventory after = Inventory.take(promoted);
            assertThat(journal.unexplained(before, after)).isEmpty();
            assertThat(after.get("config topic returns retention.share.groups")).startsWith("refunds ");
        }
    }

    /** Returns the output of a failure. */
    private static String mirror(InProcessCluster standby, String arguments) {
        var result = InProcessCommand.run("mirror", standby.address(1), ("--name old " + arguments).split(" "));
        return result.code() == 0 ? "" : result.output();
    }
}
