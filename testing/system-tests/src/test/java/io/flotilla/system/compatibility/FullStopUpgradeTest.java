package io.flotilla.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** All three nodes of 0.1.0 stop, and start again with this build, so that the two versions never meet. */
@Tag("process")
class FullStopUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3, Map.of("offsets.topic.num.partitions", "2")).running(Release.FIRST);

    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final int RECORDS = 100;
    private static final List<TopicPartition> PARTITIONS =
            IntStream.range(0, 3).mapToObj(i -> new TopicPartition(TOPIC, i)).toList();

    private final List<String> acknowledged = new ArrayList<>();
    private final Map<TopicPartition, Long> committed = new HashMap<>();

    @Test
    void recordsAndOffsetsSurviveAndTheFeatureLevelRises() {
        CLUSTER.createTopic(TOPIC, PARTITIONS.size(), 3);
        writeAndCommit("released");
        // One node leaves a Raft snapshot, and misses the last writes. The others have to recover their logs.
        CLUSTER.node(3).stop();
        writeAndCommit("without node 3");
        CLUSTER.node(1).kill();
        CLUSTER.node(2).kill();

        CLUSTER.nodes().forEach(node -> node.useDistribution(NodeProcess.distribution()));
        CLUSTER.nodes().forEach(NodeProcess::start);
        CLUSTER.layout().ids().forEach(CLUSTER::awaitNodeReady);

        assertThat(CLUSTER.admin().describeFeatures().level()).isEqualTo(2);
        assertNothingIsLost();
        writeAndCommit("upgraded");

        assertThat(CLUSTER.admin().upgradeFeatures(0)).isEqualTo(FeatureRange.CURRENT.max());
        writeAndCommit("at the new level");
        assertNothingIsLost();
    }

    private void writeAndCommit(String label) {
        try (var producer = new Producer(CLUSTER.config(Map.of()));
                var consumer = new Consumer(CLUSTER.config(Map.of("group.id", GROUP, "enable.auto.commit", "false")))) {
            consumer.assign(PARTITIONS);
            for (TopicPartition partition : PARTITIONS) {
                var acks = IntStream.range(0, RECORDS)
                        .mapToObj(i -> producer.send(new ProducerRecord(
                                TOPIC, partition.partition(), null, (label + " " + i).getBytes(UTF_8))))
                        .toList();
                for (int i = 0; i < RECORDS; i++) {
                    acknowledged.add(partition + "@" + acks.get(i).join().offset() + " " + label + " " + i);
                }
                long offset = acks.get(partition.partition() + 1).join().offset();
                consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset)));
                committed.put(partition, offset);
            }
        }
    }

    private void assertNothingIsLost() {
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitEqualReplicas(TOPIC);
        List<String> read = new ArrayList<>();
        try (var consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(PARTITIONS);
            Map<TopicPartition, Long> ends = consumer.endOffsets(PARTITIONS);
            Await.until("the topic is read to its end", ReleasedData.TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(50))
                        .forEach(record -> read.add(record.topicPartition() + "@" + record.offset() + " "
                                + new String(record.value(), UTF_8)));
                return PARTITIONS.stream().allMatch(partition -> consumer.position(partition) >= ends.get(partition));
            });
        }
        assertThat(read).containsExactlyInAnyOrderElementsOf(acknowledged);
        Map<TopicPartition, Long> offsets = new HashMap<>();
        CLUSTER.admin()
                .groups()
                .listConsumerGroupOffsets(GROUP)
                .forEach((partition, commit) -> offsets.put(partition, commit.offset()));
        assertThat(offsets).isEqualTo(committed);
    }
}
