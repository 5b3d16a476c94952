package io.flotilla.system.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.fuzz.ForeignBatches;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.OffsetSpec;
import io.flotilla.proto.v1.Outcome;
import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jpountz.lz4.LZ4FrameInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xerial.snappy.Snappy;

/**
 * A batch from a generated stub is either rejected or readable. Topics are created through broker 1 and led by broker
 * 2.
 */
@Tag("process")
class StubProduceTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            2, Map.of("log.retention.check.interval.ms", "200", "log.message.timestamp.before.max.ms", "3600000"));

    private final StubClient other = new StubClient(CLUSTER.client(1));
    private final StubClient leader = new StubClient(CLUSTER.client(2));
    private final long nowMs = System.currentTimeMillis();
    private String topic = "";

    @AfterEach
    void close() {
        other.close();
        leader.close();
    }

    static Stream<Arguments> invalidBatches() {
        return Stream.of(
                Arguments.of(
                        "serialised RecordSet",
                        batch().setPayload(ByteString.copyFromUtf8("hello world"))
                                .setUncompressedSize(11)),
                Arguments.of("record_count is 2", batch().setRecordCount(2).setLastOffsetDelta(1)),
                Arguments.of(
                        "offset_delta is 0",
                        StubClient.batch(List.of("a", "b", "c"))
                                .setPayload(ByteString.fromHex("0a000a000a00"))
                                .setUncompressedSize(6)),
                Arguments.of(
                        "InitProducer",
                        batch().setProducerId(0).setProducerEpoch(0).setBaseSequence(0)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("invalidBatches")
    void anInvalidBatchFailsItsWholeRequest(String message, RecordBatch.Builder invalid) {
        createAndAwait(Map.of());
        var error = leader.produce(StubClient.request(topic, batch()).addBatches(invalid))
                .getError();
        assertThat(error.getReason()).isEqualTo("INVALID_RECORD");
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
        assertThat(error.getMessage()).contains(message);
        assertThat(offset(OffsetSpec.OFFSET_SPEC_LATEST)).isZero();
    }

    @Test
    void linkedLz4IsStoredWithIndependentBlocks() throws IOException {
        assertThat(new LZ4FrameInputStream(
                        stored(ForeignBatches.linkedLz4()).getPayload().newInput()))
                .hasBinaryContent(ForeignBatches.records());
    }

    @Test
    void xerialSnappyIsStoredAsARawBlock() throws IOException {
        assertThat(Snappy.uncompress(
                        stored(ForeignBatches.xerialSnappy()).getPayload().toByteArray()))
                .isEqualTo(ForeignBatches.records());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -1, Long.MAX_VALUE})
    void theMaxTimestampIsRecomputed(long claimedMs) {
        assertThat(stored(at(nowMs).setMaxTimestampMs(claimedMs)).getMaxTimestampMs())
                .isEqualTo(nowMs);
        assertThat(offset(OffsetSpec.OFFSET_SPEC_TIMESTAMP)).isZero();
    }

    @Test
    void aTimestampInMicrosecondsDoesNotStopRetention() {
        createAndAwait(Map.of("retention.ms", "100"));
        assertThat(errorOf(at(nowMs * 1_000))).isEmpty();
        Await.until("the record expires", Duration.ofSeconds(30), () -> offset(OffsetSpec.OFFSET_SPEC_EARLIEST) == 1);
    }

    @Test
    void timestampBoundsComeFromTheTopicOrTheBrokerDefault() {
        createAndAwait(Map.of("message.timestamp.after.max.ms", "3600000"));
        assertThat(errorOf(at(nowMs * 1_000))).isEqualTo("INVALID_TIMESTAMP");
        assertThat(errorOf(at(nowMs / 1_000))).isEqualTo("INVALID_TIMESTAMP");
        assertThat(errorOf(at(nowMs))).isEmpty();
    }

    @Test
    void newPartitionServesRequestsInOrderImmediatelyAfterItsCreation() {
        for (int round = 0; round < 17; round++) {
            StubClient admin = round % 2 == 0 ? leader : other;
            create(admin, Map.of());
            assertAppendedInOrder(0);
            var grow = CreatePartitionsRequest.newBuilder();
            grow.addTopicsBuilder()
                    .setTopic(topic)
                    .setCount(2)
                    .addAssignmentsBuilder()
                    .setPartition(1)
                    .addBrokerIds(2);
            admin.admin().createPartitions(grow.build());
            assertAppendedInOrder(1);
            create(admin, Map.of());
            assertThat(offset(OffsetSpec.OFFSET_SPEC_LATEST)).isZero();
            create(admin, Map.of());
            assertThat(leader.fetch(FetchRequest.newBuilder()
                                    .setTopic(TopicRef.newBuilder().setName(topic)))
                            .getError()
                            .getReason())
                    .isEmpty();
        }
    }

    private void assertAppendedInOrder(int partition) {
        var requests = IntStream.range(0, 5)
                .mapToObj(i -> StubClient.request(topic, batch())
                        .setPartition(partition)
                        .setCorrelationId(i))
                .toList();
        for (ProduceResponse response : leader.produce(requests)) {
            assertThat(response.getError().getReason()).isEmpty();
            assertThat(response.getBaseOffset()).isEqualTo(response.getCorrelationId());
        }
    }

    private void create(StubClient admin, Map<String, String> configs) {
        topic = UUID.randomUUID().toString();
        var request = CreateTopicsRequest.newBuilder();
        request.addTopicsBuilder()
                .setName(topic)
                .putAllConfigs(configs)
                .addAssignmentsBuilder()
                .addBrokerIds(2);
        assertThat(admin.admin()
                        .createTopics(request.build())
                        .getResults(0)
                        .getError()
                        .getMessage())
                .isEmpty();
    }

    private void createAndAwait(Map<String, String> configs) {
        create(other, configs);
        Await.until(
                "the partition has a leader", Duration.ofSeconds(30), () -> offset(OffsetSpec.OFFSET_SPEC_LATEST) == 0);
    }

    private RecordBatch stored(RecordBatch.Builder batch) {
        createAndAwait(Map.of());
        assertThat(errorOf(batch)).isEmpty();
        return leader.fetch(topic, 0).getBatches(0);
    }

    private String errorOf(RecordBatch.Builder batch) {
        return leader.produce(StubClient.request(topic, batch)).getError().getReason();
    }

    private long offset(OffsetSpec spec) {
        var request = ListOffsetsRequest.newBuilder();
        request.addQueriesBuilder()
                .setTopic(TopicRef.newBuilder().setName(topic))
                .setSpec(spec)
                .setTimestampMs(nowMs);
        return leader.log().listOffsets(request.build()).getResults(0).getOffset();
    }

    private static RecordBatch.Builder at(long timestampMs) {
        return batch().setBaseTimestampMs(timestampMs).setMaxTimestampMs(timestampMs);
    }

    private static RecordBatch.Builder batch() {
        return StubClient.batch(List.of("value"));
    }
}
