package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static io.flotilla.broker.replication.partition.PartitionFixture.stream;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.isr.ProposalOutcome;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** How a leader serves followers and consumers, and proposes ISR changes. */
class LeaderReplicaTest {

    @Test
    void pendingFollowerFetchCompletesOnAppend() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var held = partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        assertThat(held.isPending()).isTrue();
        partition.produce(Acks.ALL, 1, 2);
        assertThat(TestBatches.values(held.get().records().copy())).containsExactly(1L, 2L);
        assertThat(held.get().header().leaderEpoch()).isEqualTo(EPOCH);
    }

    @Test
    void laterFetchReplacesThePendingOne() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var first = partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        var second = partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        partition.produce(Acks.ALL, 1);
        assertThat(first.isPending()).isTrue();
        assertThat(second.get().records().nextOffset()).isEqualTo(1);
    }

    @Test
    void fetchFromAnOlderSessionGetsARetriableError() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var fetch = new ReplicaRequestType.Fetch(0, 0, EpochEnd.NO_EPOCH, 0, 1 << 20);
        partition.handles(2, new ReplicaRequest(EPOCH, 42, 5, 0, fetch));
        var late = partition.handles(2, new ReplicaRequest(EPOCH, 42, 4, 0, fetch));
        assertThat(late.get().header().session()).isEqualTo(4);
        assertThat(late.get().header().error().code().retriable()).isTrue();
        assertThat(late.get().header().error().message()).contains("session 4", "broker 2");
    }

    @Test
    void closingAStreamDropsOnlyItsOwnPendingFetch() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var held = partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        partition.partition.onReplicaStreamClosed(new FollowerStream(2, 102, 0)); // an earlier one
        partition.produce(Acks.LEADER, 1);
        assertThat(held.isPending()).isFalse();
        var next = partition.fetchedBy(2, 1, EPOCH);
        partition.partition.onReplicaStreamClosed(stream(2));
        partition.produce(Acks.LEADER, 2);
        assertThat(next.isPending()).isTrue();
    }

    @Test
    void idleFollowerGetsTheHighWatermarkWithinTwoTicks() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, 1);
        var held = partition.fetchedBy(2, 1, EPOCH);
        assertThat(held.isPending()).isTrue();
        assertThat(partition.after(50).status().highWatermark()).isEqualTo(1);
        assertThat(held.isPending()).as("the next records may still carry it").isTrue();
        partition.after(50);
        assertThat(held.get().header().highWatermark()).isEqualTo(1);
        assertThat(partition.fetchedBy(2, 1, EPOCH).isPending()).isTrue();
        partition.after(100);
        assertThat(partition.loop.nextTickNanos()).isEqualTo(Long.MAX_VALUE); // an idle partition costs nothing
    }

    @Test
    void fetchOnAnEmptyPartitionStaysPendingWithoutTicks() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var held = partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        partition.after(100);
        assertThat(held.isPending()).isTrue();
        assertThat(partition.loop.nextTickNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void r1DivergingFetchGetsTheEpochEndAndDoesNotAdvanceTheHighWatermark() {
        var partition = PartitionFixture.synced().leadsWith(3, 0, 1, 1);
        partition.produce(Acks.LEADER, 1, 2);
        partition.leadsIn(EPOCH, 1, 2).produce(Acks.LEADER, 3);
        var response = partition.fetchedBy(2, 9, 5);
        assertThat(response.get().header().diverging()).isEqualTo(new EpochEnd(3, 2));
        assertThat(partition.status().highWatermark()).isEqualTo(2); // committed in the first epoch
        assertThat(partition.fetchedBy(2, 3, 3).get().header().diverging()).isEqualTo(new EpochEnd(3, 2));
        assertThat(partition.fetchedBy(2, 2, 3).get().records().baseOffset()).isEqualTo(2);
    }

    @Test
    void r2DivergingFetchAtTheLeadersLogEndAcknowledgesNothing() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var produced = partition.produce(Acks.ALL, 1);

        assertThat(partition.fetchedBy(2, 1, EPOCH - 1).get().header().diverging())
                .isNotNull();
        partition.produce(Acks.ALL, 2);

        assertThat(partition.status().highWatermark()).isZero();
        assertThat(produced.isPending()).isTrue();
    }

    @Test
    void r2StaleEpochIsFencedAndANewerOneIsUnknown() {
        var partition = PartitionFixture.synced().leads(1, 2);
        ReplicaRequestType fetch = new ReplicaRequestType.Fetch(0, 0, -1, 0, 100);
        var stale = partition.handles(2, new ReplicaRequest(EPOCH - 1, 42, 1, 0, fetch));
        assertThat(stale.get().header().error().code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        var newer = partition.handles(2, new ReplicaRequest(EPOCH + 1, 42, 1, 0, fetch));
        assertThat(newer.get().header().error().code()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
    }

    @Test
    void r5FetchWithAStaleBrokerEpochIsRejected() {
        var partition = PartitionFixture.synced().leads(1, 2);
        ReplicaRequestType fetch = new ReplicaRequestType.Fetch(0, 0, -1, 0, 100);
        var params = new ReplicaRequest(EPOCH, 42, 1, 0, fetch);
        partition.partition.onReplicaRequest(
                new FollowerStream(2, 500, 2), params, new RecordingCallback<ReplicaResponse>());
        var old = partition.handles(2, params);
        assertThat(old.get().header().error().code()).isEqualTo(ErrorCode.STALE_BROKER_EPOCH);
    }

    @Test
    void r3r4CaughtUpFollowerIsProposedAndCountsTowardsTheHighWatermark() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.LEADER, 1);
        partition.fetchedBy(2, 1, EPOCH);
        partition.fetchedBy(3, 1, EPOCH);
        assertThat(partition.proposals.get(0).brokerIds()).containsExactly(1, 2, 3);
        partition.produce(Acks.LEADER, 2);
        partition.fetchedBy(2, 2, EPOCH);
        assertThat(partition.status().highWatermark()).isEqualTo(1); // 3 counts while the proposal is in flight
        partition.fetchedBy(3, 2, EPOCH);
        assertThat(partition.controllerAgrees().status().isr()).containsExactly(1, 2, 3);
        assertThat(partition.status().highWatermark()).isEqualTo(2);
    }

    @Test
    void r4UnknownOutcomeIsFollowedByAProposalOfTheCommittedIsr() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.fetchedBy(3, 0, EpochEnd.NO_EPOCH);
        partition.outcomes.get(0).accept(ProposalOutcome.UNKNOWN);
        partition.settle().after(300);
        assertThat(partition.proposals.get(1).brokerIds()).containsExactly(1, 2);
    }

    @Test
    void r17StalledFollowerDelaysAcksAllByAtMostTheMaximumLag() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, 1);
        partition.fetchedBy(2, 1, EPOCH);
        partition.after(1_500).controllerHeard().after(1_500);
        assertThat(partition.proposals.get(0).brokerIds()).containsExactly(1, 2);
        assertThat(ack.isPending()).isTrue();
        partition.controllerAgrees();
        assertThat(ack.get().baseOffset()).isZero();
    }

    @Test
    void deadFollowersRemovalIsProposedImmediately() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        partition.fetchedBy(3, 0, EpochEnd.NO_EPOCH);
        partition.partition.onReplicaLost(stream(3));
        assertThat(partition.settle().proposals.get(0).brokerIds()).containsExactly(1, 2);
    }

    @Test
    void r13NewerEpochStopsWritesAtOnce() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var params = new ReplicaRequest(EPOCH + 1, 42, 1, 0, new ReplicaRequestType.Report(0));
        partition.handles(2, params);
        var rejected = partition.produce(Acks.ALL, 1);
        assertThat(rejected.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.log().logEnd()).isZero();
    }

    @Test
    void r13IsolatedLeaderRejectsWritesAndKeepsServingCommittedReads() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, 1);
        partition.fetchedBy(2, 1, EPOCH);
        partition.after(3_000);
        assertThat(partition.produce(Acks.ALL, 2).code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(partition.consume(0, 0).get().highWatermark()).isEqualTo(1);
        assertThat(partition.controllerHeard().produce(Acks.LEADER, 2).get().baseOffset())
                .isEqualTo(1);
    }

    @Test
    void r13IsolatedLeaderFailsFetchesThatWaitForNewRecords() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, 1);
        partition.fetchedBy(2, 1, EPOCH);
        var waiting = partition.consume(1, 5_000);
        partition.after(3_100);
        assertThat(partition.consume(1, 0).code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(waiting.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(partition.controllerHeard().consume(1, 0).get().highWatermark())
                .isEqualTo(1);
    }

    @Test
    void r13IsolatedLeaderFailsEndOffsetQueriesBeforeTheirDeadline() {
        var partition = PartitionFixture.synced().leads(1, 2).after(3_100);
        var latest = partition.findOffset(OffsetSpec.LATEST);
        partition.after(200);
        assertThat(latest.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void r13IsolatedLeaderFailsPendingAcksAsUnknown() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, 1);
        partition.after(3_100);
        assertThat(ack.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(ack.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void r13PendingAcksSurviveTheLossOfTheControllerAlone() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var ack = partition.produce(Acks.ALL, 1);
        partition.after(2_000).fetchedBy(2, 0, EPOCH);
        partition.after(2_000).fetchedBy(2, 1, EPOCH);
        assertThat(ack.get().baseOffset()).isZero();
    }

    @Test
    void r14EndOfTheLeadershipFailsPendingAcksAsUnknown() {
        var partition = PartitionFixture.synced().leads(1, 2, 3);
        var ack = partition.produce(Acks.ALL, 1);
        partition.follows(2, EPOCH + 1);
        assertThat(ack.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(ack.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void r14LaterLeaderEpochNeverCompletesAcksOfAnEarlierOne() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var ack = partition.produce(Acks.ALL, 1);
        partition.leadsIn(EPOCH + 1, 1, 2).fetchedBy(2, 1, EPOCH);
        assertThat(partition.status().highWatermark()).isEqualTo(1);
        assertThat(ack.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void r14DrainRejectsWritesCompletesPendingAcksAndResigns() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var pending = partition.produce(Acks.ALL, 1);
        partition.partition.drain();
        var rejected = partition.produce(Acks.ALL, 2);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.proposals).isEmpty();
        partition.fetchedBy(2, 1, EPOCH);
        assertThat(pending.get().baseOffset()).isZero();
        assertThat(partition.proposals.get(0).resign()).isTrue();
    }

    @Test
    void r14DrainCallbackRunsAfterTheLastPendingAck() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var pending = partition.produce(Acks.ALL, 1);
        var drained = new CompletableFuture<Void>();
        partition.partition.afterPendingAcks(() -> drained.complete(null));

        partition.fetchedBy(2, 0, EPOCH);
        assertThat(drained).isNotDone();
        partition.fetchedBy(2, 1, EPOCH);

        assertThat(pending.get().baseOffset()).isZero();
        assertThat(drained).isCompleted();
    }

    /** A read stops at the end of a segment, and must not wait for min bytes if a later segment has records. */
    @Test
    void fetchBelowMinBytesDoesNotWaitAtTheEndOfAClosedSegment() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        for (int batch = 0; batch < 100; batch++) {
            partition.produce(Acks.ALL, batch);
        }
        var first = new RecordingCallback<FetchResult>();
        partition.consume(0, 30_000, 1 << 20, first);
        long next = first.get().records().nextOffset();
        assertThat(next).isBetween(1L, 99L);

        var last = new RecordingCallback<FetchResult>();
        partition.consume(99, 30_000, 1 << 20, last);
        assertThat(last.isPending()).isTrue();
    }

    @Test
    void r15ReadBelowTheWatermarkIsServedAtOnce() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1, 2);
        var read = partition.consume(1, 1_000).get();
        assertThat(TestBatches.values(read.records().copy())).containsExactly(1L, 2L); // the batch that holds offset 1
    }

    @Test
    void r15FetchBetweenHighWatermarkAndLogEndWaits() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, 1);
        var read = partition.consume(0, 1_000);
        assertThat(read.isPending()).isTrue();
        partition.fetchedBy(2, 1, EPOCH);
        assertThat(TestBatches.values(read.get().records().copy())).containsExactly(1L);
    }

    @Test
    void r15FetchAboveANewLeadersWatermarkWaitsInsteadOfBeingOutOfRange() {
        var partition = PartitionFixture.synced().follows(2, 3);
        partition.receives(2, 0, TestBatches.together(TestBatches.stored(0, 3, 1), TestBatches.stored(1, 3, 2)));

        var read = partition.leads(1, 3).consume(1, 1_000);
        assertThat(read.isPending()).isTrue();

        partition.fetchedBy(3, 2, 3);
        assertThat(TestBatches.values(read.get().records().copy())).containsExactly(2L);
    }

    @Test
    void expiredFetchReturnsNoRecords() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var read = partition.consume(0, 500);
        partition.after(450);
        assertThat(read.isPending()).isTrue();
        partition.after(100);
        assertThat(read.get().records().isEmpty()).isTrue();
    }

    @Test
    void fetchWaitsForMinBytes() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1);
        var read = new RecordingCallback<FetchResult>();
        partition.consume(0, 1_000, 200, read);
        assertThat(read.isPending()).isTrue();
        partition.produce(Acks.ALL, 2);
        assertThat(TestBatches.values(read.get().records().copy())).containsExactly(1L, 2L);
    }

    @Test
    void cancelledFetchIsRemovedImmediately() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        var read = new RecordingCallback<FetchResult>();
        partition.consume(0, 60_000, 1, read).cancel();
        partition.settle().produce(Acks.ALL, 1);
        assertThat(read.isPending()).isTrue();
        assertThat(partition.after(100).loop.nextTickNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void r15OffsetBeyondTheEndIsOutOfRangeOnlyOnceTheEndIsConfirmed() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        var read = partition.consume(5, 1_000);
        assertThat(read.isPending()).isTrue();
        partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH, 1);
        assertThat(read.code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void r15LatestOffsetWaitsUntilTheIsrConfirmsTheLeaderEpoch() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.ALL, 1);
        var held = partition.fetchedBy(2, 1, EPOCH);
        var latest = partition.findOffset(OffsetSpec.LATEST);
        assertThat(latest.isPending()).isTrue();
        assertThat(held.get().header().round()).isEqualTo(1); // completed early, so that the follower fetches again
        partition.fetchedBy(2, 1, EPOCH, held.get().header().round());
        assertThat(latest.get().run().offset()).isEqualTo(1);
    }

    @Test
    void r15UnconfirmedLatestOffsetIsNotAvailable() {
        var partition = PartitionFixture.synced().leads(1, 2);
        var latest = partition.findOffset(OffsetSpec.LATEST);
        partition.after(3_050);
        assertThat(latest.code()).isEqualTo(ErrorCode.OFFSET_NOT_AVAILABLE);
    }

    @Test
    void r15WatermarkSurvivesARestart() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1, 2);
        partition.storage.checkpoint();
        assertThat(partition.storage.crash(new java.util.Random(1)).highWatermark())
                .isEqualTo(2);
    }

    @Test
    void r15RestartCommitsNothing() {
        var partition = PartitionFixture.synced().leads(1, 2);
        partition.produce(Acks.LEADER, 1, 2);

        var restarted = PartitionFixture.restartedFrom(partition).leadsIn(EPOCH + 1, 1, 2);

        assertThat(restarted.log().logEnd()).isEqualTo(2);
        assertThat(restarted.status().highWatermark()).isZero();
    }

    @Test
    void offsetLookupReturnsTheLeaderEpochOfItsRecord() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        assertThat(partition.findOffset(OffsetSpec.EARLIEST).get().run().recordEpoch())
                .isEqualTo(EPOCH);
        partition.produce(Acks.ALL, 1);
        partition.leadsWith(EPOCH + 1, 1, 1, 1).produce(Acks.ALL, 9);
        partition.leadsWith(EPOCH + 2, 2, 1, 1).produce(Acks.ALL, 5);

        assertThat(partition.findOffset(OffsetSpec.EARLIEST).get().run().recordEpoch())
                .isEqualTo(EPOCH);
        assertThat(partition.findOffset(OffsetSpec.MAX_TIMESTAMP).get().run().recordEpoch())
                .isEqualTo(EPOCH + 1);
        assertThat(partition.findOffset(OffsetSpec.LATEST).get().run().recordEpoch())
                .isEqualTo(EPOCH + 2);
    }

    @Test
    void offsetsAreFoundByTime() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1, 5, 9); // timestamps 1001, 1005, 1009
        var callback = new RecordingCallback<OffsetSearch>();
        partition.partition.findOffset(
                new OffsetSearchParams(EPOCH, OffsetSpec.TIMESTAMP, 1_003, Long.MAX_VALUE), callback);
        partition.settle();
        assertThat(callback.get().run().offset()).isEqualTo(1);
        assertThat(partition.findOffset(OffsetSpec.MAX_TIMESTAMP).get().run().offset())
                .isEqualTo(2);
        assertThat(partition.findOffset(OffsetSpec.EARLIEST).get().run().offset())
                .isZero();
    }
}
