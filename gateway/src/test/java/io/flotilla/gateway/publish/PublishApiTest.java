package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.gateway.publish.PublishFixture.Sent;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CreateProducerTokenRequest;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PublishApiTest {
    private static final CallContext CALLER = CallContext.internal("test");
    private static final ProducerToken TOKEN = new ProducerToken(77, PublishFixture.TOPIC_ID, 1, 1_024);
    private static final FlotillaError DISCONNECT = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "reset");

    private final PublishFixture gateway = new PublishFixture();
    private final List<Sent> sent = gateway.sent;
    private final List<CompletableFuture<PublishResponse>> responses = new ArrayList<>();
    private PublishSession session = gateway.api.open(CALLER);

    @Test
    void stalledPartitionShedsQueuedRequestsWhileOthersWaitForMemory() {
        gateway.elect(-1);
        IntStream.range(0, 3).forEach(i -> publish(request(1, 1)));
        exhaustMemory();
        gateway.pass(4_000);
        assertThat(responses).as("within the time of a failover").noneMatch(CompletableFuture::isDone);

        gateway.pass(1_100);
        publish(request(1, 1));
        gateway.pass(10);

        assertThat(responses.get(0)).isNotDone();
        IntStream.range(1, 4).forEach(i -> assertFailed(i, ErrorCode.OVERLOADED, Outcome.NOT_APPLIED));
    }

    @Test
    void stalledPartitionKeepsItsRequestsWhileNoneWaitsForMemory() {
        gateway.elect(-1);
        IntStream.range(0, 3).forEach(i -> publish(request(1, 1)));

        gateway.pass(20_000);

        assertThat(responses).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void overheadCoversABatchHeaderForEachPartition() {
        var request = RawPublishRequest.of(request(1_000, 1).build());
        long onePartition = session.overheadBytes(request);

        gateway.elect(new int[1_000]);

        assertThat(session.overheadBytes(request) - onePartition).isGreaterThan(999L * BatchLayout.MAX_PREFIX_BYTES);
    }

    @Test
    void recordsKeepTheirFields() {
        publish(request(0, 0)
                .addRecords(PublishRecord.getDefaultInstance())
                .addRecords(PublishRecord.newBuilder()
                        .setKey(ByteString.EMPTY)
                        .setValue(ByteString.copyFromUtf8("v"))
                        .setTimestampMs(5)
                        .addHeaders(Header.newBuilder().setKey("h"))));

        BatchPatch.assign(sent.get(0).batches().get(0), 0, 0, 0);
        assertThat(sent.get(0).command().entries().get(0))
                .isEqualTo(new RecordBatchBuilder(Codec.NONE, 0)
                        .producer(1, 0, 0)
                        .add(gateway.wallMs(), null, null)
                        .add(5, new byte[0], new byte[] {'v'}, List.of(new RecordHeader("h", null)))
                        .build());
    }

    @Test
    void smallRequestsAreCoalescedWhileFiveAreInFlight() {
        IntStream.range(0, 100).forEach(i -> publish(withToken(i)));
        assertThat(sent).hasSize(5);

        sent.get(0).acknowledge(0);
        sent.get(5).acknowledge(5);

        assertThat(sent.get(5).batches()).hasSize(95);
        assertThat(sent.get(5).command().sparseAfter()).hasValue(sent.get(4).sequence());
        assertThat(response(99).getResults(0).getOffset()).isEqualTo(99);
    }

    @Test
    void failureDrainsThePipelineAndResendsInOrder() {
        IntStream.range(0, 3).forEach(i -> publish(request(1, 1)));
        sent.get(1).reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        sent.get(0).reject(ErrorCode.OVERLOADED);
        gateway.pass(1_000);
        assertThat(sent).hasSize(3);

        sent.get(2).reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);

        assertThat(sent.get(3).batches()).map(SparseSequence::of).containsExactly(0L, 1L, 2L);
        assertThat(sent.get(3).command().sparseAfter()).hasValue(SparseSequence.NONE);
    }

    @Test
    void batchThatOnlyTheLeaderRejectsFailsAlone() {
        IntStream.range(0, 20).forEach(i -> publish(request(1, 1)));
        for (int i = 0; i < sent.size(); i++) {
            if (sent.get(i).batches().stream().anyMatch(batch -> batch.baseSequence() == 12)) {
                sent.get(i).reject(ErrorCode.INVALID_TIMESTAMP);
            } else {
                sent.get(i).acknowledge(0);
            }
        }
        assertFailed(12, ErrorCode.INVALID_TIMESTAMP, Outcome.NOT_APPLIED);
        assertThat(IntStream.range(0, 20).filter(i -> response(i).hasError())).containsExactly(12);
    }

    @Test
    void newLeaderGetsTheSameBatchWithoutWaitingForTheOldOne() {
        publish(request(1, 1));
        gateway.elect(2);
        gateway.pass(10);
        sent.get(0).reject(ErrorCode.INVALID_RECORD);
        sent.get(1).acknowledge(8);

        assertThat(sent.get(1).broker()).isEqualTo(2);
        assertThat(sent.get(1).command().entries())
                .isEqualTo(sent.get(0).command().entries());
        assertThat(response(0).getResults(0).getOffset()).isEqualTo(8);
    }

    @Test
    void streamToAnUnresponsiveLeaderIsReopened() {
        publish(request(1, 1));
        gateway.pass(16_000);
        assertThat(sent.get(1).stream()).isNotSameAs(sent.get(0).stream());
        assertThat(gateway.openStreams).isOne();
    }

    @Test
    void aBrokerThatReachesNeitherControllerNorLeaderFailsEarly() {
        gateway.controllerLost = true;
        publish(request(1, 1));
        gateway.pass(4_000);
        sent.get(0).acknowledge(0);
        publish(request(1, 1));
        gateway.pass(6_000);
        assertThat(response(0).hasError()).isFalse();
        assertFailed(1, ErrorCode.LEADER_NOT_AVAILABLE, Outcome.UNKNOWN);
    }

    @Test
    void timeoutOutcomeIsUnknownOnlyForSentRequests() {
        session = gateway.api.open(CALLER.until(TimeUnit.SECONDS.toNanos(1)));
        IntStream.range(0, 6).forEach(i -> publish(request(1, 1)));
        gateway.pass(950);
        publish(request(1, 1));
        sent.get(0).acknowledge(0);

        assertFailed(4, ErrorCode.REQUEST_TIMED_OUT, Outcome.UNKNOWN);
        assertFailed(5, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
        assertFailed(6, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
        assertThat(sent).hasSize(5);
    }

    @Test
    void rejectionsBackOffAndTimeOutAsNotApplied() {
        publish(request(1, 1).setTimeoutMs(2_000));
        for (int ms = 0; ms < 2_000; ms++) {
            sent.get(sent.size() - 1).reject(ErrorCode.NOT_ENOUGH_REPLICAS);
            gateway.pass(1);
        }
        assertFailed(0, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
        assertThat(response(0).getError().getMessage()).contains("NOT_ENOUGH_REPLICAS");
        assertThat(sent).hasSizeBetween(5, 12);
    }

    @Test
    void timeoutOfTheLastAttemptKeepsTheCause() {
        publish(request(1, 1).setTimeoutMs(2_000));
        sent.get(0).reject(ErrorCode.NOT_ENOUGH_REPLICAS);
        gateway.pass(100);
        sent.get(1).fail(FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "silent"));
        gateway.pass(1_900);

        assertFailed(0, ErrorCode.REQUEST_TIMED_OUT, Outcome.UNKNOWN);
        assertThat(response(0).getError().getMessage()).contains("silent", "NOT_ENOUGH_REPLICAS");
    }

    @Test
    void rejectionAfterALostResponseIsUnknown() {
        publish(request(1, 1));
        sent.get(0).stream().broken(DISCONNECT);
        gateway.pass(100);
        sent.get(1).reject(ErrorCode.MESSAGE_TOO_LARGE);
        assertFailed(0, ErrorCode.MESSAGE_TOO_LARGE, Outcome.UNKNOWN);
    }

    @Test
    void failedTokenRequestStopsLaterOnesButNotEarlierOnes() {
        gateway.elect(-1);
        publish(withToken(0));
        publish(withToken(1).setTimeoutMs(100));
        publish(withToken(2));
        gateway.pass(100);
        publish(withToken(3));
        gateway.elect(1);
        gateway.pass(10);

        assertFailed(1, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
        assertFailed(2, ErrorCode.OPERATION_NOT_ATTEMPTED, Outcome.NOT_APPLIED);
        assertFailed(3, ErrorCode.OPERATION_NOT_ATTEMPTED, Outcome.NOT_APPLIED);
        assertThat(sent).flatMap(Sent::batches).map(SparseSequence::of).containsExactly(0L);
    }

    @Test
    void failedBatchStopsTheRestOfItsRequest() {
        publish(request(2, 600_000));
        sent.get(0).reject(ErrorCode.INVALID_RECORD);
        sent.get(1).reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertFailed(0, ErrorCode.INVALID_RECORD, Outcome.NOT_APPLIED);
        assertThat(sent).hasSize(2);
    }

    @Test
    void retryOnAnotherCallWaitsUntilTheOriginalIsNoLongerInFlight() {
        publish(withToken(7));
        session = gateway.api.open(CALLER);
        publish(withToken(7));
        assertThat(sent).hasSize(1);
        sent.get(0).acknowledge(0);
        assertThat(sent.get(1).command().sparseAfter()).hasValue(SparseSequence.NONE);
    }

    @Test
    void changeOfProducerWaitsForEarlierRequests() {
        publish(request(1, 1));
        publish(withToken(0));
        publish(withToken(1));
        assertThat(sent).hasSize(1);
        sent.get(0).acknowledge(0);
        gateway.pass(0);
        assertThat(sent).flatMap(Sent::batches).map(BatchView::producerId).containsExactly(1L, 77L, 77L);
    }

    @Test
    void requestsWaitingForMetadataKeepTheirOrderAndDeadlines() {
        gateway.deleteTopic();
        publish(request(1, 1));
        gateway.elect(1);
        publish(request(2, 1).setTimeoutMs(100));
        publish(request(3, 1));
        gateway.pass(100);
        assertFailed(1, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);

        gateway.controllerRevision.complete(1L);
        gateway.pass(0);

        assertThat(sent).flatMap(Sent::batches).map(BatchView::recordCount).containsExactly(1, 3);
    }

    @Test
    void withoutAControllerAnUnknownTopicIsUnavailableRatherThanMissing() {
        gateway.deleteTopic();
        gateway.controllerRevision.complete(-1L);
        assertThat(gateway.api.createToken(
                        CreateProducerTokenRequest.newBuilder()
                                .setTopic(PublishFixture.TOPIC)
                                .build(),
                        CALLER))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("LEADER_NOT_AVAILABLE");
    }

    @Test
    void cancellationDropsUnsentRecords() {
        IntStream.range(0, 6).forEach(i -> publish(request(1, 1)));
        session.cancel();
        sent.get(0).acknowledge(0);
        assertFailed(5, ErrorCode.OPERATION_NOT_ATTEMPTED, Outcome.NOT_APPLIED);
        assertThat(sent).hasSize(5);
    }

    @Test
    void deletingTheTopicFailsItsRequests() {
        IntStream.range(0, 6).forEach(i -> publish(request(1, 1)));
        gateway.deleteTopic();
        gateway.pass(10);
        assertFailed(4, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, Outcome.UNKNOWN);
        assertFailed(5, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, Outcome.NOT_APPLIED);
    }

    @Test
    void idleGatewayClosesItsStreamsAndTimersButKeepsItsProducerId() {
        for (int i = 0; i < 3; i++) {
            session = gateway.api.open(CallContext.internal("client " + i));
            publish(request(1, 1));
            sent.get(i).acknowledge(i);
            gateway.pass(60_000);
            assertThat(gateway.openStreams).isZero();
            assertThat(gateway.hasTimers()).isFalse();
        }
        assertThat(gateway.producerIds).isOne();
        assertThat(sent).map(Sent::sequence).containsExactly(0L, 1L, 2L);
    }

    @Test
    void keylessRecordsStickToPartitionsWithALeader() {
        gateway.elect(1, -1, 2, 1);
        for (int i = 0; i < 500; i++) {
            publish(request(1, 1_000));
            sent.get(i).acknowledge(0);
        }
        List<Integer> partitions = sent.stream()
                .map(request -> request.command().destination().partition())
                .toList();
        assertThat(partitions).containsOnly(0, 2, 3);
        assertThat(partitions.subList(0, 16)).containsOnly(partitions.get(0));
    }

    @Test
    void partialFailureIsReportedPerRecordInASmallResponse() {
        gateway.elect(1, 2);
        PublishRequest.Builder request = request(10_000, 0);
        request.getRecordsBuilderList().forEach(record -> record.setPartition(0));
        request.getRecordsBuilder(5).setPartition(1);
        publish(request);
        sent.get(0).reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
        sent.get(1).acknowledge(3);

        assertThat(PublishApi.callError(response(0))).isEmpty();
        assertThat(Errors.ofMessage(response(0).getError()).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(response(0).getResults(5).getOffset()).isEqualTo(3);
        assertThat(response(0).getResultsList())
                .filteredOn(PublishResult::hasError)
                .hasSize(9_999);
        assertThat(response(0).getSerializedSize()).isLessThan(1 << 20);
    }

    @Test
    void tokenRequestTimesOutWithoutAController() {
        var request = CreateProducerTokenRequest.newBuilder()
                .setTopic(PublishFixture.TOPIC)
                .build();
        assertThat(gateway.api.createToken(request, CALLER)).isCompleted();
        assertThat(gateway.hasTimers()).isFalse();

        CompletableFuture<Long> producerId = new CompletableFuture<>();
        gateway.controller = () -> producerId;
        var withDeadline = gateway.api.createToken(request, CALLER.until(TimeUnit.SECONDS.toNanos(10)));
        gateway.controller = CompletableFuture::new;
        var withoutDeadline = gateway.api.createToken(request, CALLER);
        gateway.pass(10_000);
        assertThat(producerId).isCancelled();
        assertThatThrownBy(() -> withDeadline.getNow(null)).hasMessageContaining("controller");
        assertThat(withoutDeadline).isNotDone();

        gateway.pass(20_000);
        assertThat(withoutDeadline).isCompletedExceptionally();
    }

    /** Brokers of different versions must agree on these values. */
    @Test
    void tokenFormatAndSplitAreStable() {
        publish(request(20, 100).setProducerToken(TOKEN.encode()).setSequence(1));
        ProducerToken wide = new ProducerToken(77, PublishFixture.TOPIC_ID, 100, 1_024);

        assertThat(sent).flatMap(Sent::batches).map(BatchView::recordCount).containsExactly(7, 7, 6);
        assertThat(sent).flatMap(Sent::batches).map(SparseSequence::of).containsExactly(16_384L, 16_385L, 16_386L);
        assertThat(List.of(wide.encode(), wide.keylessPartition(1)))
                .isEqualTo(List.of("AQAAAAAAAABNAAAAAAAAAAEAAAAAAAAAAgAAAGQAAAQAv-x2Vg", 14));
    }

    @Test
    void anIdlePrincipalLosesItsProducerIdAndAnActiveOneKeepsIt() {
        for (int i = 0; i < 5; i++) {
            publish(request(1, 1));
            sent.get(i).acknowledge(i);
            gateway.pass(TimeUnit.MINUTES.toMillis(9));
        }
        assertThat(gateway.producerIds).isOne();

        gateway.pass(TimeUnit.MINUTES.toMillis(11));
        publish(request(1, 1));
        assertThat(gateway.producerIds).isEqualTo(2);
    }

    @Test
    void newPrincipalsEvictTheOldestShardsThatHaveNothingInFlight() {
        publishAs("User:waiting");
        for (int i = 1; i <= 200; i++) {
            publishAs("User:" + i);
            sent.get(i).acknowledge(i);
            gateway.pass(10);
        }
        assertThat(gateway.openStreams).isEqualTo(64);

        sent.get(0).acknowledge(0);
        assertThat(PublishApi.callError(response(0))).isEmpty();
        publishAs("User:waiting");
        publishAs("User:200");
        assertThat(gateway.producerIds).isEqualTo(201);
        publishAs("User:1");
        assertThat(gateway.producerIds).isEqualTo(202);
    }

    @Test
    void delayNeedsItsFeatureLevelAndCountsTowardsTheBatchSize() {
        PublishRequest.Builder request = request(100, 1);
        request.getRecordsBuilderList().forEach(record -> record.setDelayMs(RecordDelay.MS_MAX));
        gateway.setFeatureLevel(FeatureRange.QUEUES - 1);

        publish(request);

        assertFailed(0, ErrorCode.UNSUPPORTED_VERSION, Outcome.NOT_APPLIED);
        assertThat(BatchEncoder.encode(
                        RawPublishRequest.of(request.build()), new BatchEncoder.Layout(1, 0, 1_024), 0, 0))
                .allMatch(batch -> batch.entry().remaining() <= 1_024);
    }

    @Test
    void unexpectedExceptionFailsTheRequestAndLaterOnesAreSent() {
        gateway.throwing = true;
        publish(request(1, 1));
        assertFailed(0, ErrorCode.UNKNOWN_SERVER_ERROR, Outcome.UNKNOWN);

        gateway.throwing = false;
        publish(request(1, 1));
        gateway.pass(1_000);
        sent.get(0).acknowledge(7);
        assertThat(responses.get(1).getNow(null).getResults(0).getOffset()).isEqualTo(7);
    }

    @Test
    void unexpectedExceptionInARetryFailsTheRequestAndLeavesNoTimer() {
        publish(request(1, 1));
        gateway.throwing = true;
        gateway.elect(2);
        gateway.pass(10);

        assertFailed(0, ErrorCode.UNKNOWN_SERVER_ERROR, Outcome.UNKNOWN);
        gateway.pass(60_000);
        assertThat(gateway.openStreams).isZero();
        assertThat(gateway.hasTimers()).isFalse();
    }

    private void publishAs(String principal) {
        session = gateway.api.open(new CallContext(principal, "client", "", "CLIENT", Long.MAX_VALUE, ""));
        publish(request(1, 1));
    }

    private void publish(PublishRequest.Builder request) {
        responses.add(session.publish(RawPublishRequest.of(request.build())));
        gateway.pass(0);
    }

    private PublishResponse response(int index) {
        assertThat(responses.get(index)).isCompleted();
        return responses.get(index).join();
    }

    private void assertFailed(int index, ErrorCode code, Outcome outcome) {
        FlotillaError error = PublishApi.callError(response(index)).orElseThrow();
        assertThat(error.code()).isEqualTo(code);
        assertThat(error.outcome()).isEqualTo(outcome);
    }

    private static PublishRequest.Builder withToken(long sequence) {
        return request(1, 1).setProducerToken(TOKEN.encode()).setSequence(sequence);
    }

    private void exhaustMemory() {
        while (gateway.budget.waitingRequests() == 0) {
            gateway.budget.connect(reason -> {}).reserve(1 << 20, () -> {});
        }
    }

    private static PublishRequest.Builder request(int records, int valueBytes) {
        PublishRecord record = PublishRecord.newBuilder()
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
        return PublishRequest.newBuilder()
                .setTopic(PublishFixture.TOPIC)
                .addAllRecords(Collections.nCopies(records, record));
    }
}
