package io.flotilla.gateway.consume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.json.FakeRegistry;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReadResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads with a filter. */
class FilteredReadTest {
    private static final String ORDER = """
            {"type":"record","name":"Order","fields":[{"name":"n","type":"int"}]}""";

    private final ConsumeFixture gateway = new ConsumeFixture();
    private final FakeRegistry registry = gateway.registry;

    @BeforeEach
    void register() {
        registry.register("orders-value", 1, ORDER);
    }

    @AfterEach
    void nothingLeaks() {
        gateway.assertNothingLeaks();
    }

    @Test
    void skippedRecordsAdvanceTheOffsetsAndAreCountedToTheEnd() {
        append("1", "7", "2", "8", "3");
        gateway.leader.append(1, 4, 10);

        var sink = read(filter("$value > 5").setStopAtEnd(true));

        assertThat(sink.status).isEqualTo("OK");
        assertThat(sink.responses.get(0).getFiltered()).isTrue();
        assertThat(offsets(sink)).containsExactly(1L, 3L);
        assertThat(nextOffsets(sink)).isEqualTo(Map.of(0, 5L, 1, 4L));
        assertThat(skipped(sink)).isEqualTo(3);
        assertThat(unreadable(sink)).as("the binary values").hasSize(4);
        assertThat(read(filter("")).responses).noneMatch(ReadResponse::getFiltered);
    }

    @Test
    void maxRecordsCountsOnlyMatchesAndTheReadResumesBehindTheLast() {
        append("1", "7", "2", "8", "3", "9");

        var first = read(filter("$value > 5").setMaxRecords(2));
        var second = read(filter("$value > 5").putAllOffsets(nextOffsets(first)));

        assertThat(first.status).isEqualTo("OK");
        assertThat(offsets(first)).containsExactly(1L, 3L);
        assertThat(offsets(second)).containsExactly(5L);
        assertThat(skipped(first) + skipped(second)).isEqualTo(3);
    }

    @Test
    void aMalformedFilterFailsBeforeAnyResponse() {
        append("1");
        var sink = read(filter("region == 'eu'"));
        assertThat(sink.status).startsWith("INVALID_REQUEST: invalid filter at position 8");
        assertThat(sink.responses).isEmpty();
    }

    @Test
    void anIdleTailReportsSkipsFourTimesASecondAndAMatchAtOnce() {
        var sink = read(filter("$value = 7"));
        for (int i = 0; i < 250; i++) {
            append("1");
            gateway.pass(10);
        }
        assertThat(sink.responses).hasSizeBetween(10, 11);

        append("7");
        gateway.pass(0);

        assertThat(offsets(sink)).containsExactly(250L);
        assertThat(skipped(sink)).isEqualTo(250);
    }

    @Test
    void aLongScanLetsOtherStreamsRunAndSendsFewResponses() {
        gateway.leader.append(0, FakeLeader.batch(Codec.NONE, 100_000, 0));
        gateway.leader.append(1, 1, 10);
        var scan = gateway.read(filter("region = 'eu'").setPartition(0).setStopAtEnd(true), 1);
        var other = gateway.read(filter("").setPartition(1), 1);
        List<Long> skippedMeanwhile = new ArrayList<>();
        other.onSend = () -> skippedMeanwhile.add(scan.skippedBytes);

        other.capacity = Integer.MAX_VALUE;
        gateway.resume(scan);

        assertThat(skippedMeanwhile).singleElement().matches(bytes -> bytes < scan.skippedBytes / 10);
        assertThat(skipped(scan)).isEqualTo(100_000);
        assertThat(scan.responses).hasSizeLessThan(7);
    }

    @Test
    void aScanThatItsQuotaSlowsStillReportsItsProgress() {
        var sink = read(filter("region = 'eu'"));
        sink.skippedBytesMax = 0;
        gateway.leader.append(0, FakeLeader.batch(Codec.NONE, 100_000, 0));
        gateway.pass(1_000);

        sink.skippedBytesMax = sink.skippedBytes;
        gateway.resume(sink);

        assertThat(skipped(sink)).isBetween(1L, 10_000L);
    }

