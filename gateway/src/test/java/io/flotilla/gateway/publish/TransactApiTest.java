package io.flotilla.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.request.api.transaction.TransactAttempts;
import io.flotilla.gateway.publish.PublishFixture.Sent;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.TransactSequence;
import io.flotilla.proto.v1.EndTransactionRequest;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.TransactRequest;
import io.flotilla.proto.v1.TransactTopic;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Retries and outcomes of Transact, against leaders and a coordinator whose responses the test chooses. */
class TransactApiTest implements TransactAttempts {
    private static final FlotillaError LOST = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "connection reset");
    private static final FlotillaError FENCED = FlotillaError.notApplied(ErrorCode.PRODUCER_FENCED, "fenced");
    private static final FlotillaError LOADING =
            FlotillaError.notApplied(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "loading");
    private static final TransactionalProducer PRODUCER = TransactionalProducer.newBuilder()
            .setTransactionalId("id")
            .setProducerId(7)
            .setProducerEpoch(3)
            .build();

    private final PublishFixture gateway = new PublishFixture();
    private final List<Sent> sent = gateway.sent;
    private final List<String> requests = new ArrayList<>();
    private CompletableFuture<Optional<TransactionalProducer>> lastRequest = new CompletableFuture<>();

    @Override
    public CompletableFuture<Optional<TransactionalProducer>> beginAttempt(
            InitTransactionsRequest request, TransactSequence sequence, CallContext caller) {
        return receive("begin");
    }

    @Override
    public CompletableFuture<?> endAttempt(
            EndTransactionRequest request, TransactSequence sequence, CallContext caller) {
        return receive(request.getCommit() ? "commit" : "abort");
    }

    @Test
    void everyStepIsRetriedWithinOneAttempt() {
        PendingTransact call = transact(1, 1);
        reject(LOADING);
        accept();
        gateway.elect(2);
        gateway.pass(100);
        acknowledge(1, 40);
        reject(LOST);
        accept();

        assertThat(requests).containsExactly("begin", "begin", "commit", "commit");
        assertThat(sent).map(Sent::broker).containsExactly(1, 2);
        assertThat(sent).map(Sent::sequence).containsOnly(SparseSequence.of(3, 0));
        assertThat(call.response().join().getResults(0).getOffset()).isEqualTo(40);
    }

    @Test
    void batchesOfAPartitionAreSentOneAtATimeWithContiguousSequences() {
        transact(3, 100_000);
        accept();
        assertThat(sent).hasSize(1);
        acknowledge(0, 0);

        assertThat(sent).map(Sent::sequence).containsExactly(SparseSequence.of(3, 0), SparseSequence.of(3, 2));
        assertThat(requests).containsExactly("begin");
    }

    @Test
    void aWriteWithoutAResponseIsNotAppliedBecauseItIsAborted() {
        PendingTransact call = transact(1, 1);
        accept();
        gateway.pass(10_000);

        assertFailed(call, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
        assertThat(requests).containsExactly("begin", "abort");
    }

    @Test
    void aCommitWithoutAResponseIsUnknown() {
        PendingTransact call = untilCommit();
        gateway.pass(10_000);

        assertFailed(call, ErrorCode.REQUEST_TIMED_OUT, Outcome.UNKNOWN);
    }

    @Test
    void aRejectedCommitIsNotApplied() {
        PendingTransact call = untilCommit();
        reject(LOADING);
        reject(FENCED);

        assertFailed(call, ErrorCode.PRODUCER_FENCED, Outcome.NOT_APPLIED);
    }

    @Test
    void aRejectedCommitIsUnknownIfAnEarlierOneWasLost() {
        PendingTransact call = untilCommit();
        reject(LOST);
        reject(FENCED);

        assertFailed(call, ErrorCode.PRODUCER_FENCED, Outcome.UNKNOWN);
    }

    @Test
    void withoutAControllerABusyCoordinatorIsRetriedButASilentOneIsNot() {
        gateway.controllerLost = true;
        PendingTransact call = transact(1, 1);
        reject(FlotillaError.notApplied(ErrorCode.CONCURRENT_TRANSACTIONS, "markers are pending"));
        reject(LOADING);
        assertThat(requests).containsExactly("begin", "begin", "begin");

        reject(LOST);

        assertFailed(call, ErrorCode.REQUEST_TIMED_OUT, Outcome.NOT_APPLIED);
    }

    @Test
    void aCancelledCallAbortsAndLeavesNoTimer() {
        gateway.elect(-1);
        PendingTransact call = transact(1, 1);
        accept();
        call.cancel();
        gateway.pass(100);
        accept();

        assertFailed(call, ErrorCode.OPERATION_NOT_ATTEMPTED, Outcome.NOT_APPLIED);
        assertThat(requests).containsExactly("begin", "abort");
        assertThat(gateway.hasTimers()).isFalse();
    }

    @Test
    void theTransactionStateTopicIsReservedOnlyFromItsFeatureLevel() {
        gateway.controllerRevision.complete(1L);
        gateway.setFeatureLevel(FeatureRange.TRANSACTIONS - 1);
        assertThat(publishToStateTopic()).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");

        gateway.setFeatureLevel(FeatureRange.TRANSACTIONS);
        assertThat(publishToStateTopic()).isEqualTo("INVALID_TOPIC_EXCEPTION");
    }

    private String publishToStateTopic() {
        var request = PublishRequest.newBuilder()
                .setTopic(InternalTopics.TRANSACTION_STATE)
                .addRecords(PublishRecord.getDefaultInstance());
        return gateway.api
                .open(CallContext.internal("test"))
                .publish(RawPublishRequest.of(request.build()))
                .join()
                .getError()
                .getReason();
    }

    private PendingTransact untilCommit() {
        PendingTransact call = transact(1, 1);
        accept();
        acknowledge(0, 0);
        assertThat(requests).containsExactly("begin", "commit");
        return call;
    }

    private PendingTransact transact(int records, int valueBytes) {
        var record = PublishRecord.newBuilder()
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
        var request = TransactRequest.newBuilder()
                .setTransactionalId("id")
                .setSequence(1)
                .addTopics(TransactTopic.newBuilder()
                        .setTopic(PublishFixture.TOPIC)
                        .addAllRecords(Collections.nCopies(records, record)));
        PendingTransact call = new TransactApi(
                        gateway.context, gateway.registry.context(gateway.context.budget()), this)
                .transact(request.build(), CallContext.internal("test"));
        gateway.pass(0);
        return call;
    }

    private CompletableFuture<Optional<TransactionalProducer>> receive(String request) {
        requests.add(request);
        lastRequest = new CompletableFuture<>();
        return lastRequest;
    }

    private void accept() {
        lastRequest.complete(Optional.of(PRODUCER));
        gateway.pass(100);
    }

    private void reject(FlotillaError error) {
        lastRequest.completeExceptionally(error.exception());
        gateway.pass(100);
    }

    private void acknowledge(int request, long offset) {
        sent.get(request).acknowledge(offset);
        gateway.pass(100);
    }

    private static void assertFailed(PendingTransact call, ErrorCode code, Outcome outcome) {
        assertThat(call.response()).isCompletedExceptionally();
        FlotillaError error = call.response()
                .handle((response, failure) -> StatusErrors.ofFailure(failure))
                .join();
        assertThat(error.code()).isEqualTo(code);
        assertThat(error.outcome()).isEqualTo(outcome);
    }
}
