package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests for many partitions leave the event loops free. The bytes that a loop allocates stand for its work. */
class ManyPartitionsTest {
    private static final int PARTITIONS = 1_200;
    private static final String TOPIC = "wide";

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of());

    private KafkaSocket socket;

    @BeforeAll
    static void createTopic() {
        create(TOPIC, PARTITIONS);
    }

    @BeforeEach
    void connect() throws IOException {
        socket = new KafkaSocket(NODE.address(1));
    }

    @AfterEach
    void disconnect() throws IOException {
        socket.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8, 12})
    void kafkaMetadata(int version) throws Exception {
        var request = new MetadataRequestData().setTopics(null);
        assertLoopBytesPerPartition(
                20,
                () -> socket.call(request, version, MetadataResponseData.class)
                        .topics()
                        .find(TOPIC)
                        .partitions());
    }

    @Test
    void grpcMetadata() throws Exception {
        assertLoopBytesPerPartition(
                40, () -> NODE.admin().describeTopics().get(TOPIC).partitions());
    }

    @Test
    void describeTopicPartitions() throws Exception {
        assertLoopBytesPerPartition(
                20,
                () -> socket.call(
                                new DescribeTopicPartitionsRequestData(), 0, DescribeTopicPartitionsResponseData.class)
                        .topics()
                        .find(TOPIC)
                        .partitions());
    }

    @Test
    void describeLogDirs() throws Exception {
        var request = new DescribeLogDirsRequestData().setTopics(null);
        assertLoopBytesPerPartition(
                20,
                () -> socket.call(request, 4, DescribeLogDirsResponseData.class).results().get(0).topics().stream()
                        .filter(topic -> topic.name().equals(TOPIC))
                        .flatMap(topic -> topic.partitions().stream())
                        .toList());
    }

    /** The loop still decodes the request. */
    @Test
    void listOffsets() throws Exception {
        var topic = new ListOffsetsTopic().setName(TOPIC);
        IntStream.range(0, PARTITIONS)
                .forEach(i -> topic.partitions()
                        .add(new ListOffsetsPartition().setPartitionIndex(i).setTimestamp(-1)));
        var request = new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(topic));
        assertLoopBytesPerPartition(
                120,
                () -> socket.call(request, 7, ListOffsetsResponseData.class).topics().get(0).partitions().stream()
                        .filter(partition -> partition.offset() == 0)
                        .toList());
    }

    @Test
    void aFetchSessionIgnoresChangesToOtherTopics() throws Exception {
        var topic = new FetchTopic().setTopic(TOPIC);
        IntStream.range(0, PARTITIONS)
                .forEach(i -> topic.partitions()
                        .add(new FetchPartition().setPartition(i).setPartitionMaxBytes(1)));
        var request = new FetchRequestData().setSessionEpoch(0).setTopics(List.of(topic));
        request.setSessionId(socket.call(request, 12, FetchResponseData.class).sessionId())
                .setTopics(List.of());
        long least = Long.MAX_VALUE;
        for (int epoch = 1; epoch <= 4; epoch++) {
            create("other-" + epoch, 1);
            long before = loopBytes();
            assertThat(socket.call(request.setSessionEpoch(epoch), 12, FetchResponseData.class)
                            .errorCode())
                    .isZero();
            least = Math.min(least, loopBytes() - before);
        }

        assertThat(least / PARTITIONS).isLessThan(20);
    }

    /** Returns once every partition serves requests. */
    private static void create(String topic, int partitions) {
        NODE.admin().createTopics(List.of(new NewTopic(topic, partitions, 1)));
        NODE.admin()
                .listOffsets(IntStream.range(0, partitions)
                        .boxed()
                        .collect(Collectors.toMap(i -> new TopicPartition(topic, i), i -> OffsetSpec.latest())));
    }

    /** Takes the least of several calls, because the first loads classes. */
    private static void assertLoopBytesPerPartition(int max, Callable<List<?>> partitions) throws Exception {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) {
            long before = loopBytes();
            assertThat(partitions.call()).hasSize(PARTITIONS);
            least = Math.min(least, loopBytes() - before);
        }
        assertThat(least).isBetween(1L, (long) max * PARTITIONS);
    }

    private static long loopBytes() {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("client-network"))
                .mapToLong(thread -> threads.getThreadAllocatedBytes(thread.threadId()))
                .sum();
    }
}
