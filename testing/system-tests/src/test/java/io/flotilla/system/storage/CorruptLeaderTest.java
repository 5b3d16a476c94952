package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.LogDirDescription.ReplicaDescription;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A running leader's log is corrupted on disk. The first consumer or follower to read that range detects it (R19). */
@Tag("process")
class CorruptLeaderTest {
    private static final int RECORDS = 1_500;

    /** The scrubber is disabled, so that only fetches can find the corruption. */
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3, Map.of("log.scrub.bytes.per.second", "0", "http.api.enable", "true"));

    @Test
    void consumerThatHitsCorruptionIsServedByANewLeaderAndTheLogIsRepaired() {
        CLUSTER.createTopic("damaged", 1, 3);
        PartitionDescription before = CLUSTER.awaitLeader("damaged", 0);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "damaged")) {
            load.awaitMore(RECORDS);
            load.end();
            CLUSTER.awaitEqualReplicas("damaged");
            Segments.flipBit(segment(before, "damaged"), 0);
            load.verify().assertIntact();
        }
        CLUSTER.awaitRepaired("damaged", before);
        assertThat(CLUSTER.awaitEqualReplicas("damaged")).hasSize(3);
    }

    @Test
    void followerFetchOfACorruptActiveSegmentTriggersTheLeadersRepair() {
        CLUSTER.createTopic("needed", 1, 3);
        PartitionDescription led = CLUSTER.awaitLeader("needed", 0);
        int absent = led.replicas().stream()
                .filter(replica -> replica != led.leader())
                .findFirst()
                .orElseThrow();
        CLUSTER.node(absent).kill();
        try (AckedLoad load = AckedLoad.on(CLUSTER, "needed").valuesOf(1_000)) {
            load.awaitMore(400);
            load.valuesOf(1).atMost(250);
            PartitionDescription before = CLUSTER.awaitLeader("needed", 0);
            Path segment = segment(before, "needed");
            Segments.flipBit(segment, Segments.size(segment) / 2);
            CLUSTER.node(absent).start();
            CLUSTER.awaitRepaired("needed", before);
            load.awaitMore(200);
            load.verify().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas("needed")).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"consumer", "http"})
    void aCorruptPayloadIsNeverServed(String reader) throws IOException {
        CLUSTER.createTopic(reader, 1, 3);
        produce(reader);
        PartitionDescription before = CLUSTER.awaitLeader(reader, 0);
        Path segment = segment(before, reader);
        Segments.flipBit(segment, Segments.size(segment) - 1);

        if (reader.equals("consumer")) {
            assertThat(consume(reader)).containsExactly("first", "last");
        } else {
            var url = URI.create("http://" + CLUSTER.http(1) + "/v1/topics/http/records?offset=1")
                    .toURL();
            try (var body = url.openStream()) {
                assertThat(body).asString(StandardCharsets.UTF_8).contains("\"last\"");
            }
        }

        CLUSTER.awaitRepaired(reader, before);
    }

    /** The leader's own gateway reads a small batch on the partition loop, and a large one into pooled memory. */
    @ParameterizedTest
    @ValueSource(ints = {10, 200_000})
    void readOnTheLeaderServesNoCorruptRecordAndTriggersTheRepair(int valueBytes) {
        String topic = "read-" + valueBytes;
        List<String> values = List.of("a".repeat(valueBytes), "b".repeat(valueBytes));
        CLUSTER.createTopic(topic, 1, 3);
        produce(topic, values.toArray(String[]::new));
        PartitionDescription before = CLUSTER.awaitLeader(topic, 0);
        Path segment = segment(before, topic);

        Segments.flipBit(segment, Segments.size(segment) - 2);

        List<Integer> read = new ArrayList<>();
        ManagedChannel channel = ManagedChannelBuilder.forTarget(
                        CLUSTER.client(before.leader()).toString())
                .usePlaintext()
                .build();
        try {
            StreamServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(Duration.ofMinutes(1))
                    .read(ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record ->
                                    read.add(values.indexOf(record.getValue().toStringUtf8()))));
        } finally {
            channel.shutdownNow();
        }
        assertThat(read).containsExactly(0, 1);
        CLUSTER.awaitRepaired(topic, before);
    }

    /** The segment is corrupted seconds after it was read, while the broker still caches that its CRCs were valid. */
    @ParameterizedTest
    @ValueSource(strings = {"consumer", "stub"})
    void corruptionInARecentlyVerifiedClosedSegmentIsNotServed(String reader) {
        String topic = "closed-" + reader;
        String large = "x".repeat(700_000);
        CLUSTER.createTopic(new NewTopic(topic, 1, 3).withConfigs(Map.of("segment.bytes", "1048576")));
        produce(topic, large, large, "last");
        assertThat(consume(topic).equals(List.of(large, large, "last"))).isTrue();
        PartitionDescription before = CLUSTER.awaitLeader(topic, 0);
        List<Path> segments = Segments.of(CLUSTER.node(before.leader()), topic + "-0");
        assertThat(segments).hasSize(2);
        Segments.flipBit(segments.get(0), 500_000);

        if (reader.equals("consumer")) {
            assertThat(consume(topic).equals(List.of(large, large, "last"))).isTrue();
        } else {
            try (StubClient stub = new StubClient(CLUSTER.client(before.leader()))) {
                FetchResponse response = stub.fetch(FetchRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName(topic))
                        .setAcceptKafkaEncoding(true));
                assertThat(response.getBatchesCount()).isZero();
                assertThat(response.getError().getMessage()).contains("does not match its crc");
            }
        }

        CLUSTER.awaitRepaired(topic, before);
    }

    @Test
    void corruptLogDirMetadataFilesAreRebuiltAndUncleanElectionRestoresTheOnlyReplica() {
        CLUSTER.createTopic("copied", 1, 3);
        CLUSTER.createTopic("single", 1, 1);
        produce("copied");
        produce("single");
        CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("copied", 0), 1L));
        int id = CLUSTER.leader("single", 0);
        var node = CLUSTER.node(id);
        node.stop();
        List<String> files = List.of("catalogue", "offsets", "incarnations");
        files.forEach(file -> Segments.flipBit(node.data().resolve(file), 9));

        node.start();

        CLUSTER.awaitReady(3);
        files.forEach(file -> node.awaitOutput(file + " does not match its checksum"));
        node.awaitOutput("leader-election --election-type unclean");
        assertThat(CLUSTER.partition("single", 0).leader()).isNegative();
        CLUSTER.admin().electLeaders(ElectionKind.UNCLEAN, List.of(new TopicPartition("single", 0)));
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitVotersInSync();
        assertThat(consume("single")).containsExactly("first", "last");
        assertThat(CLUSTER.admin()
                        .describeLogDirs(List.of(id), List.of("copied"))
                        .get(0)
                        .dirs()
                        .get(0)
                        .replicas())
                .extracting(ReplicaDescription::logStart)
                .containsExactly(1L);
    }

    private static void produce(String topic) {
        produce(topic, "first", "last");
    }

    private static void produce(String topic, String... values) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (String value : values) {
                producer.send(ProducerRecord.of(topic, "key", value)).join();
            }
        }
    }

    private static List<String> consume(String topic) {
        List<String> values = new ArrayList<>();
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            while (!values.contains("last")) {
                var records = consumer.poll(Duration.ofSeconds(60));
                assertThat(records).isNotEmpty();
                records.forEach(record -> values.add(new String(record.value(), StandardCharsets.UTF_8)));
            }
        }
        return values;
    }

    private static Path segment(PartitionDescription led, String topic) {
        List<Path> segments = Segments.of(CLUSTER.node(led.leader()), topic + "-0");
        assertThat(segments).hasSize(1);
        return segments.get(0);
    }
}
