package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.cli.Main;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.RemoteFixture;
import io.flotilla.testkit.internal.Await;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes and restores topics of a lived-in cluster. It is a process test because of kcat. */
@Tag("process")
class RestoredTopicInventoryTest {
    @TempDir
    Path bucket;

    @TempDir
    Path folder;

    /** The check's clients would write the topics, and a deletion loses those writes. So they start afterwards. */
    @Test
    void restoredTopicsDifferOnlyInTheirIds() throws Exception {
        KcatApplication.assumeInstalled();
        try (var nodes = InProcessCluster.ofNodes(1, LivedInCluster.serverProperties(bucket))
                        .start();
                var livedIn = new LivedInCluster(new Bootstrap(nodes.address(1)))) {
            Bootstrap cluster = new Bootstrap(nodes.address(1));
            livedIn.fill();
            livedIn.commitOpenTransaction();
            Inventory before = Inventory.take(cluster);
            BindingHistory.assertIsIn(before);
            awaitCheckpoint(bucket);

            List<String> topics = List.of(
                    LivedInCluster.PLAIN,
                    LivedInCluster.COMPACTED,
                    LivedInCluster.TIERED,
                    FilterHistory.TOPIC,
                    BindingHistory.SOURCE,
                    BindingHistory.FAILED_TOPIC);
            nodes.admin().deleteTopics(topics).forEach(result -> result.orThrow());
            nodes.admin().queues().deleteQueue(BindingHistory.QUEUE); // it returns with its source
            topics.forEach(topic -> restore(cluster, bucket, topic));

            try (var check = InventoryCheck.begin(cluster, folder, before)) {
                nodes.admin().queues().deleteQueue(FlotillaHistory.IDLE_QUEUE);
                restore(cluster, bucket, FlotillaHistory.IDLE_QUEUE);
                nodes.admin().queues().deleteQueue(BindingHistory.PAUSED_QUEUE);
                restore(cluster, bucket, BindingHistory.PAUSED_QUEUE);

                assertThat(check.differences())
                        .map(difference -> difference.replaceFirst(": is .*", ""))
                        .containsExactlyInAnyOrder(
                                "topic orders",
                                "topic profiles",
                                "topic clicks",
                                "topic shipments",
                                "topic returns",
                                "topic refunds",
                                "topic refunds.dlq",
                                "topic receipts",
                                "topic reminders",
                                "topic reminders.dlq",
                                "topic emails",
                                "topic emails.dlq");
            }
        }
    }

    static void awaitCheckpoint(Path bucket) {
        long nowMs = System.currentTimeMillis();
        Await.until(
                "a checkpoint is written",
                Bootstrap.TIMEOUT,
                () -> RemoteFixture.objects(bucket, "checkpoints").stream()
                        .flatMap(object -> CheckpointKey.parse(object.toString()).stream())
                        .anyMatch(key -> key.timeMs() > nowMs));
    }

    static void restore(Bootstrap cluster, Path bucket, String topic) {
        var output = new StringWriter();
        int code = Main.commandLine()
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(
                        "backup",
                        "restore-topic",
                        "--bootstrap-server",
                        cluster.servers(),
                        "--override",
                        "remote.storage.uri=" + bucket.toUri(),
                        "--topic",
                        topic);
        assertThat(code).as("%s", output).isZero();
    }
}
