package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.storage.TransactionalBatches.data;
import static io.flotilla.broker.storage.TransactionalBatches.marker;
import static io.flotilla.broker.storage.TransactionalBatches.readCommitted;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.storage.RestartableLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.record.TransactionMarker;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A leader's side of transactions. The test plays the coordinator, and follower 2 of an ISR of two. */
class LeaderTransactionsTest {
    private static final long PRODUCER = 5;
    private static final FlotillaError FAILOVER = FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "moved");

    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);

    @Test
    void batchIsAppendedOnThePermitAndAcknowledgedOnTheConfirmation() {
        var produced = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));
        var enlist = leader.transactions.enlists.remove();
        assertThat(leader.log().logEnd()).isZero();

        enlist.onPermitted().accept(1);
        replicate();
        assertThat(leader.status().highWatermark()).isEqualTo(1);
        assertThat(produced.isPending()).isTrue();

        enlist.callback().onResult(1L);
        leader.settle();
        assertThat(produced.get().baseOffset()).isZero();
    }

    @Test
    void retryOfAnUnconfirmedBatchEnlistsAgainBeforeItIsAcknowledged() {
        var lost = appendUnconfirmed(0, "k=1");
        assertThat(lost.outcome()).isEqualTo(Outcome.UNKNOWN);

        var retry = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));
        assertThat(retry.isPending()).isTrue();
        confirm(1);

        assertThat(retry.get().duplicate()).isTrue();
    }

    @Test
    void heldBatchesShareOneEnlistmentAndKeepTheirOrder() {
        var first = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));
        var second = leader.produceTransactional(data(PRODUCER, 0, 1, "k=2"));
        confirm(1);

        assertThat(leader.transactions.enlists).isEmpty();
        assertThat(List.of(first.get().baseOffset(), second.get().baseOffset())).containsExactly(0L, 1L);
    }

    @Test
    void fencedProducerAppendsNothing() {
        var produced = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));
        leader.transactions
                .enlists
                .remove()
                .callback()
                .onFailure(FlotillaError.notApplied(ErrorCode.PRODUCER_FENCED, "fenced"));
        leader.settle();

        assertThat(produced.code()).isEqualTo(ErrorCode.INVALID_PRODUCER_EPOCH);
        assertThat(produced.timesConsumed()).isEqualTo(1);
        assertThat(leader.log().logEnd()).isZero();
    }

    @Test
    void markerThatOvertakesAnEnlistmentRejectsItsBatch() {
        var produced = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));
        leader.writeMarker(new TransactionMarker(PRODUCER, 0, false, 0, 0, 1, TransactionMarker.NO_OFFSET));
        confirm(1);

        assertThat(produced.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(leader.log().producers().openTransactions()).isEmpty();
    }

    @Test
    void overtakenBatchIsRejectedAlsoAfterItsProducerWasEvicted() {
        var produced = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));
        leader.writeMarker(marker(PRODUCER, 0, false));
        for (int i = 1; i <= RestartableLog.PRODUCERS_MAX; i++) {
            leader.writeMarker(marker(PRODUCER + i, 0, false));
            replicate();
        }
        assertThat(leader.log().producers().entry(PRODUCER)).isNull();
        confirm(1);

        assertThat(leader.log().producers().openTransactions()).isEmpty();
        assertThat(produced.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void nextEpochWaitsForThePreviousMarkerAndARepeatOfThatMarkerDoesNotEndIt() {
        append(0, "k=1");
        var next = leader.produceTransactional(data(PRODUCER, 1, 0, "k=2"));
        confirm(2);
        assertThat(next.isPending()).isTrue();

        leader.writeMarker(marker(PRODUCER, 0, true));
        replicate();
        var repeat = leader.writeMarker(marker(PRODUCER, 0, true));

        assertThat(next.get().baseOffset()).isEqualTo(2);
        assertThat(repeat.get().duplicate()).isTrue();
        assertThat(committed()).containsExactly("k=1");
    }

    @Test
    void repeatedMarkerDoesNotEndTheNextTransactionOfTheSameEpoch() {
        var marker = new TransactionMarker(PRODUCER, 0, true, 0, 0, 1, TransactionMarker.NO_OFFSET);
        append(0, "k=1");
        leader.writeMarker(marker);
        var next = leader.produceTransactional(data(PRODUCER, 0, 1, "k=2"));
        confirm(2);
        next.get();

        leader.writeMarker(marker);
        replicate();

        assertThat(committed()).containsExactly("k=1");
    }

    @Test
    void lateMarkerOfATransactionWithoutBatchesDoesNotEndTheNextEpoch() {
        append(1, "k=2");

        leader.writeMarker(marker(PRODUCER, 0, true)).get();

        assertThat(committed()).isEmpty();
    }

    @Test
    void markerAbortsAnOrphanOfAnEarlierEpochInsteadOfCommittingIt() {
        appendUnconfirmed(0, "k=orphan");

        leader.writeMarker(marker(PRODUCER, 1, true));
        replicate();

        assertThat(committed()).isEmpty();
        assertThat(leader.log().producers().openTransactions()).isEmpty();
    }

    @Test
    void orphanThatBlocksTheNextEpochIsResolvedAndAborted() {
        appendUnconfirmed(0, "k=orphan");
        var next = leader.produceTransactional(data(PRODUCER, 1, 0, "k=2"));
        confirm(2);

        leader.after(300).transactions.resolves.remove().callback().onResult(true);
        replicate();
        leader.writeMarker(marker(PRODUCER, 1, true));
        replicate();

        assertThat(next.get().baseOffset()).isEqualTo(2);
        assertThat(committed()).containsExactly("k=2");
    }

    @Test
    void responseToResolveDoesNotAbortATransactionWhoseMarkerHasArrived() {
        append(0, "k=1");
        for (int second = 0; second < 21 && leader.transactions.resolves.isEmpty(); second++) {
            leader.controllerHeard().after(1_000);
            replicate();
        }
        var resolve = leader.transactions.resolves.remove();
        leader.writeMarker(marker(PRODUCER, 0, true));
        append(1, "k=2");

        resolve.callback().onResult(true);
        replicate();

        assertThat(committed()).containsExactly("k=1");
        assertThat(leader.log().producers().openTransactions()).hasSize(1);
    }

    @Test
    void readCommittedFetchWaitsUntilTheMarkerIsCommitted() {
        append(0, "k=1");
        var fetch = new RecordingCallback<FetchResult>();
        long deadline = leader.clock.nanos() + 10_000 * PartitionFixture.MS;
        leader.partition.fetch(new FetchParams(Partition.ANY_EPOCH, 0, 1 << 20, 1, deadline, 1 << 20, true), fetch);

        leader.writeMarker(marker(PRODUCER, 0, true));
        assertThat(fetch.isPending()).isTrue();
        replicate();

        assertThat(fetch.get().lastStableOffset()).isEqualTo(2);
    }

    @Test
    void plainBatchOfAProducerWithAnOpenTransactionIsRejected() {
        append(0, "k=1");

        assertThat(leader.produce(Acks.ALL, TestBatches.idempotent(PRODUCER, 1, 7))
                        .code())
                .isEqualTo(ErrorCode.INVALID_TXN_STATE);
    }

    @Test
    void heldBatchIsRejectedWhenTheLeadershipEnds() {
        var produced = leader.produceTransactional(data(PRODUCER, 0, 0, "k=1"));

        leader.follows(2, PartitionFixture.EPOCH + 1);

        assertThat(produced.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(produced.timesConsumed()).isEqualTo(1);
    }

    private void append(int epoch, String record) {
        var produced = leader.produceTransactional(data(PRODUCER, epoch, 0, record));
        confirm(epoch + 1L);
        produced.get();
    }

    /** The coordinator permits the append, and then loses its record in a failover. */
    private RecordingCallback<AppendResult> appendUnconfirmed(int epoch, String record) {
        var produced = leader.produceTransactional(data(PRODUCER, epoch, 0, record));
        var enlist = leader.transactions.enlists.remove();
        enlist.onPermitted().accept(epoch + 1L);
        replicate();
        enlist.callback().onFailure(FAILOVER);
        leader.settle();
        return produced;
    }

    private void confirm(long number) {
        leader.transactions.enlists.remove().callback().onResult(number);
        replicate();
    }

    private void replicate() {
        leader.settle().fetchedBy(2, leader.log().logEnd(), leader.log().lastEpoch());
    }

    private List<String> committed() {
        return readCommitted(leader.log(), leader.status().highWatermark());
    }
}
