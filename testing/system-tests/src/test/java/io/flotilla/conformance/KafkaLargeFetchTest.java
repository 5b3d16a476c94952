package io.flotilla.conformance;

import static io.flotilla.conformance.KafkaDataPathTest.fetchRequest;
import static io.flotilla.conformance.KafkaDataPathTest.sizes;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Fetch responses grow while memory is free, and leave enough of it for other clients. */
class KafkaLargeFetchTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int MIB = 1 << 20;
    private static final int BUDGET = 64 * MIB;

    /** What one response may buffer on an idle node. */
    private static final int ALLOWANCE = 17 * MIB / 2;

    private static final int PARTITIONS = 3;

    /** Too small for sendfile. */
    static final MemoryRecords SMALL = KafkaRequests.records(CompressionType.NONE, 15_000);

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1, Map.of("network.memory.max.bytes", String.valueOf(BUDGET), "connections.max.stall.ms", "600000"));

    private final List<KafkaSocket> sockets = new ArrayList<>();

    @BeforeAll
    static void writeABacklog() throws IOException {
        fill(NODE, "backlog", 300, SMALL);
    }

    @AfterEach
    void memoryIsReleased() throws IOException {
        for (KafkaSocket socket : sockets) {
            socket.close();
        }
        Await.until("memory is released", TIMEOUT, () -> memoryBytes() < 20_000);
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void aResponseGrowsToTheClientsLimitsAcrossSegments() throws IOException {
        FetchResponseData response =
                fetch(request("backlog", 250 * SMALL.sizeInBytes()).setMaxBytes(550 * SMALL.sizeInBytes()));

        assertThat(sizes(response))
                .extracting(bytes -> bytes / SMALL.sizeInBytes())
                .containsExactly(250, 250, 50);
        assertIntact(response);
    }

    @Test
    void theMemoryOfAResponseIsDividedAmongItsPartitions() throws IOException {
        List<Integer> sizes = sizes(fetch(request("backlog", 50 * MIB)));

        assertThat(sizes).allMatch(bytes -> bytes > 9 * MIB / PARTITIONS / 8 * 7);
        assertThat(sizes.stream().mapToInt(bytes -> bytes).sum()).isLessThanOrEqualTo(ALLOWANCE);
    }

    @Test
    void batchesThatAreSentFromTheFileAreNotCapped() throws IOException {
        fill(NODE, "uncapped", 8, KafkaRequests.records(CompressionType.NONE, 500_000));

        assertThat(sizes(fetch(request("uncapped", 50 * MIB))))
                .extracting(bytes -> bytes / 500_000)
                .containsExactly(8, 8, 8);
    }

    @Test
    void stalledConsumersStayWithinTheResponseMemoryAndOthersAreServed() throws IOException {
        for (int i = 0; i < 40; i++) {
            connect().send(request("backlog", 50 * MIB), 12);
        }
        // Allowances and growth fill half of the budget. Beyond that, each response still sends its first batch.
        int bytesMax = BUDGET / 2 + sockets.size() * SMALL.sizeInBytes();
        Await.until("every response has begun", TIMEOUT, () -> {
            assertThat(memoryBytes()).isLessThan(bytesMax);
            return sockets.stream().allMatch(KafkaSocket::hasInput);
        });

        assertBystanderIsServed("beside-stalled");
    }

    @Test
    void greedyConsumersAllProgressAndOthersAreServed() throws IOException {
        List<KafkaSocket> greedy = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            greedy.add(connect());
            greedy.get(i).send(request("backlog", 50 * MIB), 12);
        }
        for (int round = 0; round < 2; round++) {
            for (KafkaSocket consumer : greedy) {
                assertIntact(consumer.receive(FetchResponseData.class));
                consumer.send(request("backlog", 50 * MIB), 12);
            }
            assertThat(memoryBytes()).isLessThan(BUDGET / 2);
            assertBystanderIsServed("beside-greedy-" + round);
        }
    }

    private void assertBystanderIsServed(String topic) throws IOException {
        fill(NODE, topic, 1, SMALL);
        assertThat(sizes(fetch(request(topic, MIB)))).startsWith(SMALL.sizeInBytes());
    }

    static void assertIntact(FetchResponseData response) {
        assertThat(sizes(response)).anyMatch(bytes -> bytes > 0);
        for (var partition : response.responses().get(0).partitions()) {
            long offset = 0;
            for (var batch : ((MemoryRecords) partition.records()).batches()) {
                batch.ensureValid();
                assertThat(batch.baseOffset()).isEqualTo(offset++);
            }
        }
    }

    static void fill(InProcessCluster node, String topic, int batches, MemoryRecords records) throws IOException {
        node.createTopic(new NewTopic(topic, PARTITIONS, 1)
                .withConfigs(Map.of("retention.ms", "-1", "segment.bytes", String.valueOf(3 * MIB))));
        try (KafkaSocket producer = node.connect(1)) {
            for (int i = 0; i < PARTITIONS * batches; i++) {
                var request = KafkaRequests.produce(topic, -1, records);
                request.topicData().iterator().next().partitionData().get(0).setIndex(i % PARTITIONS);
                producer.send(request, 11);
            }
            for (int i = 0; i < PARTITIONS * batches; i++) {
                var response = producer.receive(ProduceResponseData.class)
                        .responses()
                        .iterator()
                        .next();
                assertThat(response.partitionResponses().get(0).errorCode()).isZero();
            }
        }
    }

    static FetchRequestData request(String topic, int partitionMaxBytes) {
        FetchRequestData request = fetchRequest(topic, PARTITIONS, 50 * MIB);
        request.topics().get(0).partitions().forEach(partition -> partition.setPartitionMaxBytes(partitionMaxBytes));
        return request;
    }

    private FetchResponseData fetch(FetchRequestData request) throws IOException {
        return connect().call(request, 12, FetchResponseData.class);
    }

    private KafkaSocket connect() throws IOException {
        KafkaSocket socket = NODE.connect(1);
        sockets.add(socket);
        return socket;
    }

    private static double memoryBytes() {
        return Scrape.of(NODE.layout().http(1)).value("flotilla_network_memory_bytes");
    }
}
