package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.Lists;
import com.google.common.primitives.Bytes;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.TopicPartition;
import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.model.id.Endpoint;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Raw Kafka requests: every API version, and pipelined, invalid and mutated requests. */
@Tag("process")
@Tag("ci")
class KafkaWireTest {
    private static final MemoryRecords RECORD = KafkaRequests.records(CompressionType.NONE, 10);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            1, Map.of("log.cleaner.backoff.ms", "100", "log.retention.ms", "-1", "auto.create.topics.enable", "false"));

    private KafkaSocket kafka;

    @BeforeEach
    void connect() throws IOException {
        kafka = new KafkaSocket(CLUSTER.client(1));
    }

    @AfterEach
    void nothingFailedOrLeaked() throws IOException {
        kafka.close();
        Await.until("the budget is released", Duration.ofSeconds(60), () -> usedMemory() < 64 << 10);
        assertThat(CLUSTER.node(1).output()).doesNotContain("Failed to handle", "LEAK", "\nERROR forged");
    }

    private static double usedMemory() {
        return Scrape.of(CLUSTER.http(1)).value("flotilla_network_memory_bytes");
    }

    @Test
    void everyVersionOfTheDataApisWorks() throws IOException {
        Uuid id = create("versions", Map.of());
        int written = 0;
        for (int version : versions(SupportedApi.PRODUCE)) {
            var response =
                    kafka.call(KafkaRequests.produce("versions", id, RECORD), version, ProduceResponseData.class);
            assertThat(partition(response).baseOffset()).isEqualTo(written++);
        }
        for (int version : versions(SupportedApi.FETCH)) {
            assertThat(records(fetch(KafkaRequests.fetch("versions", id, 0), version)))
                    .hasSize(written);
        }
        for (int version : versions(SupportedApi.LIST_OFFSETS)) {
            var response =
                    kafka.call(KafkaRequests.listOffsets("versions", -1), version, ListOffsetsResponseData.class);
            assertThat(response.topics().get(0).partitions().get(0).offset()).isEqualTo(written);
        }
        for (int version : versions(SupportedApi.OFFSET_FOR_LEADER_EPOCH)) {
            var response =
                    kafka.call(KafkaRequests.epochEnd("versions"), version, OffsetForLeaderEpochResponseData.class);
            assertThat(response.topics().find("versions").partitions().get(0).endOffset())
                    .isEqualTo(written);
        }
        for (int version : versions(SupportedApi.INIT_PRODUCER_ID)) {
            var request = new InitProducerIdRequestData().setTransactionalId(null);
            assertThat(kafka.call(request, version, InitProducerIdResponseData.class)
                            .producerId())
                    .isPositive();
        }
    }

    @Test
    void everyVersionOfTheDiscoveryApisWorks() throws IOException {
        create("found", Map.of());
        for (int version : versions(SupportedApi.METADATA)) {
            var response = kafka.call(KafkaRequests.metadata("found"), version, MetadataResponseData.class);
            assertThat(response.topics().find("found").partitions().get(0).leaderId())
                    .isEqualTo(1);
            assertThat(response.brokers().find(1).port())
                    .isEqualTo(Endpoint.parse(CLUSTER.client(1)).port());
        }
        for (int version : versions(SupportedApi.DESCRIBE_CLUSTER)) {
            var response = kafka.call(new DescribeClusterRequestData(), version, DescribeClusterResponseData.class);
            assertThat(response.controllerId()).isEqualTo(1);
        }
        for (int version : versions(SupportedApi.API_VERSIONS)) {
            var response = kafka.call(new ApiVersionsRequestData(), version, ApiVersionsResponseData.class);
            assertThat(response.apiKeys().find(ApiKeys.PRODUCE.id).minVersion()).isZero();
        }
        kafka.write(HexFormat.of().parseHex("00000008" + "0012" + "0063" + "00000007"));
        var tooNew = new ByteBufferAccessor(kafka.readFrame());
        assertThat(tooNew.readInt()).isEqualTo(7);
        assertThat(new ApiVersionsResponseData(tooNew, (short) 0).errorCode())
                .isEqualTo(Errors.UNSUPPORTED_VERSION.code());
    }

    @Test
    void everyVersionOfTheOffsetApisWorks() throws IOException {
        Uuid id = create("committed", Map.of());
        CLUSTER.createOffsetsTopic();
        for (int version : versions(SupportedApi.FIND_COORDINATOR)) {
            var found =
                    kafka.call(KafkaRequests.findCoordinator("g", version), version, FindCoordinatorResponseData.class);
            assertThat(version >= 4 ? found.coordinators().get(0).nodeId() : found.nodeId())
                    .isEqualTo(1);
        }
        Await.until("the coordinator has loaded", Duration.ofSeconds(60), () -> commit(id, 0, 9) == Errors.NONE);
        for (int version : versions(SupportedApi.OFFSET_COMMIT)) {
            assertThat(commit(id, version, version)).isEqualTo(Errors.NONE);
        }
        for (int version : versions(SupportedApi.OFFSET_FETCH)) {
            var request = KafkaRequests.committed("g", "committed", version);
            request.groups().forEach(group -> group.topics().get(0).setTopicId(id));
            var found = kafka.call(request, version, OffsetFetchResponseData.class);
            assertThat(
                            version >= 8
                                    ? found.groups()
                                            .get(0)
                                            .topics()
                                            .get(0)
                                            .partitions()
                                            .get(0)
                                            .committedOffset()
                                    : found.topics().get(0).partitions().get(0).committedOffset())
                    .isEqualTo(SupportedApi.OFFSET_COMMIT.maxVersion());
        }
    }

    private Errors commit(Uuid id, long offset, int version) {
        var request = KafkaRequests.commit("g", "committed", offset);
        request.topics().get(0).setTopicId(id);
        try {
            var response = kafka.call(request, version, OffsetCommitResponseData.class);
            return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void pipelinedRequestsRunAndAreAnsweredInOrder() throws IOException {
        create("ordered", Map.of());
        for (int i = 0; i < 200; i++) {
            kafka.send(
                    KafkaRequests.produce("ordered", -1, KafkaRequests.records(CompressionType.forId(i % 5), 100)), 11);
        }
        kafka.send(KafkaRequests.listOffsets("ordered", -1), 7);

        for (int i = 0; i < 200; i++) {
            assertThat(partition(kafka.receive(ProduceResponseData.class)).baseOffset())
                    .isEqualTo(i);
        }
        assertThat(kafka.receive(ListOffsetsResponseData.class)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .offset())
                .isEqualTo(200);
    }

    @Test
    void recordsWithAcksZeroAreWrittenEvenIfTheClientDisconnectsAtOnce() throws IOException {
        Uuid id = create("unacked", Map.of());
        try (var producer = new KafkaSocket(CLUSTER.client(1))) {
            for (int i = 0; i < 300; i++) {
                producer.send(
                        KafkaRequests.produce("unacked", 0, KafkaRequests.records(CompressionType.GZIP, 100)), 11);
            }
            producer.send(KafkaRequests.fetch("unacked", id, 300).setMaxWaitMs(120_000), 16);
            producer.send(KafkaRequests.produce("unacked", 0, RECORD), 11);
        }

        var end = new TopicPartition("unacked", 0);
        Await.until(
                "all are written",
                Duration.ofSeconds(60),
                () -> CLUSTER.admin()
                                .listOffsets(Map.of(end, OffsetSpec.latest()))
                                .get(end)
                        == 301);
        assertThat(records(fetch(KafkaRequests.fetch("unacked", id, 0), 16))).hasSize(301);
    }

    @Test
    void aFailureWithAcksZeroClosesTheConnection() throws IOException {
        kafka.send(KafkaRequests.produce("missing", 0, RECORD), 11);

        assertThat(kafka.awaitClosed()).isZero();
    }

    @Test
    void aFetchWaitsForMinBytes() throws IOException {
        Uuid id = create("waiting", Map.of());
        kafka.send(KafkaRequests.fetch("waiting", id, 0).setMinBytes(2_500).setMaxWaitMs(120_000), 16);

        try (var producer = new KafkaSocket(CLUSTER.client(1))) {
            for (int i = 0; i < 3; i++) {
                producer.call(
                        KafkaRequests.produce("waiting", -1, KafkaRequests.records(CompressionType.NONE, 1_000)),
                        11,
                        ProduceResponseData.class);
            }
        }

        assertThat(records(partition(kafka.receive(FetchResponseData.class)))).hasSize(3);
        assertThat(records(fetch(KafkaRequests.fetch("waiting", id, 3).setMaxWaitMs(100), 16)))
                .isEmpty();
    }

    @Test
    void aFetchReturnsItsFirstBatchEvenAboveItsLimit() throws IOException {
        Uuid id = create("limited", Map.of());
        produce("limited", KafkaRequests.records(CompressionType.NONE, 100_000), 11);
        produce("limited", KafkaRequests.records(CompressionType.NONE, 100_000), 11);

        assertThat(records(fetch(KafkaRequests.fetch("limited", id, 0).setMaxBytes(50_000), 16)))
                .hasSize(1);
    }

    @Test
    void fetchThatRepeatsPartitionsReturnsEachOnceAndStaysWithinMaxBytes() throws IOException {
        int partitions = 20;
        CLUSTER.createTopic("backlog", partitions, 1);
        List<FetchPartition> wanted = new ArrayList<>();
        for (int i = 0; i < partitions; i++) {
            ProduceRequestData request =
                    KafkaRequests.produce("backlog", -1, KafkaRequests.records(CompressionType.NONE, 700_000));
            request.topicData().iterator().next().partitionData().get(0).setIndex(i);
            kafka.call(request, 11, ProduceResponseData.class);
            wanted.addAll(Collections.nCopies(
                    400, new FetchPartition().setPartition(i).setPartitionMaxBytes(1 << 20)));
        }

        FetchRequestData request = KafkaRequests.fetch("backlog", Uuid.ZERO_UUID, 0);
        request.setMaxBytes(2 << 20).topics().get(0).setPartitions(wanted);
        List<PartitionData> fetched = kafka.call(request, 12, FetchResponseData.class)
                .responses()
                .get(0)
                .partitions();

        assertThat(fetched)
                .hasSize(partitions)
                .filteredOn(partition -> !records(partition).isEmpty())
                .hasSize(2);
    }

    @Test
    void leaderEpochWhoseRecordsWereDeletedEndsAtTheLogStartOffset() throws IOException {
        create("trimmed", Map.of());
        produce("trimmed", RECORD, 11);
        CLUSTER.node(1).kill();
        CLUSTER.node(1).start();
        CLUSTER.awaitReady(1);
        kafka.close();
        connect();
        // The metadata names a leader before the replica accepts writes, and a raw socket does not retry.
        Await.until(
                "the leader accepts a record",
                Duration.ofSeconds(60),
                () -> assertDoesNotThrow(() -> produce("trimmed", RECORD, 11)).errorCode() == 0);
        assertThat(produce("trimmed", RECORD, 11).baseOffset()).isEqualTo(2);
        assertThat(CLUSTER.admin().deleteRecords(Map.of(new TopicPartition("trimmed", 0), 2L)))
                .singleElement()
                .satisfies(result -> assertThat(result.error()).isEmpty());

        var response = kafka.call(KafkaRequests.epochEnd("trimmed"), 4, OffsetForLeaderEpochResponseData.class);

        assertThat(response.topics().find("trimmed").partitions())
                .containsExactly(new EpochEndOffset().setLeaderEpoch(0).setEndOffset(2));
    }

    @Test
    void fetchSkipsSegmentsThatCompactionHasEmptied() throws IOException {
        Uuid id = create(
                "compacted",
                Map.of("cleanup.policy", "compact", "segment.bytes", "1048576", "min.cleanable.dirty.ratio", "0"));
        for (int i = 0; i < 6; i++) {
            produce(
                    "compacted",
                    MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1], new byte[600_000])),
                    11);
        }

        Await.until("the first records are gone", Duration.ofSeconds(60), () -> {
            try {
                List<Record> first =
                        records(fetch(KafkaRequests.fetch("compacted", id, 0).setMaxBytes(1), 16));
                assertThat(first).hasSize(1);
                return first.get(0).offset() >= 3;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Test
    void maxMessageBytesAppliesToTheBatchAsItWasSent() throws IOException {
        create("sized", Map.of("max.message.bytes", "2000"));
        MemoryRecords fitting = KafkaRequests.records(CompressionType.NONE, 1_930);
        assertThat(fitting.sizeInBytes()).isEqualTo(2_000);

        assertThat(produce("sized", fitting, 11).errorCode()).isZero();
        PartitionProduceResponse refused = produce("sized", KafkaRequests.records(CompressionType.NONE, 1_931), 11);
        assertThat(Errors.forCode(refused.errorCode())).isEqualTo(Errors.MESSAGE_TOO_LARGE);
        assertThat(refused.errorMessage()).contains("2001", "2000");
    }

    @Test
    void aRetryIsDeduplicatedAndAnUnknownProducerStartsAtAnySequence() throws IOException {
        create("idempotent", Map.of());
        var record = new SimpleRecord(1_000, null, new byte[1]);
        MemoryRecords first = MemoryRecords.withIdempotentRecords(Compression.NONE, 900, (short) 0, 0, record);

        assertThat(produce("idempotent", first, 11).baseOffset()).isZero();
        assertThat(produce("idempotent", first, 11).baseOffset()).isZero();
        PartitionProduceResponse unknown = produce(
                "idempotent", MemoryRecords.withIdempotentRecords(Compression.NONE, 901, (short) 0, 5, record), 11);
        assertThat(unknown.baseOffset()).isEqualTo(1);
    }

    @Test
    void badRequestsGetKafkasErrorCodes() throws IOException {
        Uuid id = create("errors", Map.of());
        FetchRequestData futureEpoch = KafkaRequests.fetch("errors", id, 0);
        futureEpoch.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(9);

        assertThat(Stream.of(
                                produce("missing", RECORD, 11).errorCode(),
                                produce("errors", KafkaRequests.records(CompressionType.ZSTD, 10), 6)
                                        .errorCode(),
                                partition(kafka.call(
                                                KafkaRequests.produce("errors", 2, RECORD),
                                                11,
                                                ProduceResponseData.class))
                                        .errorCode(),
                                fetch(KafkaRequests.fetch("errors", id, 5), 16).errorCode(),
                                fetch(KafkaRequests.fetch("errors", id, -5), 16).errorCode(),
                                fetch(KafkaRequests.fetch("errors", new Uuid(5, 5), 0), 16)
                                        .errorCode(),
                                fetch(futureEpoch, 16).errorCode(),
                                kafka.call(KafkaRequests.metadata("a b"), 12, MetadataResponseData.class)
                                        .topics()
                                        .find("a b")
                                        .errorCode())
                        .map(Errors::forCode))
                .containsExactly(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        Errors.UNSUPPORTED_COMPRESSION_TYPE,
                        Errors.INVALID_REQUIRED_ACKS,
                        Errors.OFFSET_OUT_OF_RANGE,
                        Errors.OFFSET_OUT_OF_RANGE,
                        Errors.UNKNOWN_TOPIC_ID,
                        Errors.UNKNOWN_LEADER_EPOCH,
                        Errors.INVALID_TOPIC_EXCEPTION);
    }

    /** The third is one byte too long for Metadata, and the fourth is too long even for Produce. */
    @ParameterizedTest
    @ValueSource(
            strings = {"00000000", "ffffffff", "010100010003", "06400001", "160301020001", "00000008270f000000000001"})
    void anInvalidLengthOrApiClosesTheConnectionAtOnce(String hex) throws IOException {
        kafka.write(HexFormat.of().parseHex(hex));

        assertThat(kafka.awaitClosed()).isZero();
    }

    @Test
    void mutatedOrTruncatedFrameAffectsOnlyItsConnection() throws IOException {
        Uuid id = create("fuzzed", Map.of());
        var share = new ShareRequests("fuzzed-share", "member", "fuzzed", id);
        var range = ShareRequests.Range.of(0, 1, 1, 2);
        List<byte[]> seeds = List.of(
                KafkaSocket.frame(KafkaRequests.produce("fuzzed", -1, RECORD), 3, 1),
                KafkaSocket.frame(
                        KafkaRequests.produce("fuzzed", -1, KafkaRequests.records(CompressionType.LZ4, 99)), 11, 1),
                KafkaSocket.frame(KafkaRequests.fetch("fuzzed", id, 0), 4, 1),
                KafkaSocket.frame(KafkaRequests.fetch("fuzzed", id, 0), 16, 1),
                KafkaSocket.frame(KafkaRequests.metadata("fuzzed"), 12, 1),
                KafkaSocket.frame(share.heartbeat(0), 1, 1),
                Bytes.concat(
                        KafkaSocket.frame(share.fetch(0, 5), 2, 1),
                        KafkaSocket.frame(share.fetch(1, 5, range), 2, 2),
                        KafkaSocket.frame(share.acknowledge(2, range), 2, 3)),
                KafkaSocket.frame(KafkaRequests.listOffsets("fuzzed", 5), 7, 1),
                KafkaSocket.frame(KafkaRequests.epochEnd("fuzzed"), 4, 1),
                KafkaSocket.frame(KafkaRequests.findCoordinator("fuzzed", 4), 4, 1),
                KafkaSocket.frame(KafkaRequests.commit("fuzzed", "fuzzed", 1), 9, 1),
                KafkaSocket.frame(KafkaRequests.committed("fuzzed", "fuzzed", 9), 9, 1));
        Random random = new Random(Long.getLong("flotilla.fuzz.seed", 1));
        for (int i = 0; i < Integer.getInteger("flotilla.fuzz.inputs", 1_500); i++) {
            byte[] frame = seeds.get(i % seeds.size()).clone();
            for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                frame[3 + random.nextInt(frame.length - 3)] =
                        (byte) (random.nextBoolean() ? random.nextInt() : random.nextInt(3) - 1);
            }
            try (var victim = new KafkaSocket(CLUSTER.client(1))) {
                if (i % 7 == 0) {
                    victim.write(Arrays.copyOf(frame, random.nextInt(frame.length)));
                } else {
                    victim.write(frame);
                    victim.awaitReaction();
                }
            }
        }

        assertThat(produce("fuzzed", RECORD, 11).errorCode()).isZero();
    }

    /** Covers every version, because a bug in serializing a response may affect only one of them. */
    @Test
    void everyVersionOfEveryApiSurvivesEmptyAndMutatedRequests() throws IOException {
        CLUSTER.createOffsetsTopic();
        Random random = new Random(Long.getLong("flotilla.fuzz.seed", 1));
        // A well-formed request of these would change the quorum.
        for (SupportedApi api :
                EnumSet.complementOf(EnumSet.of(SupportedApi.ADD_RAFT_VOTER, SupportedApi.REMOVE_RAFT_VOTER))) {
            for (int version : versions(api)) {
                byte[] empty = KafkaSocket.frame(api.key().messageType.newRequest(), version, 1);
                for (int i = 0; i < 20; i++) {
                    // Bytes from 0 to 2 after the header decode as short arrays, short strings and small numbers.
                    byte[] frame = Arrays.copyOf(empty, empty.length + (i == 0 ? 0 : 100));
                    for (int at = KafkaSocket.HEADER_BYTES; i > 0 && at < frame.length; at++) {
                        frame[at] = (byte) (random.nextInt(3) == 0 ? 1 + random.nextInt(2) : random.nextInt(8) / 7);
                    }
                    ByteBuffer.wrap(frame).putInt(frame.length - Integer.BYTES);
                    try (var victim = new KafkaSocket(CLUSTER.client(1))) {
                        victim.write(frame);
                        victim.awaitReaction();
                    }
                }
            }
        }

        try (var fresh =
                new KafkaSocket(CLUSTER.client(1))) { // the broker closes one that was silent for its first 30 s
            assertThat(fresh.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                            .errorCode())
                    .isZero();
        }
    }

    @Test
    void largeBatchesAreSentWithSendfile(@TempDir Path folder) throws Exception {
        boolean canTrace = Files.isExecutable(Path.of("/usr/bin/strace"))
                && System.getProperty("user.name").equals("root");
        assumeTrue(canTrace || System.getenv("CI") != null, "attaching to a node needs strace and root");
        Uuid id = create("sendfile", Map.of());
        MemoryRecords batch = KafkaRequests.records(CompressionType.NONE, 100_000);
        Path trace = folder.resolve("trace");
        Path log = folder.resolve("log");
        String pid = Long.toString(CLUSTER.node(1).pid());
        Process strace = new ProcessBuilder("strace", "-fy", "-e", "trace=sendfile", "-o", trace.toString(), "-p", pid)
                .redirectError(log.toFile())
                .start();
        try {
            Await.until("strace reports", Duration.ofSeconds(60), () -> Segments.size(log) > 0);
            assertThat(log).content().contains("attached");
            double bytesOut = Scrape.of(CLUSTER.http(1)).value("flotilla_bytes_out_total");
            for (int i = 0; i < 3; i++) {
                produce("sendfile", batch, 11);
            }

            assertThat(records(fetch(KafkaRequests.fetch("sendfile", id, 0), 12)))
                    .hasSize(3);
            assertThat(Scrape.of(CLUSTER.http(1)).value("flotilla_bytes_out_total"))
                    .isEqualTo(bytesOut + 3 * batch.sizeInBytes());
        } finally {
            strace.destroy();
            strace.waitFor();
        }

        // Two patterns, because strace splits a call over two lines if another thread gets a signal during it.
        assertThat(trace).content().containsPattern("sendfile\\(\\d+<(socket|TCP).*/sendfile-0\\..*\\.log>");
        assertThat(Pattern.compile("sendfile.*\\) += (\\d+)")
                        .matcher(Files.readString(trace))
                        .results()
                        .mapToInt(call -> Integer.parseInt(call.group(1)))
                        .sum())
                .isEqualTo(3 * batch.sizeInBytes());
    }

    private Uuid create(String topic, Map<String, String> configs) throws IOException {
        CLUSTER.createTopic(new NewTopic(topic, 1, 1).withConfigs(configs));
        return kafka.call(KafkaRequests.metadata(topic), 12, MetadataResponseData.class)
                .topics()
                .find(topic)
                .topicId();
    }

    private static int[] versions(SupportedApi api) {
        return IntStream.rangeClosed(api.minVersion(), api.maxVersion()).toArray();
    }

    private PartitionProduceResponse produce(String topic, MemoryRecords records, int version) throws IOException {
        return partition(kafka.call(KafkaRequests.produce(topic, -1, records), version, ProduceResponseData.class));
    }

    private PartitionData fetch(FetchRequestData request, int version) throws IOException {
        return partition(kafka.call(request, version, FetchResponseData.class));
    }

    private static PartitionProduceResponse partition(ProduceResponseData response) {
        return response.responses().iterator().next().partitionResponses().get(0);
    }

    private static PartitionData partition(FetchResponseData response) {
        return response.responses().get(0).partitions().get(0);
    }

    private static List<Record> records(PartitionData partition) {
        assertThat(Errors.forCode(partition.errorCode())).isEqualTo(Errors.NONE);
        return Lists.newArrayList(((MemoryRecords) partition.records()).records());
    }
}
