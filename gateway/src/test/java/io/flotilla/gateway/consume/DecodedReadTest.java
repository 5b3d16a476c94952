package io.flotilla.gateway.consume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import com.google.common.primitives.Longs;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads with {@code decode}, beside a registry that the test controls. */
class DecodedReadTest {
    private static final FlotillaError TIMED_OUT = FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, "timed out");

    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeRegistry registry = gateway.registry;

    @BeforeEach
    void register() {
        registry.register("orders-value", 1, "\"int\"");
        registry.register("other", 2, "\"string\"");
    }

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @Test
    void plainKeysThatLookLikeIdsCostFewRequestsAndNoError() {
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        for (long i = 0; i < 1_000; i++) {
            batch.add(0, Longs.toByteArray(i % 2 == 0 ? i : (100 + i) << 24), framed(1, 14));
        }
        gateway.leader.append(0, batch.build());

        var sink = read(ReadRequest.newBuilder());

        assertThat(records(sink)).hasSize(1_000).allSatisfy(record -> {
            assertThat(record.getKey()).hasSize(8);
            assertThat(record.getKeySchemaId()).isZero();
            assertThat(record.getValueJson()).isEqualTo("7");
            assertThat(record.getDecodeError()).isEmpty();
        });
        assertThat(registry.requests).hasSizeLessThanOrEqualTo(10);
    }

    @Test
    void aKeyWithAnUnknownIdIsAnErrorIfKeysHaveASubject() {
        registry.register("orders-key", 3, "\"int\"");
        gateway.leader.append(
                0,
                new RecordBatchBuilder(Codec.NONE, 0)
                        .add(0, framed(9), framed(1, 14))
                        .build());

        ConsumedRecord record = records(read(ReadRequest.newBuilder())).get(0);

        assertThat(record.getDecodeError()).isEqualTo("key: 9 does not exist");
        assertThat(record.getValueJson()).isEqualTo("7");
    }

    @Test
    void anEightByteValueWithAnUnknownIdIsANumberIfValuesHaveNoSubject() {
        registry.deleteSubject("orders-value");
        append(framed(395, 1, 2, 3), framed(395, 1, 2));

        assertThat(records(read(ReadRequest.newBuilder())))
                .extracting(ConsumedRecord::getDecodeError)
                .containsExactly("", "value: 395 does not exist");

        registry.register("orders-value", 3, "\"int\"");
        assertThat(records(read(ReadRequest.newBuilder())).get(0).getDecodeError())
                .isEqualTo("value: 395 does not exist");
    }

    @Test
    void manyUnknownIdsDoNotHideALaterSchemaAndAreAskedForOnce() {
        IntStream.range(0, 40).forEach(i -> append(framed(100 + i / 2)));
        append(framed(1, 14));

        var sink = read(ReadRequest.newBuilder());

        assertThat(records(sink).get(40).getValueJson()).isEqualTo("7");
        assertThat(registry.requests).doesNotHaveDuplicates();
    }

    @Test
    void recordsWaitInOrderForTheRegistry() {
        append(new byte[] {9}, framed(1, 14), new byte[] {9});
        CompletableFuture<Boolean> available = registry.pause();
        var sink = read(ReadRequest.newBuilder());
        gateway.pass(10_000);
        assertThat(records(sink)).hasSize(1);
        assertThat(sink.last().getNextOffsetsMap()).containsEntry(0, 1L);

        available.complete(true);
        gateway.pass(0);

        assertThat(records(sink)).extracting(ConsumedRecord::getValueJson).containsExactly("", "7", "");
    }

    @Test
    void afterOneWaitInVainRecordsAreMarkedAtOnceUntilTheRegistryResponds() {
        append(framed(1, 14), framed(2, 0), framed(1, 14));
        CompletableFuture<Boolean> first = registry.pause();
        var sink = read(ReadRequest.newBuilder());
        CompletableFuture<Boolean> probe = registry.pause();
        first.completeExceptionally(TIMED_OUT.exception());
        gateway.pass(0);
        assertThat(records(sink))
                .extracting(ConsumedRecord::getDecodeError)
                .hasSize(3)
                .containsOnly("value: the schema registry is unavailable: timed out");
        assertThat(registry.requests).hasSize(2);

        probe.complete(true);
        append(framed(1, 14));
        gateway.pass(1_000);

        assertThat(records(sink).get(3).getValueJson()).isEqualTo("7");
    }

    @Test
    void anOutageThatHasLongEndedMarksNoRecord() {
        append(framed(1, 14));
        CompletableFuture<Boolean> outage = registry.pause();
        var sink = read(ReadRequest.newBuilder());
        outage.completeExceptionally(TIMED_OUT.exception());
        registry.pause().complete(true);
        IntStream.range(0, 60).forEach(second -> gateway.pass(1_000));

        append(framed(1, 14));
        gateway.pass(1_000);

        assertThat(records(sink)).extracting(ConsumedRecord::getValueJson).containsExactly("", "7");
    }

    /** A stalled stream yields its batches, but keeps the record that did not fit its last response. */
    @Test
    void aSmallRecordDoesNotKeepItsBatchAlive() {
        ByteBuffer batch = new RecordBatchBuilder(Codec.NONE, 0)
                .add(0, new byte[] {7}, framed(1, 14))
                .build();
        RecordReader stored = RecordReader.of(BatchView.at(batch, 0));
        assertThat(stored.next()).isTrue();
        var partition = new PartitionPosition(new PartitionName("orders", 0), new TopicId(new UUID(9, 9)));

        ConsumedRecord record = Delivery.decode(partition, stored);
        batch.put(batch.position(), new byte[batch.remaining()]);

        assertThat(record.getKey().toByteArray()).containsExactly(7);
    }

    @Test
    void aLargeValueIsConvertedOnAWorkerAndChargedWhileItsClientIsNotReading() {
        registry.register("nulls", 4, "{\"type\":\"array\",\"items\":\"null\"}");
        append(framed(4, 0x80, 0x80, 0x20, 0)); // 2^18 elements
        var sink = read(ReadRequest.newBuilder());
        assertThat(records(sink)).isEmpty();

        sink.capacity = 0;
        registry.runWorkers();
        gateway.pass(0);
        assertThat(gateway.budget.usedBytes()).isBetween(5L << 18, 6L << 18);
        gateway.resume(sink);

        assertThat(records(sink).get(0).getValueJson()).hasSize((5 << 18) + 1);
    }

    @Test
    void aStreamThatEndsDuringAConversionReleasesItsMemory() {
        append(framed(1, 0xFF));
        read(ReadRequest.newBuilder());
        assertThat(registry.workerTasks).hasSize(1);

        gateway.createTopic(new TopicId(new UUID(9, 9)));
        gateway.pass(60_000);
        registry.runWorkers();
        gateway.pass(0);

        assertThat(gateway.budget.usedBytes()).isZero();
    }

    @Test
    void anErrorNeverMakesARecordTooLargeForItsResponse() {
        IntStream.rangeClosed(900, 975).forEach(bytes -> append(Arrays.copyOf(framed(9), bytes)));

        var sink = read(ReadRequest.newBuilder().setMaxMessageBytes(1_024).setStopAtEnd(true));

        assertThat(sink.status).isEqualTo("OK");
        assertThat(sink.responses).allMatch(response -> response.getSerializedSize() <= 1_024);
        assertThat(records(sink))
                .hasSize(76)
                .allMatch(record -> record.getDecodeError().startsWith("v"));
    }

    @Test
    void aRecordWithTooManyHeadersKeepsItsBytes() {
        List<RecordHeader> headers = Collections.nCopies(100_000, new RecordHeader("h", null));
        gateway.leader.append(
                0,
                new RecordBatchBuilder(Codec.NONE, 0)
                        .add(0, null, framed(1, 14), headers)
                        .build());

        EncodedRecord record =
                EncodedRecord.in(read(ReadRequest.newBuilder()).last()).orElseThrow();

        assertThat(record.fields().getDecodeError()).contains("headers");
        assertThat(record.fields().getValue().toByteArray()).isEqualTo(framed(1, 14));
        assertThat(Iterators.size(record.headers())).isEqualTo(100_000);
    }

    private ConsumeFixture.Sink<ReadResponse> read(ReadRequest.Builder request) {
        return gateway.read(request.setDecode(true), Integer.MAX_VALUE);
    }

    private void append(byte[]... values) {
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        Stream.of(values).forEach(value -> batch.add(0, null, value));
        gateway.leader.append(0, batch.build());
    }

    private static byte[] framed(int id, int... payload) {
        ByteBuffer bytes = ByteBuffer.allocate(5 + payload.length).put((byte) 0).putInt(id);
        IntStream.of(payload).forEach(next -> bytes.put((byte) next));
        return bytes.array();
    }

    private static List<ConsumedRecord> records(ConsumeFixture.Sink<ReadResponse> sink) {
        return sink.responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .toList();
    }
}
