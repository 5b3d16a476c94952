package io.flotilla.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.client.internal.group.GroupPartition;
import io.flotilla.client.internal.group.GroupTransport.Call;
import io.flotilla.client.internal.group.GroupTransport.CommitErrors;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.client.internal.group.GroupTransport.ResponseListener;
import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.client.internal.transaction.TransactionTransport.NextEpoch;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.v1.LockToken;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TransactionManagerTest {
    private static final GroupPartition INPUT = new GroupPartition(new PartitionName("input", 0), Optional.empty());
    private static final FlotillaError LOST = FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "no response");

    private final Brokers brokers = new Brokers();
    private final List<Endpoint> known = new ArrayList<>(List.of(new Endpoint("bootstrap", 1)));
    private CompletableFuture<Endpoint> live = CompletableFuture.completedFuture(known.get(0));
    private final List<Endpoint> fenced = new ArrayList<>();
    private final TransactionManager manager = new TransactionManager(
            "payments",
            new Backoff.Limits(10, 10),
            new TransactionManager.Ports(
                    brokers,
                    () -> live,
                    () -> known,
                    fenced::contains,
                    coordinator -> {},
                    () -> {},
                    new SplittableRandom(1)));
    private long nowNanos;

    /** Records the requests, and keeps the listener of the last one of each kind. */
    private static final class Brokers implements TransactionTransport {
        final List<String> requests = new ArrayList<>();
        int groupPort = 1;
        ResponseListener<NextEpoch> epoch;
        ResponseListener<CommitErrors> offsets;

        @Override
        public void init(
                Endpoint broker, @Nullable LockToken lock, long timeoutMs, ResponseListener<NextEpoch> listener) {
            requests.add("init to " + broker);
            epoch = listener;
        }

        @Override
        public void end(
                Endpoint broker,
                Identity producer,
                boolean commit,
                long timeoutMs,
                ResponseListener<NextEpoch> listener) {
            requests.add((commit ? "commit" : "abort") + " epoch " + producer.producerEpoch() + " to " + broker);
            epoch = listener;
        }

        @Override
        public void findCoordinator(
                Endpoint broker, String group, long timeoutMs, ResponseListener<Endpoint> listener) {
            listener.onResponse(new Endpoint(group, groupPort));
        }

        @Override
        public void commitOffsets(
                Call call,
                Identity producer,
                Committer author,
                Map<GroupPartition, Committed> committed,
                ResponseListener<CommitErrors> listener) {
            requests.add("offset " + committed.get(INPUT).offset() + " to " + call.coordinator());
            offsets = listener;
        }
    }

    /** Lets every backoff pass, and returns the requests since the last call. */
    private List<String> requests() {
        for (int i = 0; i < 4; i++) {
            manager.advance(nowNanos);
            nowNanos += TimeUnit.SECONDS.toNanos(1);
        }
        List<String> sent = List.copyOf(brokers.requests);
        brokers.requests.clear();
        return sent;
    }

    private void succeed(CompletableFuture<Void> operation, int nextEpoch) {
        assertThat(operation).isNotDone();
        brokers.epoch.onResponse(new NextEpoch(new Identity(70, nextEpoch), "coordinator:" + (nextEpoch + 1)));
        assertThat(operation).isCompleted();
        manager.resultSeen(operation);
    }

    private void initAndBegin() {
        var init = manager.init();
        assertThat(requests()).containsExactly("init to bootstrap:1");
        succeed(init, 0);
        manager.begin();
    }

    private void writeRecord() {
        manager.onSend();
        manager.onRecordCompleted(null);
    }

    private CompletableFuture<Void> sendOffset(long offset) {
        return manager.sendOffsets(
                "billing", Committer.OUTSIDE, Map.of(INPUT, new Committed(offset, OptionalInt.empty(), "")));
    }

    private static FlotillaError rejection(ErrorCode code) {
        return FlotillaError.notApplied(code, "injected");
    }

    private static FlotillaError thrownBy(ThrowingCallable call) {
        Throwable thrown = catchThrowable(call);
        assertThat(thrown).isInstanceOf(FlotillaException.class);
        return ((FlotillaException) thrown).error();
    }

    private FlotillaError failureOf(CompletableFuture<Void> operation) {
        assertThat(operation).isCompletedExceptionally();
        manager.resultSeen(operation);
        return ((FlotillaException) catchThrowable(operation::join).getCause()).error();
    }

    @Test
    void eachTransactionEndsWithTheEpochAndCoordinatorOfTheLastResponse() {
        initAndBegin();
        writeRecord();
        var commit = manager.commit();
        assertThat(requests()).containsExactly("commit epoch 0 to coordinator:1");
        succeed(commit, 1);

        manager.begin();
        writeRecord();
        var abort = manager.abort();
        assertThat(requests()).containsExactly("abort epoch 1 to coordinator:2");
        succeed(abort, 2);
        assertThat(manager.producer()).isEqualTo(new Identity(70, 2));
    }

    @Test
    void emptyTransactionEndsWithoutARequest() {
        initAndBegin();
        var commit = manager.commit();

        assertThat(requests()).isEmpty();
        assertThat(commit).isCompleted();
    }

    @Test
    void callsInTheWrongStateAreRejected() {
        assertThatIllegalStateException()
                .isThrownBy(manager::begin)
                .withMessageContaining("call initTransactions first");
        var init = manager.init();
        requests();
        succeed(init, 0);

        assertThatIllegalStateException().isThrownBy(manager::init).withMessageContaining("already initialized");
        assertThatIllegalStateException()
                .isThrownBy(manager::onSend)
                .withMessageContaining("call beginTransaction first");
        assertThatIllegalStateException().isThrownBy(manager::commit);
        assertThatIllegalStateException().isThrownBy(manager::abort);
        manager.begin();
        assertThatIllegalStateException().isThrownBy(manager::begin).withMessageContaining("a transaction is open");
    }

    @Test
    void rejectedInitMayBeCalledAgain() {
        var init = manager.init();
        requests();
        brokers.epoch.failed(rejection(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));

        assertThat(failureOf(init).code()).isEqualTo(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        initAndBegin();
    }

    @Test
    void commitWaitsForRecordsAndForOffsetsWhichAreSentInOrder() {
        initAndBegin();
        manager.onSend();
        assertThat(manager.isFlushing()).isFalse();
        var first = sendOffset(5);
        var second = sendOffset(9);
        assertThat(manager.isFlushing()).isTrue();
        var commit = manager.commit();

        assertThat(requests()).containsExactly("offset 5 to billing:1");
        brokers.offsets.failed(LOST);
        assertThat(requests()).containsExactly("offset 5 to billing:1");
        brokers.offsets.onResponse(new CommitErrors(Map.of()));
        assertThat(first).isCompleted();
        assertThat(requests()).containsExactly("offset 9 to billing:1");
        brokers.offsets.onResponse(new CommitErrors(Map.of()));
        assertThat(second).isCompleted();
        assertThat(requests()).isEmpty();
        assertThat(manager.isFlushing()).isTrue();
        manager.onRecordCompleted(null);
        assertThat(requests()).containsExactly("commit epoch 0 to coordinator:1");
        succeed(commit, 1);
    }

    @Test
    void failedRecordFailsTheCommitAndAllowsOnlyAnAbort() {
        initAndBegin();
        manager.onSend();
        var commit = manager.commit();
        manager.onRecordCompleted(LOST);

        FlotillaError error = failureOf(commit);
        assertThat(error.code()).isEqualTo(ErrorCode.TRANSACTION_ABORTABLE);
        assertThat(error.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(thrownBy(manager::commit)).isEqualTo(error);
        assertThat(thrownBy(manager::onSend)).isEqualTo(error);
        assertThat(manager.discardReason()).isEqualTo(error);
        assertThat(requests()).isEmpty();

        var abort = manager.abort();
        assertThat(requests()).containsExactly("abort epoch 0 to coordinator:1");
        succeed(abort, 1);
        assertThat(manager.discardReason()).isNull();
        manager.begin();
    }

    @Test
    void rejectedOffsetPreventsTheCommit() {
        initAndBegin();
        var offsets = sendOffset(5);
        requests();
        brokers.offsets.onResponse(new CommitErrors(Map.of(INPUT, rejection(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))));

        assertThat(failureOf(offsets).code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(thrownBy(manager::commit).code()).isEqualTo(ErrorCode.TRANSACTION_ABORTABLE);
    }

    @Test
    void lateRejectionOfAnAbortedTransactionsOffsetsDoesNotAffectTheNext() {
        initAndBegin();
        var offsets = sendOffset(5);
        requests();
        var abort = manager.abort();
        assertThat(requests()).containsExactly("abort epoch 0 to coordinator:1");
        assertThat(offsets).isCompletedExceptionally();
        succeed(abort, 1);
        manager.begin();
        brokers.offsets.failed(rejection(ErrorCode.PRODUCER_FENCED));

        assertThat(manager.discardReason()).isNull();
    }

    @Test
    void commitWithUnknownOutcomeCanOnlyBeRetried() {
        initAndBegin();
        writeRecord();
        var commit = manager.commit();
        requests();
        brokers.epoch.failed(LOST);

        assertThat(requests()).containsExactly("commit epoch 0 to bootstrap:1");
        assertThatIllegalStateException().isThrownBy(manager::abort).withMessageContaining("commitTransaction");
        brokers.epoch.onResponse(new NextEpoch(new Identity(70, 1), ""));
        assertThatIllegalStateException().isThrownBy(manager::begin);
        assertThat(manager.commit()).isSameAs(commit).isCompleted();
        manager.resultSeen(commit);
        manager.begin();
    }

    @Test
    void fencedProducerFailsPermanently() {
        initAndBegin();
        writeRecord();
        var commit = manager.commit();
        requests();
        brokers.epoch.failed(rejection(ErrorCode.PRODUCER_FENCED));

        assertThat(failureOf(commit).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(List.of(
                        thrownBy(manager::abort),
                        thrownBy(manager::begin),
                        thrownBy(manager::init),
                        thrownBy(manager::onSend)))
                .extracting(FlotillaError::code)
                .containsOnly(ErrorCode.PRODUCER_FENCED);
        assertThat(manager.finish()).isCompleted();
        assertThat(requests()).isEmpty();
    }

    @Test
    void commitThatIsFencedAfterALostResponseHasAnUnknownOutcome() {
        initAndBegin();
        writeRecord();
        var commit = manager.commit();
        requests();
        brokers.epoch.failed(LOST);
        requests();
        brokers.epoch.failed(rejection(ErrorCode.PRODUCER_FENCED));

        assertThat(failureOf(commit).outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void finishWaitsForACommitInsteadOfAborting() {
        initAndBegin();
        writeRecord();
        var commit = manager.commit();

        assertThat(manager.finish()).isSameAs(commit);
        assertThat(requests()).containsExactly("commit epoch 0 to coordinator:1");
    }

    @Test
    void requestsAvoidCoordinatorsThatAreFenced() {
        initAndBegin();
        var first = sendOffset(5);
        requests();
        brokers.offsets.onResponse(new CommitErrors(Map.of()));
        fenced.addAll(List.of(new Endpoint("billing", 1), new Endpoint("coordinator", 1)));
        brokers.groupPort = 2;

        var second = sendOffset(9);
        assertThat(requests()).containsExactly("offset 9 to billing:2");
        brokers.offsets.onResponse(new CommitErrors(Map.of()));
        var commit = manager.commit();
        assertThat(requests()).containsExactly("commit epoch 0 to bootstrap:1");
        succeed(commit, 1);
        assertThat(CompletableFuture.allOf(first, second)).isCompleted();
    }

    @Test
    void hintThatNamesAFencedBrokerIsIgnored() {
        fenced.add(new Endpoint("frozen", 1));
        assertThat(manager.init()).isNotDone();
        requests();

        brokers.epoch.failed(new FlotillaError(
                ErrorCode.NOT_COORDINATOR,
                "moved",
                Outcome.NOT_APPLIED,
                Optional.of(new LeaderHint(3, "frozen:1", 0)),
                0));

        assertThat(requests()).containsExactly("init to bootstrap:1");
    }

    @Test
    void lookupOverridesMetadataThatShowsTheCoordinatorAsFenced() {
        fenced.add(new Endpoint("billing", 1));
        initAndBegin();

        assertThat(sendOffset(5)).isNotDone();
        assertThat(requests()).containsExactly("offset 5 to billing:1");
    }

    @Test
    void lastErrorNamesTheBrokerThatDoesNotRespond() {
        assertThat(manager.init()).isNotDone();
        requests();

        assertThat(manager.lastError().message()).isEqualTo("no response from bootstrap:1");
    }

    @Test
    void initGoesToTheBootstrapServerThatResponds() {
        live = new CompletableFuture<>();
        assertThat(manager.init()).isNotDone();
        assertThat(requests()).isEmpty();

        live.complete(new Endpoint("bootstrap", 2));
        assertThat(requests()).containsExactly("init to bootstrap:2");
    }

    @Test
    void retriesRotateOverTheUnfencedBrokers() {
        known.addAll(List.of(new Endpoint("live", 1), new Endpoint("dead", 1)));
        fenced.add(new Endpoint("dead", 1));
        assertThat(manager.init()).isNotDone();

        List<String> sent = new ArrayList<>();
        for (int attempt = 0; attempt < 6; attempt++) {
            sent.addAll(requests());
            brokers.epoch.failed(LOST);
        }
        assertThat(sent).containsOnly("init to bootstrap:1", "init to live:1");
    }
}
