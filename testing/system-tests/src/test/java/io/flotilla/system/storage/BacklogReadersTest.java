package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.InProcessNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** While readers of a backlog wait for broker 2's disk, its other topics are written, replicated and read. */
@Tag("slow")
class BacklogReadersTest {
    private static final int READERS = 16;
    private static final int DISK_THREADS = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Map<String, String> SETTINGS = Map.of(
            "num.partition.loops", "1",
            "log.scrub.bytes.per.second", "0",
            "offsets.topic.num.partitions", "1",
            "broker.session.timeout.ms", "30000");

    @RegisterExtension
    static final InProcessCluster CLUSTER =
            InProcessCluster.of(new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false), SETTINGS);

    private static final ColdDisk DISK = new ColdDisk();
    private static final ExecutorService CLIENTS = Executors.newCachedThreadPool();

    enum Protocol {
        GRPC_FETCH,
        KAFKA_FETCH,
        GATEWAY,
        QUEUE,
        KAFKA_SHARE_FETCH,
        TIME_LOOKUP
    }

    /** The restart makes the broker forget that it wrote the backlogs. */
    @BeforeAll
    static void writeBacklogs() throws Exception {
        for (Protocol protocol : Protocol.values()) {
            writeBacklog(protocol.name());
        }
        writeBacklog("moved");
        Map<ConfigResource, List<ConfigChange>> groups = new HashMap<>();
        for (int i = 0; i < READERS + Protocol.values().length; i++) {
            groups.put(
                    ConfigResource.group("group" + i),
                    List.of(ConfigChange.set("share.auto.offset.reset", "earliest")));
        }
        assertThat(CLUSTER.admin().alterConfigs(groups)).allMatch(OperationResult::succeeded);
        CLUSTER.stop(2);
        Map<String, String> properties = CLUSTER.layout().properties(2, CLUSTER.home(2), false);
        properties.putAll(SETTINGS);
        CLUSTER.put(
                2,
                new InProcessNode(
                        NodeConfig.of("test", ServerProperties.of("test", properties, Map.of())), DISK::wrap));
        CLUSTER.startInOrder(2);
        CLUSTER.createOffsetsTopic();
    }

    @AfterEach
    void resumeDisk() {
        DISK.resume();
    }

    @AfterAll
    static void stopClients() {
        CLIENTS.shutdownNow();
    }

    @ParameterizedTest
    @EnumSource
    void readersOfABacklogDelayNoOtherTopic(Protocol protocol) throws Exception {
        String live = createLiveTopic("live" + protocol);
        ColdDisk.Stall stall = DISK.stall(protocol.name());
        List<Future<Long>> readers = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            String group = "group" + i;
            readers.add(CLIENTS.submit(() -> firstOffset(protocol, protocol.name(), group)));
        }
        awaitDiskThreads(stall, DISK_THREADS);

        writeAndRead(live);

        assertThat(readers).noneMatch(Future::isDone);
        DISK.resume();
        for (Future<Long> reader : readers) {
            assertThat(reader).succeedsWithin(TIMEOUT).isEqualTo(0L);
        }
        assertThat(stall.readers).allMatch(BacklogReadersTest::isDiskThread);
    }

    @Test
    void aFollowerThatCatchesUpDelaysNoOtherTopic() throws Exception {
        String live = createLiveTopic("live");
        ColdDisk.Stall stall = DISK.stall("moved");
        CLUSTER.admin().alterPartitionReassignments(Map.of(new TopicPartition("moved", 0), List.of(2, 1)));
        awaitDiskThreads(stall, 1);

        writeAndRead(live);

        DISK.resume();
        Await.until(
                "the follower is in sync",
                TIMEOUT,
                () -> CLUSTER.partition("moved", 0).isr().contains(1));
        assertThat(stall.readers).allMatch(BacklogReadersTest::isDiskThread);
    }

    private static void awaitDiskThreads(ColdDisk.Stall stall, int count) {
        Await.until(
                "the reads wait for the disk",
                TIMEOUT,
                () -> stall.readers.size() >= count
                        || !stall.readers.stream().allMatch(BacklogReadersTest::isDiskThread));
    }

    private static boolean isDiskThread(String name) {
        return name.startsWith("log-io-");
    }

    private static String createLiveTopic(String name) {
        CLUSTER.createTopic(new NewTopic(name, 0, 0, Map.of("min.insync.replicas", "2"), Map.of(0, List.of(2, 1))));
        return name;
    }

    private static void writeBacklog(String topic) throws Exception {
        CLUSTER.createTopic(new NewTopic(topic, 0, 0, Map.of("min.insync.replicas", "1"), Map.of(0, List.of(2))));
        write(topic, 24, 64 << 10);
    }

    /** The record is too large for a partition loop to send it to the follower itself. */
    private static void writeAndRead(String topic) throws Exception {
        write(topic, 1, 300 << 10);
        for (Protocol protocol : Protocol.values()) {
            String group = "group" + (READERS + List.of(Protocol.values()).indexOf(protocol));
            assertThat(CLIENTS.submit(() -> firstOffset(protocol, topic, group)))
                    .as("the tail, through %s", protocol)
                    .succeedsWithin(TIMEOUT)
                    .isEqualTo(0L);
        }
    }

    private static void write(String topic, int records, int bytes) throws Exception {
        try (var producer = new Producer(CLUSTER.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord(topic, null, new byte[bytes]))
                        .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        }
    }

    private static long firstOffset(Protocol protocol, String topic, String group) throws IOException {
        try (var grpc = new StubClient(CLUSTER.address(2));
                KafkaSocket kafka = CLUSTER.connect(2)) {
            return switch (protocol) {
                case GRPC_FETCH -> grpc.fetch(topic, 0).getBatches(0).getBaseOffset();
                case KAFKA_FETCH ->
                    FetchResponse.recordsOrFail(kafka.call(
                                            KafkaRequests.fetch(topic, Uuid.ZERO_UUID, 0)
                                                    .setMaxWaitMs(20_000),
                                            12,
                                            FetchResponseData.class)
                                    .responses()
                                    .get(0)
                                    .partitions()
                                    .get(0))
                            .records()
                            .iterator()
                            .next()
                            .offset();
                case GATEWAY -> read(grpc, topic);
                case QUEUE ->
                    grpc.streams()
                            .receive(ReceiveRequest.newBuilder()
                                    .setGroup(group)
                                    .addTopics(topic)
                                    .setMaxRecords(1)
                                    .setWaitMs(20_000)
                                    .build())
                            .getRecords(0)
                            .getRecord()
                            .getOffset();
                case KAFKA_SHARE_FETCH -> shareFetch(kafka, topic, group);
                case TIME_LOOKUP ->
                    kafka.call(KafkaRequests.listOffsets(topic, 1), 7, ListOffsetsResponseData.class)
                            .topics()
                            .get(0)
                            .partitions()
                            .get(0)
                            .offset();
            };
        }
    }

    private static long read(StubClient grpc, String topic) {
        var responses = grpc.streams()
                .read(ReadRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(0)
                        .setOffset(0)
                        .setMaxRecords(1)
                        .build());
        var response = responses.next();
        while (response.getRecordsCount() == 0) {
            response = responses.next();
        }
        return response.getRecords(0).getOffset();
    }

    private static long shareFetch(KafkaSocket kafka, String topic, String group) throws IOException {
        Uuid id = kafka.call(KafkaRequests.metadata(topic), 12, MetadataResponseData.class)
                .topics()
                .find(topic)
                .topicId();
        var request = new ShareRequests(group, topic, topic, id).fetch(0, 1).setMaxWaitMs(20_000);
        return kafka.call(request, 1, ShareFetchResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitions()
                .get(0)
                .acquiredRecords()
                .get(0)
                .firstOffset();
    }
}
