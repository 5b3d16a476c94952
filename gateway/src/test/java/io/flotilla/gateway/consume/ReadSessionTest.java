package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.gateway.consume.ConsumeFixture.Sink;
import io.flotilla.gateway.stream.Limits;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.OffsetAndEpoch;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReadSessionTest {
    private static final int ALWAYS_READY = Integer.MAX_VALUE;

    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeLeader leader = gateway.leader;

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @ParameterizedTest
    @EnumSource(Codec.class)
    void nullsEmptyValuesAndHeadersArePreserved(Codec codec) {
        List<RecordHeader> headers =
                List.of(new RecordHeader("a", null), new RecordHeader("a", ByteBuffer.allocate(0)));
        leader.append(
                1,
                new RecordBatchBuilder(codec, 0)
                        .add(7, new byte[0], null, headers)
                        .add(9, null, new byte[999])
                        .build());
        ConsumedRecord base =
                ConsumedRecord.newBuilder().setTopic("orders").setPartition(1).build();
        assertThat(records(gateway.read(toEnd(), ALWAYS_READY)))
                .containsExactly(
                        base.toBuilder()
                                .setOffset(0)
                                .setTimestampMs(7)
                                .setKey(ByteString.EMPTY)
                                .addHeaders(Header.newBuilder().setKey("a"))
                                .addHeaders(Header.newBuilder().setKey("a").setValue(ByteString.EMPTY))
                                .build(),
                        base.toBuilder()
                                .setOffset(1)
                                .setTimestampMs(9)
                                .setValue(ByteString.copyFrom(new byte[999]))
                                .build());
    }

    @Test
    void controlBatchesAreSkippedAndAppendTimesApplied() {
        for (int attributes : new int[] {BatchLayout.CONTROL, 0}) {
            ByteBuffer batch = FakeLeader.batch(Codec.NONE, 1, 1);
            batch.put(FakeLeader.view(batch).bodyPosition() + BatchLayout.ATTRIBUTES, (byte) attributes);
            BatchPatch.stampAppendTime(FakeLeader.view(batch), 42);
            leader.append(0, batch);
        }
        var sink = gateway.read(toEnd(), ALWAYS_READY);
        assertThat(offsets(sink)).containsExactly(1L);
        assertThat(records(sink).get(0).getTimestampMs()).isEqualTo(42);
    }

    @Test
    void stopAtEndSkipsCompactedOffsetsAndIgnoresLaterRecords() {
        leader.append(0, FakeLeader.compacted(1, 3));
        leader.append(0, FakeLeader.compacted());
        var sink = gateway.read(toEnd(), 1);
        leader.append(0, 1, 1);
        gateway.resume(sink);
        assertThat(offsets(sink)).containsExactly(1L, 3L);
        assertThat(sink.last().getNextOffsetsMap()).isEqualTo(Map.of(0, 10L));
        assertThat(sink.status).isEqualTo("OK");
    }

    @Test
    void responsesFitMaxMessageBytesAndALargerRecordFailsAfterTheEarlierOnes() {
        leader.append(0, 100, 90);
        leader.append(0, 1, 1_024);
        var sink = gateway.read(toEnd().setMaxMessageBytes(1_024), ALWAYS_READY);
        assertThat(offsets(sink)).hasSize(100);
        assertThat(sink.responses).allMatch(response -> response.getSerializedSize() <= 1_024);
        assertThat(sink.status)
                .startsWith("MESSAGE_TOO_LARGE")
                .contains("offset 100 of orders-0", "max_message_bytes is 1024");
    }

    @Test
    void epochsThatDoNotFitBesideARecordComeBeforeIt() {
        leader.logStart = 1L << 50;
        leader.append(0, 1, 973);
        leader.append(0, 1, 973);
        var sink = gateway.read(toEnd().setMaxMessageBytes(1_024), ALWAYS_READY);
        Map<Integer, OffsetAndEpoch> epochs = new TreeMap<>();
        for (ReadResponse response : sink.responses) {
            epochs.putAll(response.getEpochsMap());
            assertThat(response.getSerializedSize()).isLessThanOrEqualTo(1_024);
            response.getNextOffsetsMap()
                    .forEach((partition, next) ->
                            assertThat(epochs.get(partition).getOffset()).isEqualTo(next));
        }
        assertThat(offsets(sink)).hasSize(2);
        assertThat(sink.last().getEpochsMap()).isEmpty();
    }

    @Test
    void resumedReadIsCheckedOnlyUpToTheOffsetOfItsEpoch() {
        leader.append(0, 6, 10);
        leader.epoch = 2;
        leader.earlierEpochsEnd = 3;

        assertThat(offsets(resume(5, 3, 1))).as("an older broker has read on").containsExactly(5L);
        assertThat(offsets(resume(3, 5, 1))).as("the client has gone back").containsExactly(3L, 4L, 5L);
        assertThat(resume(6, 6, 1).status).startsWith("OFFSET_OUT_OF_RANGE: orders-0 was truncated to offset 3");
        assertThat(resume(9, 9, 1).status).startsWith("OFFSET_OUT_OF_RANGE: orders-0 was truncated to offset 3");
        assertThat(resume(6, 6, 2).status).isEqualTo("OK");
        assertThat(resume(6, 6, 3).status).startsWith("UNKNOWN_LEADER_EPOCH");
        assertThat(resume(6, 6, -1).status).startsWith("INVALID_REQUEST");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaggingBrokerReadsAPartitionThatWasAddedBeforeTheCall(boolean resumed) {
        leader.append(
                1,
                new RecordBatchBuilder(Codec.NONE, 0).add(7, null, new byte[1]).build());
        gateway.lagBehind(ConsumeFixture.TOPIC_ID);

        var request = resumed ? toEnd().setTopicId(Ids.bytes(ConsumeFixture.TOPIC_ID)) : toEnd();
        var sink = gateway.readOverGrpc(request, ALWAYS_READY);
        assertThat(offsets(sink)).containsExactly(0L);
        assertThat(sink.status).isEqualTo("OK");
    }

    @Test
    void aResumedReadThatStopsBeforeTheEndDoesNotWaitForTheController() {
        leader.append(
                1,
                new RecordBatchBuilder(Codec.NONE, 0).add(7, null, new byte[1]).build());
        gateway.controllerRevision = new CompletableFuture<>();

        var request = toEnd().setTopicId(Ids.bytes(ConsumeFixture.TOPIC_ID)).setMaxRecords(1);
        assertThat(gateway.readOverGrpc(request, ALWAYS_READY).status).isEqualTo("OK");
    }

    @Test
    void aLaggingBrokerResumesAReadOfARecreatedTopic() {
        gateway.lagBehind(new TopicId(new UUID(7, 7)));

        assertThat(gateway.readOverGrpc(toEnd().setTopicId(Ids.bytes(ConsumeFixture.TOPIC_ID)), ALWAYS_READY).status)
                .isEqualTo("OK");
    }

    @Test
    void onlyTheFirstReadWaitsForALostController() {
        gateway.controllerLost = true;
        gateway.controllerRevision = new CompletableFuture<>();
        var first = gateway.readOverGrpc(toEnd(), ALWAYS_READY);
        assertThat(first.status).isEqualTo("open");
        gateway.controllerRevision.complete(-1L);
        gateway.pass(0);
        assertThat(first.status).isEqualTo("OK");

        gateway.controllerRevision = new CompletableFuture<>();
        assertThat(gateway.readOverGrpc(toEnd(), ALWAYS_READY).status).isEqualTo("OK");

        gateway.controllerLost = false;
        assertThat(gateway.readOverGrpc(toEnd(), ALWAYS_READY).status).isEqualTo("open");
    }

    private Sink<ReadResponse> resume(long offset, long epochOffset, int epoch) {
        var seen = OffsetAndEpoch.newBuilder().setOffset(epochOffset).setLeaderEpoch(epoch);
        return gateway.read(
                toEnd().setTopicId(Ids.bytes(ConsumeFixture.TOPIC_ID))
                        .putOffsets(0, offset)
                        .putEpochs(0, seen.build()),
                ALWAYS_READY);
    }

    @Test
    void aBatchLargerThanTheFetchPoolIsSplitIntoResponses() {
        leader.append(0, 150, 100_000);
        var sink = gateway.read(toEnd(), ALWAYS_READY);
        assertThat(offsets(sink)).hasSize(150);
        assertThat(sink.responses).allMatch(response -> response.getSerializedSize() <= 1 << 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, (1 << 20) - 60, (1 << 20) - 40, 1 << 20, 3 << 20})
    void recordsStayIntactWhenTheirMemoryIsReused(int valueBytes) {
        List<ByteString> values = Stream.of("a", "b", "c")
                .map(letter -> ByteString.copyFromUtf8(letter.repeat(valueBytes)))
                .toList();
        for (ByteString value : values) {
            leader.append(
                    0,
                    new RecordBatchBuilder(Codec.NONE, 0)
                            .add(1, null, value.toByteArray())
                            .build());
        }

        assertThat(records(gateway.read(toEnd(), ALWAYS_READY)).stream()
                        .map(record -> values.indexOf(record.getValue())))
                .containsExactly(0, 1, 2);
    }

    @Test
    void aRecordWithManyHeadersIsDeliveredWithoutDecodingThem() throws Exception {
        List<RecordHeader> headers = new ArrayList<>(Collections.nCopies(200_000, new RecordHeader("", null)));
        headers.add(new RecordHeader("é", ByteBuffer.allocate(0)));
        leader.append(
                0,
                new RecordBatchBuilder(Codec.ZSTD, 0)
                        .add(1, null, null)
                        .add(2, new byte[1], null, headers)
                        .add(3, null, null)
                        .add(4, null, null)
                        .build());
        var sink = gateway.read(toEnd().setMaxRecords(3), ALWAYS_READY);
        assertThat(offsets(sink)).containsExactly(0L, 2L);

        List<ConsumedRecord> received = new ArrayList<>();
        for (ReadResponse response : sink.responses) {
            received.addAll(ReadResponse.parseFrom(response.toByteString()).getRecordsList());
        }
        assertThat(received).extracting(ConsumedRecord::getTimestampMs).containsExactly(1L, 2L, 3L);
        assertThat(received.get(1).getHeadersCount()).isEqualTo(200_001);
        assertThat(received.get(1).getHeaders(200_000))
                .isEqualTo(Header.newBuilder()
                        .setKey("é")
                        .setValue(ByteString.EMPTY)
                        .build());
        assertThat(gateway.read(toEnd().setMaxMessageBytes(400_000), ALWAYS_READY).status)
                .startsWith("MESSAGE_TOO_LARGE")
                .contains("offset 1 of orders-0", "max_message_bytes is 400000");
    }

    @Test
    void aCorruptBatchFailsAfterTheEarlierRecords() {
        leader.append(0, 2, 10);
        ByteBuffer corrupt = FakeLeader.batch(Codec.NONE, 2, 10);
        leader.append(0, corrupt.put(corrupt.limit() - 1, (byte) 1));
        var sink = gateway.read(toEnd(), ALWAYS_READY);
        assertThat(offsets(sink)).containsExactly(0L, 1L);
        assertThat(sink.status).startsWith("CORRUPT_MESSAGE").contains("offset 2 of orders-0", "to skip it");
    }

    @Test
    void readOvertakenByRetentionDeliversItsBufferedRecordsAndThenFails() {
        leader.append(0, 2, 10);
        var sink = gateway.read(ReadRequest.newBuilder().setPartition(0), 1);
        leader.append(0, 2, 10);
        leader.logStart = 4;
        gateway.pass(1_000);
        gateway.resume(sink);
        assertThat(offsets(sink)).containsExactly(0L, 1L);
        assertThat(sink.status).startsWith("OFFSET_OUT_OF_RANGE: offset 2 of orders-0 was deleted");
    }

    @Test
    void readFromEarliestRestartsIfTheLogStartMovesBeforeAnyRecordIsDelivered() {
        leader.append(0, 3, 100_000);
        var sink = gateway.read(toEnd().setPartition(0), 1);
        leader.logStart = 2;
        gateway.resume(sink);
        assertThat(offsets(sink)).containsExactly(2L);
        assertThat(sink.status).isEqualTo("OK");
    }

    @Test
    void aBacklogInOnePartitionDoesNotDelayAnother() {
        for (int i = 0; i < 50; i++) {
            leader.append(0, 1, 100_000);
        }
        leader.append(1, 1, 100_000);
        assertThat(records(gateway.read(toEnd().setMaxRecords(4), ALWAYS_READY)))
                .anyMatch(record -> record.getPartition() == 1);
    }

    @Test
    void anIdleReadStaysOpenUntilItsLeaderStopsResponding() {
        var tail = gateway.read(ReadRequest.newBuilder(), ALWAYS_READY);
        gateway.pass(300_000);
        assertThat(tail.status).isEqualTo("open");
        leader.frozen = true;
        var starting = gateway.read(toEnd(), ALWAYS_READY);
        gateway.pass(Limits.TIMEOUT_MS);
        assertThat(tail.status).startsWith("LEADER_NOT_AVAILABLE").contains("retry on another broker");
        assertThat(starting.status).startsWith("REQUEST_TIMED_OUT: offset lookup for orders-0");
    }

    @Test
    void anIdleGrpcReadGetsAKeepaliveEveryTenSecondsWhileItsClientReads() {
        var reading = gateway.readOverGrpc(ReadRequest.newBuilder(), ALWAYS_READY);
        var stalled = gateway.readOverGrpc(ReadRequest.newBuilder(), 3);
        var http = gateway.read(ReadRequest.newBuilder(), ALWAYS_READY);
        gateway.pass(65_000);

        assertThat(reading.responses).hasSize(http.responses.size() + 6).endsWith(ReadResponse.getDefaultInstance());
        assertThat(http.responses).doesNotContain(ReadResponse.getDefaultInstance());
        assertThat(stalled.responses).hasSize(3);
    }

    @Test
    void aBrokerThatReachesNeitherControllerNorLeaderEndsTheReadEarly() {
        var tail = gateway.read(ReadRequest.newBuilder(), ALWAYS_READY);
        gateway.controllerLost = true;
        gateway.pass(60_000);
        assertThat(tail.status).isEqualTo("open");
        leader.frozen = true;
        gateway.pass(8_000);
        assertThat(tail.status).startsWith("LEADER_NOT_AVAILABLE").contains("retry on another broker");
    }

    @Test
    void anUnreachableLeaderFailsOnlyTheReadsOfItsPartitions() {
        gateway.spreadLeaders();
        var both = gateway.read(ReadRequest.newBuilder(), ALWAYS_READY);
        var bystander = gateway.read(ReadRequest.newBuilder().setPartition(0), ALWAYS_READY);
        leader.partitioned = ConsumeFixture.OTHER_BROKER;
        gateway.unreachable = List.of(2);

        gateway.pass(6_000);

        assertThat(both.status).startsWith("LEADER_NOT_AVAILABLE").contains("broker 2, the leader of orders-1");
        assertThat(bystander.status).isEqualTo("open");
    }

    @Test
    void anIsolatedLeaderDeliversItsBacklogBeforeTheReadFails() {
        for (int i = 0; i < 10; i++) {
            leader.append(0, 1, 100_000);
        }
        var sink = gateway.read(ReadRequest.newBuilder(), 2);
        gateway.controllerLost = true;
        gateway.isolatedPartitions = List.of(0, 1);
        gateway.pass(40_000);

        gateway.resume(sink);
        gateway.pass(6_000);

        assertThat(offsets(sink)).hasSize(10);
        assertThat(sink.status).startsWith("LEADER_NOT_AVAILABLE");
    }

    @Test
    void readDeliversItsBufferedRecordsAndThenFailsIfNoReplicaIsIntact() {
        leader.append(0, 2, 10);
        var sink = gateway.read(ReadRequest.newBuilder().setPartition(0), 1);
        leader.append(0, 2, 10);
        leader.fetchError = FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "corrupt")
                .withRetryAfterMs(1_000);
        gateway.pass(1_000);

        gateway.resume(sink);
        gateway.pass(2_000);

        assertThat(offsets(sink)).startsWith(0L, 1L);
        assertThat(sink.status).isEqualTo("KAFKA_STORAGE_ERROR: corrupt");
    }

    @Test
    void persistentFetchErrorFailsTheRead() {
        leader.append(0, 1, 1);
        leader.fetchError = FlotillaError.notApplied(ErrorCode.KAFKA_STORAGE_ERROR, "the disk failed");
        var sink = gateway.read(toEnd(), ALWAYS_READY);
        gateway.pass(2 * Limits.TIMEOUT_MS);
        assertThat(sink.status).startsWith("LEADER_NOT_AVAILABLE").contains("the disk failed");
    }

    @Test
    void idleStreamsWokenByOneLargeBatchStayWithinTheFetchPool() {
        var sinks = IntStream.range(0, 1_000)
                .mapToObj(i -> gateway.read(ReadRequest.newBuilder(), ALWAYS_READY))
                .toList();
        long idleBytes = gateway.budget.usedBytes();
        leader.append(0, 1, 1_000_000);
        gateway.pass(0);
        assertThat(sinks).allMatch(sink -> offsets(sink).equals(List.of(0L)));
        assertThat(gateway.peakBytes - idleBytes).isBetween(1_000_000L, gateway.budget.limitBytes() / 8);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "ZSTD"})
    void stalledStreamsYieldTheirMemoryAndLaterResumeWithoutAGap(Codec codec) {
        leader.append(0, FakeLeader.batch(codec, 30, 100_000));
        leader.append(0, FakeLeader.batch(codec, 30, 100_000));
        List<Long> all = LongStream.range(0, 60).boxed().toList();
        var stalled =
                IntStream.range(0, 20).mapToObj(i -> gateway.read(toEnd(), 2)).toList();
        var healthy = gateway.read(toEnd(), ALWAYS_READY);
        gateway.pass(5_000);
        assertThat(offsets(healthy)).isEqualTo(all);
        gateway.pass(300_000);
        stalled.forEach(gateway::resume);
        assertThat(stalled).allMatch(sink -> offsets(sink).equals(all));
        assertThat(gateway.peakBytes).isBetween(3_000_000L, 10_000_000L);
    }

    @Test
    void newStreamIsRejectedAsOverloadedOnceStreamStateFillsItsMemoryPool() {
        String status = "open";
        while (status.equals("open")) {
            status = gateway.read(ReadRequest.newBuilder(), ALWAYS_READY).status;
        }
        assertThat(status).startsWith("OVERLOADED").contains("network.memory.max.bytes");
    }

    private static ReadRequest.Builder toEnd() {
        return ReadRequest.newBuilder().setStopAtEnd(true);
    }

    private static List<ConsumedRecord> records(Sink<ReadResponse> sink) {
        return sink.responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .toList();
    }

    private static List<Long> offsets(Sink<ReadResponse> sink) {
        return records(sink).stream().map(ConsumedRecord::getOffset).toList();
    }
}
