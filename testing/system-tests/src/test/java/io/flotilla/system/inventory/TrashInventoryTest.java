package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes topics of a lived-in cluster, and restores them from the trash. It is a process test because of kcat. */
@Tag("process")
class TrashInventoryTest {
    @TempDir
    Path bucket;

    @TempDir
    Path folder;

    /** The test does what the command's output asks for: it sets the original configs, and the groups' offsets. */
    @Test
    void restoredTopicsDifferOnlyInTheirIdsAndLackAbortedRecords() throws Exception {
        KcatApplication.assumeInstalled();
        try (var nodes = InProcessCluster.ofNodes(1, LivedInCluster.serverProperties(bucket))
                        .start();
                var livedIn = new LivedInCluster(new Bootstrap(nodes.address(1)));
                var kafka = new Bootstrap(nodes.address(1)).admin()) {
            Bootstrap cluster = new Bootstrap(nodes.address(1));
            livedIn.fill();
            livedIn.commitOpenTransaction();
            Inventory before = Inventory.take(cluster);
            Map<String, Map<TopicPartition, OffsetAndMetadata>> offsets = new HashMap<>();
            for (var group : kafka.listGroups(ListGroupsOptions.forConsumerGroups())
                    .all()
                    .get()) {
                offsets.put(
                        group.groupId(),
                        kafka.listConsumerGroupOffsets(group.groupId())
                                .partitionsToOffsetAndMetadata()
                                .get());
            }

            List<String> topics = List.of(LivedInCluster.PLAIN, LivedInCluster.COMPACTED, LivedInCluster.TRANSACTIONAL);
            nodes.admin().deleteTopics(topics).forEach(result -> result.orThrow());
            topics.forEach(topic -> restore(nodes, topic));
            for (var group : offsets.entrySet()) {
                kafka.alterConsumerGroupOffsets(group.getKey(), group.getValue())
                        .all()
                        .get();
            }

            try (var check = InventoryCheck.begin(cluster, folder, before)) {
                assertThat(check.differences())
                        .map(difference -> difference.replaceFirst("(: is (?!absent)|, but ).*", ""))
                        .containsExactlyInAnyOrder(
                                "topic orders",
                                "topic profiles",
                                "topic payments",
                                "record payments payment=aborted: is absent");
            }
        }
    }

    /** Names the cause, because an earlier delete-records of the lived-in cluster was no mistake. */
    private static void restore(InProcessCluster nodes, String topic) {
        Command restore = Command.run(
                "trash", "--bootstrap-server", nodes.address(1), "--restore", topic, "--cause", "topic-deletion");
        assertThat(restore.code()).as("%s", restore.output()).isZero();
        assertThat(restore.output()).contains("No group has offsets");
        Matcher printed = Pattern.compile("it has \\{(.*)}, where the original had \\{?([^}]*?)}?\\. ")
                .matcher(restore.output());
        assertThat(printed.find()).as("%s", restore.output()).isTrue();
        Map<String, ConfigChange> changes = new HashMap<>();
        Pattern config = Pattern.compile("([\\w.]+)=([^, ]+)");
        config.matcher(printed.group(1))
                .results()
                .forEach(set -> changes.put(set.group(1), ConfigChange.delete(set.group(1))));
        config.matcher(printed.group(2))
                .results()
                .forEach(was -> changes.put(was.group(1), ConfigChange.set(was.group(1), was.group(2))));
        nodes.admin()
                .alterConfigs(Map.of(ConfigResource.topic(topic), List.copyOf(changes.values())))
                .get(0)
                .orThrow();
    }
}
