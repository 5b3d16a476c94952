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
import org.apache.kafka.clients.producer.ProducerRecord;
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

    /**
     * The test does what the command's output asks for: it sets the original configs and the groups' offsets, and takes
     * the tiered topic from the backup. The queue stays a plain topic.
     */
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
            writeLocalTail(nodes, cluster);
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
            topics.forEach(topic -> setOriginalConfigs(nodes, topic, restore(nodes, topic)));
            deleteAndRestoreTiered(nodes, cluster);
            nodes.admin().queues().deleteQueue(FlotillaHistory.IDLE_QUEUE);
            assertThat(restore(nodes, FlotillaHistory.IDLE_QUEUE)).contains("retention.share.groups=emails");
            restore(nodes, FlotillaHistory.IDLE_QUEUE + ".dlq");
            for (var group : offsets.entrySet()) {
                kafka.alterConsumerGroupOffsets(group.getKey(), group.getValue())
                        .all()
                        .get();
            }

            try (var check = InventoryCheck.begin(cluster, folder, before)) {
                check.printedNotCopied("(queue|job|share|config group) emails.*");
                check.printedNotCopied("config topic emails(.dlq)? (cleanup.policy|retention.*|partition.max.bytes)");
                assertThat(check.differences())
                        .map(difference -> difference.replaceFirst("(: is (?!absent)|, but ).*", ""))
                        .containsExactlyInAnyOrder(
                                "topic orders",
                                "topic profiles",
                                "topic payments",
                                "topic clicks",
                                "topic emails",
                                "topic emails.dlq",
                                "record payments payment=aborted: is absent");
            }
        }
    }

    /** Gives each partition of the tiered topic a record that stays on disk. */
    private static void writeLocalTail(InProcessCluster nodes, Bootstrap cluster) throws Exception {
        nodes.admin()
                .alterConfigs(Map.of(
                        ConfigResource.topic(LivedInCluster.TIERED),
                        List.of(ConfigChange.delete("local.retention.ms"))))
                .get(0)
                .orThrow();
        try (var producer = cluster.producer(Map.of());
                var kafka = cluster.admin()) {
            for (TopicPartition to : LivedInCluster.partitions(LivedInCluster.TIERED)) {
                long offset = producer.send(new ProducerRecord<>(to.topic(), to.partition(), "tail", "" + to))
                        .get()
                        .offset();
                if (to.partition() > 0) { // kcat has finished these, and keeps its lag in the first
                    kafka.alterConsumerGroupOffsets(KcatApplication.NAME, Map.of(to, new OffsetAndMetadata(offset + 1)))
                            .all()
                            .get();
                }
            }
        }
    }

    /** The trash has the records that were on disk, and names the first offset of those. */
    private void deleteAndRestoreTiered(InProcessCluster nodes, Bootstrap cluster) {
        List<List<String>> original = read(cluster, LivedInCluster.TIERED);
        RestoredTopicInventoryTest.awaitCheckpoint(bucket);
        nodes.admin().deleteTopics(List.of(LivedInCluster.TIERED)).get(0).orThrow();

        Command restore = Command.run(
                "trash", "--bootstrap-server", nodes.address(1), "--restore", LivedInCluster.TIERED, "--as", "tail");

        assertThat(restore.code()).as("%s", restore.output()).isEqualTo(1);
        List<List<String>> tails = read(cluster, "tail");
        for (int partition = 0; partition < LivedInCluster.PARTITIONS; partition++) {
            List<String> tail = tails.get(partition);
            assertThat(tail).isNotEmpty();
            assertThat(original.get(partition)).endsWith(tail.toArray(String[]::new));
            int first = original.get(partition).size() - tail.size();
            assertThat(restore.output())
                    .containsPattern("tail-" + partition + ": offsets below " + first + " .*backup restore-topic");
        }
        nodes.admin().deleteTopics(List.of("tail")).get(0).orThrow();
        RestoredTopicInventoryTest.restore(cluster, bucket, LivedInCluster.TIERED);
    }

    /** By partition. */
    private static List<List<String>> read(Bootstrap cluster, String topic) {
        List<TopicPartition> partitions = LivedInCluster.partitions(topic);
        try (var consumer = cluster.consumer(Map.of())) {
            var logs = KafkaFacts.readToEnd(consumer, partitions);
            return partitions.stream()
                    .map(partition -> logs.get(partition).stream()
                            .map(record -> record.offset() + " " + record.timestamp() + " " + record.key() + "="
                                    + record.value())
                            .toList())
                    .toList();
        }
    }

    /** Names the cause, because an earlier delete-records of the lived-in cluster was no mistake. */
    private static String restore(InProcessCluster nodes, String topic) {
        Command restore = Command.run(
                "trash", "--bootstrap-server", nodes.address(1), "--restore", topic, "--cause", "topic-deletion");
        assertThat(restore.code()).as("%s", restore.output()).isZero();
        assertThat(restore.output()).contains("No offsets or share state were restored");
        return restore.output();
    }

    private static void setOriginalConfigs(InProcessCluster nodes, String topic, String output) {
        Matcher printed = Pattern.compile("it has \\{(.*)}, where the original had \\{?([^}]*?)}?\\. ")
                .matcher(output);
        assertThat(printed.find()).as("%s", output).isTrue();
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
