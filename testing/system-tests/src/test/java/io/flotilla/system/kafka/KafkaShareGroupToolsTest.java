package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ShareGroupAdmin;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.StubQueue;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** kafka-share-groups.sh and kafka-groups.sh, as separate processes. */
@Tag("process")
class KafkaShareGroupToolsTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1);

    @TempDir
    Path folder;

    @Test
    void groupIsResetDescribedAndOnceEmptyDeleted() throws IOException {
        ApacheKafka.assumeDownloaded();
        ShareGroupAdmin admin = NODE.admin().shareGroups();
        try (var queue = new StubQueue(NODE, "jobs")) {
            queue.publish("a", "b", "c");
        }
        String reset = "--reset-offsets --group jobs --topic jobs --to-earliest --execute";
        assertThat(tool("consumer.group.ShareGroupCommand " + reset)).containsPattern("jobs +jobs +0 +0");
        assertThat(tool("consumer.group.ShareGroupCommand --describe --group jobs"))
                .containsPattern("jobs +jobs +0 +0 +3");

        Map<String, Object> config =
                Map.of("bootstrap.servers", NODE.address(1), "group.id", "jobs", "client.id", "worker");
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("jobs"));
            Await.until(
                    "a record",
                    StubQueue.TIMEOUT,
                    () -> !consumer.poll(Duration.ofMillis(200)).isEmpty());

            assertThat(tool("GroupsCommand --list --share")).containsPattern("jobs +Share +share");
            assertThat(Command.run(
                                    "share-groups",
                                    "--describe",
                                    "--members",
                                    "--group",
                                    "jobs",
                                    "--bootstrap-server",
                                    NODE.address(1))
                            .output())
                    .containsPattern("jobs +\\S+ +127.0.0.1 +worker +\\[jobs]");
            assertThatThrownBy(() -> admin.deleteShareGroup("jobs")).hasMessageContaining("has 1 members");
            assertThatThrownBy(() -> admin.deleteShareGroupOffsets("jobs", List.of("jobs")))
                    .hasMessageContaining("has 1 members");
            assertThatThrownBy(() -> admin.alterShareGroupOffsets("jobs", Map.of(new TopicPartition("jobs", 0), 0L)))
                    .hasMessageContaining("has 1 members");
        }

        assertThat(tool("consumer.group.ShareGroupCommand --delete --group jobs"))
                .contains("was successful");
        assertThat(admin.listShareGroups().memberCounts()).isEmpty();
    }

    private String tool(String command) throws IOException {
        return ApacheKafka.tool(folder, command + " --bootstrap-server " + NODE.address(1));
    }
}
