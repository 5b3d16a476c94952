package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.gateway.publish.PublishFixture.Sent;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Concurrent calls without a token. A record is identified by its timestamp. */
class SharedBatchTest {
    private final PublishFixture gateway = new PublishFixture();
    private final List<Sent> sent = gateway.sent;

    // The leader's state.
    private final List<Long> log = new ArrayList<>();
    private final NavigableMap<Long, List<Long>> bySequence = new TreeMap<>();
    private long invalidRecord = -1;
    private int batchBytesMax = 1 << 20;
    private ErrorCode rejection = ErrorCode.INVALID_TIMESTAMP;

    private record Call(PublishSession session, CompletableFuture<PublishResponse> response) {
        List<Long> offsets() {
            assertThat(response).isCompletedWithValueMatching(done -> !done.hasError());
            return response.join().getResultsList().stream()
                    .map(PublishResult::getOffset)
                    .toList();
        }

        void assertFailed(ErrorCode code, Outcome outcome) {
            assertThat(response).isCompleted();
            var error = PublishApi.callError(response.join()).orElseThrow();
            assertThat(List.of(error.code(), error.outcome())).isEqualTo(List.of(code, outcome));
        }
    }

    @BeforeEach
    void raiseLevel() {
        gateway.setFeatureLevel(FeatureRange.KAFKA_PUBLISH);
    }

    @Test
    void callsThatWaitForTheLoopShareABatchAndGetTheirOwnOffsets() {
        List<Call> calls = List.of(call(request(50, 1)), call(request(1L << 60)), call(request(0, 7)));
        serveFrom(0);

        assertThat(bySequence.values()).containsExactly(List.of(50L, 1L, 1L << 60, 0L, 7L));
        assertThat(calls).map(Call::offsets).containsExactly(List.of(0L, 1L), List.of(2L), List.of(3L, 4L));
    }

    @Test
    void callsThatWaitForRequestsInFlightShareABatch() {
        for (int i = 0; i < 100; i++) {
            call(request(i));
            gateway.pass(0);
        }
        serveFrom(0);
        assertThat(bySequence.values()).map(List::size).containsExactly(1, 1, 1, 1, 1, 95);
    }