    @Test
    void aTooLargeRecordFailsTheReadOnlyIfItIsSelected() {
        append("x".repeat(2_000), "7");

        assertThat(offsets(read(filter("$value = 7").setMaxMessageBytes(1_024))))
                .containsExactly(1L);
        assertThat(read(filter("$value LIKE 'x%'").setMaxMessageBytes(1_024)).status)
                .startsWith("MESSAGE_TOO_LARGE");
    }

    @Test
    void heldOffsetsNeverMakeAResponseTooLarge() {
        var sink = read(filter("$value LIKE 'x%'").setMaxMessageBytes(1_024));
        for (int bytes = 940; bytes < 980; bytes++) {
            gateway.leader.append(1, 200, 1);
            gateway.pass(0);
            append("x".repeat(bytes));
            gateway.pass(0);
        }
        assertThat(offsets(sink)).hasSize(40);
        assertThat(skipped(sink)).isEqualTo(8_000);
        assertThat(sink.responses).allMatch(response -> response.getSerializedSize() <= 1_024);
    }

    @Test
    void aLargeValueIsMatchedOnAWorkerUnlessTheFilterReadsOnlyHeaders() {
        append("x".repeat(2 << 20), "x".repeat(2 << 20) + "y");
        assertThat(skipped(read(filter("region = 'eu'").setStopAtEnd(true)))).isEqualTo(2);

        var sink = read(filter("$value LIKE '%y'").setStopAtEnd(true));
        assertThat(skipped(sink)).isZero();
        runWorkers();

        assertThat(offsets(sink)).containsExactly(1L);
        assertThat(sink.status).isEqualTo("OK");
    }

    @Test
    void aCancelledReadKeepsItsBatchUntilTheWorkerIsDone() {
        append("x".repeat(100_000));
        read(filter("$value LIKE '%y'"));

        gateway.cancelAll();
        assertThat(gateway.budget.usedBytes()).isGreaterThan(100_000);
        runWorkers();

        assertThat(gateway.budget.usedBytes()).isZero();
    }

    @Test
    void aRecordWithManyHeadersIsSelectedByItsLast() {
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        for (String region : List.of("us", "eu", "us")) {
            List<RecordHeader> headers = new ArrayList<>(Collections.nCopies(100_000, new RecordHeader("h", null)));
            headers.add(new RecordHeader("region", UTF_8.encode(region)));
            batch.add(0, null, order(1, 7), headers);
        }
        gateway.leader.append(0, batch.build());

        var sink = read(filter("region = 'eu' AND $value.n = 7").setStopAtEnd(true));
        runWorkers();

        assertThat(sink.responses.stream().flatMap(response -> EncodedRecord.in(response).stream()))
                .extracting(record -> record.fields().getOffset())
                .containsExactly(1L);
        assertThat(skipped(sink)).isEqualTo(2);
    }

    @Test
    void fieldsAreDecodedAndTheValueIsItsStoredBytesWithOrWithoutDecode() {
        append(order(1, 6), order(1, 7), order(9, 7), "{\"n\":7}".getBytes(UTF_8), order(9, 7));

        var stored = read(filter("$value.n = 7"));
        var decoded = read(filter("$value.n = 7 AND $value NOT LIKE '{%'").setDecode(true));
        runWorkers();

        assertThat(offsets(stored)).containsExactly(1L, 3L);
        assertThat(records(stored).get(0).getValue().toByteArray()).isEqualTo(order(1, 7));
        assertThat(records(decoded)).extracting(ConsumedRecord::getValueJson).containsExactly("{\"n\":7}");
        assertThat(registry.requests).containsExactly("1", "9", "9");
    }

    @Test
    void unreadableRecordsAreReportedAndNotSkipped() {
        append(order(9, 7), order(1, 6), "{".getBytes(UTF_8), order(1, 7));

        var sink = read(filter("$value.n = 7").setStopAtEnd(true));

        assertThat(sink.status).isEqualTo("OK");
        assertThat(offsets(sink)).containsExactly(3L);
        assertThat(skipped(sink)).isOne();
        assertThat(unreadable(sink))
                .containsExactly(
                        "0: $value.n cannot be read: schema 9 is not in the registry",
                        "2: $value.n cannot be read: the JSON is malformed");
    }

