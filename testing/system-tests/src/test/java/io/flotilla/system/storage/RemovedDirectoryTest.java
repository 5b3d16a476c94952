package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.LogDirDescription;
import io.flotilla.client.LogDirDescription.ReplicaDescription;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Removing a directory from {@code log.dirs} affects only the logs that were in it. */
@Tag("process")
class RemovedDirectoryTest {
    private static final String TOPIC = "spread";
    private static final int PARTITIONS = 6;
    private static final int RECORDS = 500;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodesWithLogDirs(1, 2);

    @Test
    void logsInTheRemainingDirectoryStayOnline() {
        CLUSTER.createTopic(TOPIC, PARTITIONS, 1);
        try (AckedLoad load = AckedLoad.on(CLUSTER, TOPIC)) {
            load.awaitMore(RECORDS);
            load.verify().assertIntact();
        }
        Set<Integer> kept = partitionsIn(0);
        assertThat(kept).hasSize(PARTITIONS / 2);
        Map<Integer, Long> ends = ends(kept);

        NodeProcess node = CLUSTER.node(1);
        assertThat(node.stop()).isEqualTo(128 + 15);
        Map<String, String> properties = node.properties();
        properties.put("log.dirs", node.logDirs().get(0).toString());
        try (NodeProcess without = new NodeProcess(CLUSTER.folder().resolve("node-1"), properties)) {
            without.start();
            CLUSTER.awaitReady(1);

            assertThat(led()).isEqualTo(kept);
            assertThat(ends(kept)).isEqualTo(ends).doesNotContainValue(0L);
        }
    }

    private static Set<Integer> partitionsIn(int directory) {
        List<LogDirDescription> dirs = CLUSTER.admin()
                .describeLogDirs(List.of(1), List.of(TOPIC))
                .get(0)
                .dirs();
        return dirs.get(directory).replicas().stream()
                .map(ReplicaDescription::partition)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Map<Integer, Long> ends(Set<Integer> partitions) {
        Map<TopicPartition, OffsetSpec> latest = partitions.stream()
                .collect(Collectors.toMap(number -> new TopicPartition(TOPIC, number), number -> OffsetSpec.latest()));
        return CLUSTER.admin().listOffsets(latest).entrySet().stream()
                .collect(Collectors.toMap(entry -> entry.getKey().partition(), Map.Entry::getValue));
    }

    private static Set<Integer> led() {
        return CLUSTER.admin().describeTopics(List.of(TOPIC)).get(TOPIC).partitions().stream()
                .filter(partition -> partition.leader() == 1)
                .map(TopicDescription.PartitionDescription::partition)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