    @Test
    void fullRequestsDoNotWaitBehindFiveInFlight() {
        for (int i = 0; i < 40; i++) {
            call(sized(i, 1_000_000));
            gateway.pass(0);
        }
        assertThat(sent).hasSize(32);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 100_000})
    void backlogFillsRequestsButNotStoredBatches(int valueBytes) {
        List<Call> calls = backlog(valueBytes);

        assertThat(sent.get(sent.size() - 1).command().sizeBytes()).isBetween(900_000, 1 << 20);
        serveFrom(0);
        assertThat(sent).flatMap(Sent::batches).allMatch(batch -> batch.sizeBytes() <= BatchEncoder.BATCH_BYTES_MAX);
        assertThat(calls).flatMap(Call::offsets).isEqualTo(log).isSorted();
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 100_000})
    void filledRequestsWithLostResponsesAreStoredOnce(int valueBytes) {
        List<Call> calls = backlog(valueBytes);
        List<Sent> lost = List.copyOf(sent);
        loseResponses();
        lost.subList(0, lost.size() - 1).forEach(this::serve);
        serveFrom(lost.size());

        assertThat(calls).flatMap(Call::offsets).isEqualTo(log).isSorted();
    }

    @Test
    void loweredMaxMessageBytesFailsNoCallThatFits() {
        List<Call> calls = backlog(10_000);
        batchBytesMax = 11_000;
        serveFrom(0);

        assertThat(calls).flatMap(Call::offsets).isEqualTo(log).isSorted();
    }

    @Test
    void largeBatchesDoNotWaitUntilAFullRequestIsInFlight() {
        for (int i = 1; i <= 10; i++) {
            call(sized(i, 100_000));
            gateway.pass(0);
            assertThat(sent).hasSize(i);
        }
    }

    @Test
    void callsWithATokenOrBelowTheFeatureLevelShareNothing() {
        String token = new ProducerToken(77, PublishFixture.TOPIC_ID, 1, 1_024).encode();
        IntStream.range(0, 2)
                .forEach(i -> call(request(i).setProducerToken(token).setSequence(i)));
        gateway.setFeatureLevel(FeatureRange.KAFKA_PUBLISH - 1);
        calls(2);
        assertThat(sent)
                .flatMap(Sent::batches)
                .map(BatchView::isKafkaEncoded)
                .containsExactly(true, true, false, false);
    }

    @Test
    void batchesStayWithinMaxMessageBytesAndARecordAtTheLimitStillFits() {
        gateway.configure("max.message.bytes", "1000");
        List<Call> calls = IntStream.range(0, 30)
                .mapToObj(i -> call(sized(i, i == 10 ? 890 : 100)))
                .toList();
        Call tooLarge = call(sized(30, 900));
        serveFrom(0);

        tooLarge.assertFailed(ErrorCode.MESSAGE_TOO_LARGE, Outcome.NOT_APPLIED);
        assertThat(sent)
                .hasSize(1)
                .flatMap(Sent::batches)
                .hasSizeLessThan(15)
                .allMatch(batch -> batch.sizeBytes() <= 1_000);
        assertThat(calls).flatMap(Call::offsets).hasSize(30).isEqualTo(log);
    }

    @ParameterizedTest
    @EnumSource(names = {"INVALID_TIMESTAMP", "INVALID_RECORD", "MESSAGE_TOO_LARGE"})
    void recordThatTheLeaderRejectsFailsOnlyItsCall(ErrorCode code) {
        invalidRecord = 1;
        rejection = code;
        List<Call> calls = calls(4);
        serveFrom(0);

        assertThat(sent.get(0).batches()).map(BatchView::recordCount).containsExactly(4);
        calls.remove(1).assertFailed(code, Outcome.NOT_APPLIED);
        assertThat(calls).flatMap(Call::offsets).containsExactly(0L, 1L, 2L);
        assertThat(log).containsExactly(0L, 2L, 3L);
    }

    @Test
    void callsThatEndAfterARejectionAreLeftOutOfTheResend() {
        Call expiring = call(request(10).setTimeoutMs(40));
        List<Call> calls = calls(3);
        calls.get(1).session().cancel();
        sent.get(0).reject(ErrorCode.NOT_ENOUGH_REPLICAS);
        gateway.pass(100);
        serveFrom(1);

        expiring.assertFailed(ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
        calls.remove(1).assertFailed(ErrorCode.OPERATION_NOT_ATTEMPTED, Outcome.NOT_APPLIED);
        assertThat(calls).flatMap(Call::offsets).containsExactly(0L, 1L);
        assertThat(bySequence.values()).containsExactly(List.of(0L, 2L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void resendAfterAnUnknownOutcomeIsTheSameBatchWhicheverCallsHaveEnded(boolean originalStored) {
        Call expiring = call(request(10).setTimeoutMs(40));
        List<Call> calls = calls(3);
        calls.get(1).session().cancel();
        gateway.pass(50);
        loseResponses();
        calls.add(call(request(3)));
        serveFrom(originalStored ? 0 : 1);

        assertThat(sent.get(0).command().timeoutMs()).isGreaterThan(1_000);
        expiring.assertFailed(ErrorCode.REQUEST_TIMED_OUT, Outcome.UNKNOWN);
        calls.remove(1).assertFailed(ErrorCode.OPERATION_NOT_ATTEMPTED, Outcome.UNKNOWN);
        assertThat(calls).flatMap(Call::offsets).containsExactly(1L, 3L, 4L);
        assertThat(log).containsExactly(10L, 0L, 1L, 2L, 3L);
    }

    @ParameterizedTest
    @CsvSource({"0, INVALID_TIMESTAMP", "1, INVALID_RECORD", "3, MESSAGE_TOO_LARGE"})
    void invalidRecordFailsOnlyItsCallAfterAnUnknownOutcomeToo(int invalid, ErrorCode code) {
        invalidRecord = invalid;
        rejection = code;
        List<Call> calls = calls(4);
        loseResponses();
        serveFrom(1);

        calls.remove(invalid).assertFailed(code, Outcome.UNKNOWN);
        assertThat(calls).flatMap(Call::offsets).containsExactly(0L, 1L, 2L);
        assertThat(log).hasSize(3).isSorted().doesNotContain(invalidRecord);
    }

    @Test
    void originalThatArrivesAfterItsResendWasRejectedIsNotDuplicated() {
        List<Call> calls = calls(3);
        loseResponses();
        sent.get(1).reject(ErrorCode.INVALID_TIMESTAMP);
        serve(sent.get(0));
        serveFrom(2);

        assertThat(log).containsExactly(0L, 1L, 2L);
        assertThat(calls).flatMap(Call::offsets).isEqualTo(log);
    }

    @Test
    void callThatExpiresWhileItUsesTheSharedSequenceFailsNoOther() {
        invalidRecord = 1;
        Call expiring = call(request(10).setTimeoutMs(200));
        List<Call> calls = calls(3);
        loseResponses();
        serve(sent.get(1));
        gateway.pass(200);
        loseResponses();
        serveFrom(2);

        expiring.assertFailed(ErrorCode.REQUEST_TIMED_OUT, Outcome.UNKNOWN);
        calls.remove(1).assertFailed(ErrorCode.INVALID_TIMESTAMP, Outcome.UNKNOWN);
        assertThat(calls).flatMap(Call::offsets).containsExactly(1L, 2L);
        assertThat(log).containsExactly(10L, 0L, 2L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void keylessCallsShareAPartitionWhileTheyOverlapAndSpreadEvenly(int callers) {
        gateway.elect(1, 1, 2, 2);
        var rounds = new int[4];
        for (int i = 0; i < 1_000; i++) {
            calls(callers);
            assertThat(sent.get(i).batches()).map(BatchView::recordCount).containsExactly(callers);
            rounds[sent.get(i).command().destination().partition()]++;
            sent.get(i).acknowledge(0);
        }
        assertThat(Arrays.stream(rounds)).allMatch(count -> count > 200 && count < 300);
    }

    private List<Call> backlog(int valueBytes) {
        List<Call> calls = new ArrayList<>();
        for (int i = 0; i < 4_000_000 / valueBytes; i++) {
            calls.add(call(sized(i, valueBytes)));
            gateway.pass(0);
        }
        return calls;
    }

    private void loseResponses() {
        gateway.elect(2);
        gateway.pass(10);
    }

    private void serveFrom(int first) {
        gateway.pass(0);
        for (int i = first; i < sent.size(); i++) {
            serve(sent.get(i));
        }
    }

    /** Follows the rules of SparseSequences in log.proto. */
    private void serve(Sent request) {
        long last = bySequence.isEmpty() ? SparseSequence.NONE : bySequence.lastKey();
        long previous = request.command().sparseAfter().orElseThrow();
        List<Long> records = request.batches().stream()
                .flatMap(batch -> records(batch).stream())
                .toList();
        if (request.batches().stream().anyMatch(batch -> batch.sizeBytes() > batchBytesMax)) {
            request.reject(ErrorCode.MESSAGE_TOO_LARGE);
        } else if (request.batches().size() == 1 && records.equals(bySequence.get(request.sequence()))) {
            request.acknowledge(log.indexOf(records.get(0)));
        } else if (request.batches().size() == 1 && bySequence.containsKey(request.sequence())) {
            request.reject(ErrorCode.INVALID_REQUEST);
        } else if (records.contains(invalidRecord)) {
            request.reject(rejection);
        } else if (request.sequence() <= last || (previous != SparseSequence.NONE && previous != last)) {
            request.reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        } else {
            request.batches().forEach(batch -> bySequence.put(SparseSequence.of(batch), records(batch)));
            int offset = log.size();
            log.addAll(records);
            request.acknowledge(offset);
        }
    }

    private static List<Long> records(BatchView batch) {
        List<Long> timestamps = new ArrayList<>();
        for (RecordReader record = RecordReader.of(batch); record.next(); ) {
            timestamps.add(record.timestampMs());
        }
        return timestamps;
    }

    /** Starts calls with the records 0, 1, ..., and runs the loop. */
    private List<Call> calls(int count) {
        List<Call> calls = new ArrayList<>();
        IntStream.range(0, count).forEach(i -> calls.add(call(request(i))));
        gateway.pass(0);
        return calls;
    }

    private Call call(PublishRequest.Builder request) {
        PublishSession session = gateway.api.open(CallContext.internal("test"));
        return new Call(session, session.publish(RawPublishRequest.of(request.build())));
    }

    private static PublishRequest.Builder sized(long record, int valueBytes) {
        var request = request(record);
        request.getRecordsBuilder(0).setValue(ByteString.copyFrom(new byte[valueBytes]));
        return request;
    }

    private static PublishRequest.Builder request(long... records) {
        var request = PublishRequest.newBuilder().setTopic(PublishFixture.TOPIC);
        LongStream.of(records)
                .forEach(record -> request.addRecords(PublishRecord.newBuilder().setTimestampMs(record)));
        return request;
    }
}