    @Test
    void reportsOfUnreadableRecordsNeverMakeAResponseTooLarge() {
        String name = "\"" + "€".repeat(300) + "\"";
        append(Collections.nCopies(500, "{").toArray(String[]::new));

        for (String field : List.of("n", name)) {
            var sink =
                    read(filter("$value." + field + " = 7").setStopAtEnd(true).setMaxMessageBytes(1_024));

            assertThat(unreadable(sink)).hasSize(500);
            assertThat(sink.responses).allMatch(response -> response.getSerializedSize() <= 1_024);
        }
    }

    @Test
    void aKeyIsDecodedBesideTheValue() {
        registry.register("orders-key", 2, "\"string\"");
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        for (char key : "aba".toCharArray()) {
            batch.add(0, new byte[] {0, 0, 0, 0, 2, 2, (byte) key}, batch.recordCount() == 2 ? null : order(1, 7));
        }
        gateway.leader.append(0, batch.build());

        assertThat(offsets(read(filter("$key = 'a' AND ($value.n = 7 OR $value IS NULL)"))))
                .containsExactly(0L, 2L);
    }

    @Test
    void aSchemaThatWasUnknownSelectsOnceItIsRegistered() {
        IntStream.range(2, 50).forEach(id -> append(order(id, 7)));
        var sink = read(filter("$value.n = 7"));

        registry.register("other", 49, ORDER);
        append(order(49, 7));
        gateway.pass(0);

        assertThat(offsets(sink)).containsExactly(48L);
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUEST_TIMED_OUT", "TOPIC_AUTHORIZATION_FAILED"})
    void aReadWaitsForTheRegistryAndFailsAtTheRecordThatNeedsIt(ErrorCode code) {
        append(new byte[] {'9'}, order(1, 7));
        CompletableFuture<Boolean> available = registry.pause();
        var sink = read(filter("$value.n = 7").setStopAtEnd(true));
        assertThat(sink.status).isEqualTo("open");

        available.completeExceptionally(FlotillaError.notApplied(code, "no").exception());
        gateway.pass(0);

        assertThat(sink.status).isEqualTo(code + ": the filter needs schema 1: no");
        assertThat(nextOffsets(sink)).containsEntry(0, 1L);
        assertThat(skipped(sink)).isOne();
    }

    private void runWorkers() {
        while (!registry.workerTasks.isEmpty()) {
            registry.runWorkers();
            gateway.pass(0);
        }
    }

    private static ReadRequest.Builder filter(String filter) {
        return ReadRequest.newBuilder().setFilter(filter);
    }

    private ConsumeFixture.Sink<ReadResponse> read(ReadRequest.Builder request) {
        return gateway.read(request, Integer.MAX_VALUE);
    }

    private void append(String... values) {
        append(Stream.of(values).map(value -> value.getBytes(UTF_8)).toArray(byte[][]::new));
    }

    private void append(byte[]... values) {
        var batch = new RecordBatchBuilder(Codec.NONE, 0);
        Stream.of(values).forEach(value -> batch.add(0, null, value));
        gateway.leader.append(0, batch.build());
    }

    private static byte[] order(int schemaId, int n) {
        return ByteBuffer.allocate(6)
                .put((byte) 0)
                .putInt(schemaId)
                .put((byte) (2 * n))
                .array();
    }

    private static List<ConsumedRecord> records(ConsumeFixture.Sink<ReadResponse> sink) {
        return sink.responses.stream()
                .flatMap(response -> response.getRecordsList().stream())
                .toList();
    }

    private static List<Long> offsets(ConsumeFixture.Sink<ReadResponse> sink) {
        return records(sink).stream().map(ConsumedRecord::getOffset).toList();
    }

    private static Map<Integer, Long> nextOffsets(ConsumeFixture.Sink<ReadResponse> sink) {
        Map<Integer, Long> merged = new HashMap<>();
        sink.responses.forEach(response -> merged.putAll(response.getNextOffsetsMap()));
        return merged;
    }

    private static List<String> unreadable(ConsumeFixture.Sink<ReadResponse> sink) {
        return sink.responses.stream()
                .flatMap(response -> response.getUnreadableRecordsList().stream())
                .map(record -> record.getOffset() + ": " + record.getReason())
                .toList();
    }

    private static long skipped(ConsumeFixture.Sink<ReadResponse> sink) {
        return sink.responses.stream()
                .mapToLong(ReadResponse::getSkippedRecords)
                .sum();
    }
}
