package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.ShareGroupDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The depth and the losses of a share group, which the admin API, the metrics and the HTTP API must agree on. */
class QueueCountsTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "offsets.topic.num.partitions",
                    "1",
                    "http.api.enable",
                    "true",
                    "log.retention.check.interval.ms",
                    "100",
                    "log.cleaner.backoff.ms",
                    "100"));

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void depthIncludesPartitionsThatNoWorkerHasRead() throws IOException {
        try (var queue = queue("wide", 6, Map.of())) {
            queue.publish(IntStream.range(0, 5_700)
                    .mapToObj(i -> QueueClient.record("job").setPartition(i % 6)));
            queue.configure("share.auto.offset.reset=earliest");
            startAtZero("wide", "wide");
            assertCounts(queue, 5_700, 0);

            queue.configure("share.auto.offset.reset=latest");
            assertCounts(queue, 950, 0);

            queue.configure("share.auto.offset.reset=by_duration:PT1H");
            assertCounts(queue, 5_700, 0);
        }
    }

    @Test
    void depthIncludesPartitionsThatWereAddedAfterTheWorkersLeft() throws IOException {
        try (var queue = queue("grown", 1, Map.of())) {
            queue.configure("share.auto.offset.reset=latest");
            startAtZero("grown", "grown");
            CLUSTER.admin().createPartitions(List.of(new NewPartitions("grown", 2)));
            queue.publish(IntStream.range(0, 10)
                    .mapToObj(i -> QueueClient.record("job").setPartition(i % 2)));
            assertCounts(queue, 10, 0);
        }
    }

    @Test
    void depthIncludesARetainedTopicThatTheGroupHasNotRead() {
        CLUSTER.createTopic(new NewTopic("urgent", 1, 1));
        try (var queue = queue("bulk", 2, Map.of("retention.share.groups", "bulk"))) {
            startAtZero("bulk", "urgent");
            queue.publish("a", "b", "c");
            assertThat(depth(queue)).isEqualTo(3);
        }
    }

    @Test
    void deletedRecordsCountAsLostWithoutAWorker() throws IOException {
        try (var queue = queue("trimmed", 1, Map.of())) {
            startAtZero("trimmed", "trimmed");
            queue.publish("a", "b", "c");
            CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("trimmed", 0), 2L));
            assertCounts(queue, 1, 2);
        }
    }

    @Test
    void compactedRecordsCountAsLostWhetherOrNotTheyWereScanned() throws IOException {
        try (var queue = queue(
                "compacted",
                1,
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "segment.ms",
                        "100",
                        "max.compaction.lag.ms",
                        "100",
                        "min.cleanable.dirty.ratio",
                        "0"))) {
            queue.publish("a", "b-scanned", "c-scanned");
            queue.acknowledge(
                    ACKNOWLEDGE_TYPE_ACCEPT,
                    queue.receive(queue.request().setMaxRecords(1).setWaitMs(QueueClient.WAIT_MS)));
            queue.publish("b-unscanned");
            queue.publish("c-unscanned", "b", "c");
            long rollMs = System.currentTimeMillis() + 100;
            Await.until("segment.ms has passed", TIMEOUT, () -> System.currentTimeMillis() > rollMs);
            queue.publish("d");
            Await.until("compaction", TIMEOUT, () -> values(queue).equals(List.of("a", "b", "c", "d")));

            Await.until("an empty queue", TIMEOUT, () -> {
                queue.receive(queue.request()).forEach(job -> queue.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, job));
                return depth(queue) == 0;
            });
            assertCounts(queue, 0, 4);
        }
    }

    private static QueueClient queue(String name, int partitions, Map<String, String> configs) {
        CLUSTER.createTopic(new NewTopic(name, partitions, 1).withConfigs(configs));
        return new QueueClient(CLUSTER.address(1), name);
    }

    /** Gives the group state of partition 0 only, which a worker's request does not do reliably. */
    private static void startAtZero(String group, String topic) {
        CLUSTER.admin().shareGroups().alterShareGroupOffsets(group, Map.of(new TopicPartition(topic, 0), 0L));
    }

    private static List<String> values(QueueClient queue) {
        List<String> values = new ArrayList<>();
        var read = ReadRequest.newBuilder()
                .setTopic(queue.name)
                .setPartition(0)
                .setOffset(0)
                .setStopAtEnd(true);
        queue.stubs
                .streams()
                .read(read.build())
                .forEachRemaining(response -> response.getRecordsList()
                        .forEach(record -> values.add(record.getValue().toStringUtf8())));
        return values;
    }

    private static Collection<ShareGroupDescription.Partition> partitions(QueueClient queue) {
        return CLUSTER.admin()
                .shareGroups()
                .describeShareGroup(queue.name)
                .partitions()
                .values();
    }

    private static long depth(QueueClient queue) {
        return partitions(queue).stream()
                .mapToLong(each -> each.depth().orElseThrow())
                .sum();
    }

    private static void assertCounts(QueueClient queue, long depth, long lost) throws IOException {
        var partitions = partitions(queue);
        assertThat(depth(queue)).as("depth").isEqualTo(depth);
        assertThat(partitions.stream()
                        .mapToLong(ShareGroupDescription.Partition::lost)
                        .sum())
                .as("lost")
                .isEqualTo(lost);

        String http = CLUSTER.layout().http(1);
        Scrape scrape = Scrape.of(http);
        Map.of("depth", depth, "lost_total", lost)
                .forEach((metric, expected) -> assertThat(IntStream.range(0, partitions.size())
                                .mapToLong(i -> (long) scrape.value(QueueClient.series(metric, queue.name, i)))
                                .sum())
                        .as(metric)
                        .isEqualTo(expected));

        JsonNode json = new ObjectMapper()
                .readTree(Scrape.get(http, "/v1/share-groups/" + queue.name).body());
        Map.of("depth", depth, "lost", lost)
                .forEach((field, expected) -> assertThat(json.findValues(field).stream()
                                .mapToLong(JsonNode::asLong)
                                .sum())
                        .as("%s in %s", field, json)
                        .isEqualTo(expected));
    }
}
