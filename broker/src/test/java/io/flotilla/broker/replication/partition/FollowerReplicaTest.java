package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.replication.partition.request.DigestParams;
import io.flotilla.broker.replication.partition.request.DigestRange;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.payload.BatchRewrite;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a follower fetches, truncates and reports. */
class FollowerReplicaTest {

    @Test
    void followerFetchesFromItsLogEndAfterEachResponse() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        assertThat(partition.lastFetch().logEnd()).isZero();
        assertThat(partition.lastFetch().lastEpoch()).isEqualTo(EpochEnd.NO_EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1, 2));
        assertThat(partition.log().logEnd()).isEqualTo(2);
        assertThat(partition.sent.get(1).type())
                .isEqualTo(new ReplicaRequestType.Fetch(2, 0, EPOCH, 0, 1 << 20, 16, 0));
    }

    @Test
    void pausedFollowerKeepsTheCreditOfOnlyOneFetchAndFetchesTheRestAgain() {
        var partition = PartitionFixture.replicated().follows(2, EPOCH);
        long session = partition.lastSent().session();
        List<LogPause> pauses = new ArrayList<>();
        partition.partition.pause(pauses::add);
        AtomicInteger heldBytes = new AtomicInteger();
        int records = 10_000;
        long offset = 0;
        for (int sentBytes = 0; sentBytes < 3 << 20; offset += records) {
            ByteBuffer batch = TestBatches.stored(offset, EPOCH, new long[records]);
            int bytes = batch.remaining();
            sentBytes += bytes;
            heldBytes.addAndGet(bytes);
            var header = new ReplicaResponseHeader(
                    EPOCH, session, offset, 0, 0, 0, null, null, null, null, true, 0, TrashMark.NONE);
            partition.partition.onResponse(2, new ReceivedResponse(header, batch), () -> heldBytes.addAndGet(-bytes));
        }
        partition.settle();
        assertThat(heldBytes).hasValueBetween(1 << 20, 2 << 20);

        partition.sent.clear();
        pauses.get(0).resume();
        long logEnd = partition.settle().log().logEnd();
        assertThat(heldBytes).hasValue(0);
        assertThat(logEnd).isStrictlyBetween(0L, offset);
        assertThat(partition.sent)
                .filteredOn(request -> request.type() instanceof ReplicaRequestType.Fetch)
                .singleElement()
                .matches(fetch -> fetch.session() > session && fetch.fetchOffset() == logEnd);
    }

    @Test
    void syncedFollowerReportsOnlyFsyncedOffsets() {
        var partition = PartitionFixture.synced().holdingSyncs().follows(2, EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1, 2));
        assertThat(partition.lastFetch().reportedOffset()).isZero();
        partition.syncsFinish();
        assertThat(partition.lastSent().type()).isEqualTo(new ReplicaRequestType.Report(2));
    }

    @Test
    void followerReportsItsLogEndWhenTheTopicBecomesReplicated() {
        var partition = PartitionFixture.synced().holdingSyncs().follows(2, EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1, 2));
        partition.partition.configure(new PartitionTopicConfig(Durability.REPLICATED, 1_000));
        assertThat(partition.settle().lastSent().type()).isEqualTo(new ReplicaRequestType.Report(2));
    }

    @Test
    void replicatedFollowerReportsItsLogEnd() {
        var partition = PartitionFixture.replicated().holdingSyncs().follows(2, EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1, 2));
        assertThat(partition.lastFetch().reportedOffset()).isEqualTo(2);
    }

    @Test
    void r1FollowerTruncatesAndRefetchesUntilTheLogsMatch() {
        var partition = PartitionFixture.synced().follows(2, 3).receives(2, 0, TestBatches.stored(0, 3, 1, 2));
        partition.follows(3, 5).receives(3, 0, TestBatches.stored(2, 5, 3, 4));
        partition.follows(2, EPOCH).diverges(2, 4, 3); // no local epoch 4: truncate to the end of epoch 3
        assertThat(partition.log().logEnd()).isEqualTo(2);
        assertThat(partition.lastFetch().lastEpoch()).isEqualTo(3);
        partition.diverges(2, 3, 1);
        assertThat(partition.log().logEnd()).isZero(); // the batch of two records is truncated as a whole
        assertThat(partition.receives(2, 1, TestBatches.stored(0, 3, 9)).log().logEnd())
                .isEqualTo(1);
    }

    @Test
    void r1WithoutACommonEpochTheFollowerRestartsAtTheLeadersLogStart() {
        var partition = PartitionFixture.synced().follows(2, 3).receives(2, 0, TestBatches.stored(0, 3, 1, 2));
        partition.follows(3, EPOCH).diverges(3, EpochEnd.NO_EPOCH, 0);
        assertThat(partition.log().logEnd()).isZero();
        assertThat(partition.lastFetch().lastEpoch()).isEqualTo(EpochEnd.NO_EPOCH);
    }

    @Test
    void r9FollowerTruncatesBeforeItAdoptsTheWatermark() {
        var partition = PartitionFixture.synced().follows(2, 3).receives(2, 1, TestBatches.stored(0, 3, 1));
        partition.receives(2, 1, TestBatches.stored(1, 3, 2));
        partition.follows(3, EPOCH).receives(3, partition.lastSent(), 2, new EpochEnd(3, 1), ByteBuffer.allocate(0));
        assertThat(partition.log().logEnd()).isEqualTo(1);
        assertThat(partition.status().highWatermark()).isEqualTo(1); // not the leader's 2
        partition.receives(3, 2, TestBatches.stored(1, EPOCH, 9));
        assertThat(partition.status().highWatermark()).isEqualTo(2);
        assertThat(partition.events).isEmpty();
    }

    @Test
    void r10ResponsesFromAnEarlierSessionAreDiscarded() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        ReplicaRequest first = partition.lastSent();
        partition.partition.onStreamOpened(2);
        partition.settle().receives(2, first, 0, null, TestBatches.stored(0, EPOCH, 1));
        assertThat(partition.log().logEnd()).isZero();
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 2));
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void r10BatchesAboveTheFollowersEpochAreDiscarded() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH + 1, 1));
        assertThat(partition.log().logEnd()).isZero();
        assertThat(partition.events).hasSize(1);
        int sent = partition.sent.size();
        assertThat(partition.after(100).sent).hasSizeGreaterThan(sent); // it fetches again
    }

    @Test
    void r10FollowerRetriesAfterACorruptResponse() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        ByteBuffer corrupt = TestBatches.stored(0, EPOCH, 1);
        corrupt.put(corrupt.limit() - 1, (byte) 99);
        partition.receives(2, 0, corrupt);
        assertThat(partition.log().logEnd()).isZero();
        partition.after(100).receives(2, 1, TestBatches.stored(0, EPOCH, 1));
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void r10ResponseFromAnotherBrokerIsDiscarded() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        partition.receives(3, 0, TestBatches.stored(0, EPOCH, 1));
        assertThat(partition.log().logEnd()).isZero();
    }

    @Test
    void r11TruncationRemovesTheEpochThatStartsAtTheNewLogEnd() {
        var partition = PartitionFixture.synced().follows(2, 3).receives(2, 0, TestBatches.stored(0, 3, 1));
        partition.follows(3, 5).receives(3, 0, TestBatches.stored(1, 5, 2));
        partition.follows(2, EPOCH).diverges(2, 3, 1);
        assertThat(partition.log().endOffsetForEpoch(5)).isEqualTo(new EpochEnd(3, 1));
        assertThat(partition.log().lastEpoch()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void followerRestoredFromAnOlderCopyRefetchesATransactionWhoseMarkerMayBeGone(boolean diskWasFull) {
        ByteBuffer open = TestBatches.idempotent(7, 0, 2);
        BatchPatch.transactional(BatchView.at(open, 0), true);
        BatchPatch.assign(BatchView.at(open, 0), 1, EPOCH, 1_000);
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        partition.receives(2, 2, TestBatches.together(TestBatches.stored(0, EPOCH, 1), open));

        ByteBuffer filler = BatchRewrite.filler(BatchView.at(TestBatches.stored(2, EPOCH, 3), 0), 2);
        BatchPatch.lastMarkerOffset(BatchView.at(filler, 0), 2);
        if (diskWasFull) {
            partition.storage.setCheckpointFull(true);
            partition.receives(2, 9, filler.duplicate()).after(1_000);
            assertThat(partition.events).containsExactly("full");
            partition.storage.setCheckpointFull(false);
        }

        partition.receives(2, 9, filler);
        assertThat(partition.lastFetch().logEnd()).isEqualTo(1);
        assertThat(partition.log().producers().openTransactions()).isEmpty();

        partition.receives(2, 9, TestBatches.stored(1, EPOCH, 2, 3));
        assertThat(partition.lastFetch().logEnd()).isEqualTo(3);
    }

    /** If it is elected uncleanly, it writes new transactions at the offsets that it lacks or has truncated. */
    @Test
    void followerKeepsTheMarkersAboveItsOwnLog() {
        var partition = PartitionFixture.synced().follows(2, 3);
        partition.receivesWithoutMarkers(
                2, 9, TestBatches.together(TestBatches.stored(0, 3, 1), TestBatches.stored(1, 3, 2)));
        assertThat(partition.log().compaction().markerCleanupOffset()).isEqualTo(2);

        partition.follows(3, EPOCH).diverges(3, 3, 1);
        assertThat(partition.log().compaction().markerCleanupOffset()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"__consumer_offsets-0, 9, 0", "__consumer_offsets-0, 2, 3", "orders-0, 9, 3"})
    void coordinatorLogThatEndsBelowWhatAllReplicasHaveCleanedIsCopiedAgain(
            String folder, long cleaned, long nextFetch) {
        var empty = PartitionFixture.synced();
        empty.storage.useFolder(folder);
        var before = PartitionFixture.restartedFrom(empty)
                .follows(2, EPOCH)
                .receives(2, 2, TestBatches.stored(0, EPOCH, 1, 2));
        var partition = PartitionFixture.restartedFrom(before).follows(2, EPOCH);

        partition.receivesWithoutMarkers(2, cleaned, TestBatches.stored(2, EPOCH, 3));
        assertThat(partition.lastFetch().logEnd()).isEqualTo(nextFetch);

        partition.receivesWithoutMarkers(2, cleaned, TestBatches.stored(nextFetch, EPOCH, 4));
        partition.receivesWithoutMarkers(2, cleaned, TestBatches.stored(nextFetch + 1, EPOCH, 5));
        assertThat(partition.lastFetch().logEnd()).isEqualTo(nextFetch + 2);
    }

    @ParameterizedTest
    @CsvSource({"__consumer_offsets-0, 3, 0", "__consumer_offsets-0, 2, 4", "orders-0, 3, 4"})
    void coordinatorLogThatMissedATombstoneIsCopiedOnceFromARestartedLeader(
            String folder, long tombstone, long nextFetch) {
        var empty = PartitionFixture.synced();
        empty.storage.useFolder(folder);
        var before = PartitionFixture.restartedFrom(empty)
                .follows(2, EPOCH)
                .receives(2, 2, TestBatches.stored(0, EPOCH, 1, 2));
        var partition = PartitionFixture.restartedFrom(before).follows(2, EPOCH);
        ByteBuffer filler = BatchRewrite.filler(BatchView.at(TestBatches.stored(2, EPOCH, 3), 0), 3);
        BatchPatch.lastMarkerOffset(BatchView.at(filler, 0), tombstone);

        partition.receives(2, 9, TestBatches.stored(2, EPOCH, 3)).receives(2, 9, filler.duplicate());
        assertThat(partition.lastFetch().logEnd()).isEqualTo(nextFetch);

        if (nextFetch == 0) {
            partition.receives(2, 9, TestBatches.stored(0, EPOCH, 1, 2)).receives(2, 9, filler);
            assertThat(partition.lastFetch().logEnd()).isEqualTo(4);
        }
    }

    @Test
    void truncationOfCommittedRecordsIsReported() {
        var partition = PartitionFixture.synced().follows(2, 3).receives(2, 1, TestBatches.stored(0, 3, 1));
        partition.follows(3, EPOCH).diverges(3, EpochEnd.NO_EPOCH, 0);
        assertThat(partition.events).containsExactly("committed truncated at 0 below 1");
    }

    @Test
    void recordsFromBeforeAMetadataRecoveryAreNotTruncatedEvenBelowNewerOnes() {
        var partition = followerAcrossARecovery().diverges(3, 3, 1);

        assertThat(partition.log().logEnd()).isEqualTo(3);
        assertThat(partition.log().corruption()).isNotNull();
    }

    @Test
    void recordsFromAfterAMetadataRecoveryAreTruncated() {
        var partition = followerAcrossARecovery().diverges(3, 3, 2);

        assertThat(partition.log().logEnd()).isEqualTo(2);
        assertThat(partition.log().corruption()).isNull();
    }

    @Test
    void promotionIsNoRecoveryButOneMayFollowIt() {
        int promoted = LeaderEpochs.PROMOTED + 3;

        assertThat(logEndAfterDiverging(3, promoted)).isEqualTo(1);
        assertThat(logEndAfterDiverging(promoted, promoted + 1)).isEqualTo(1);
        assertThat(logEndAfterDiverging(3, promoted + MetadataImage.EPOCHS_PER_RECOVERY))
                .isEqualTo(2);
        assertThat(logEndAfterDiverging(promoted, promoted + MetadataImage.EPOCHS_PER_RECOVERY))
                .isEqualTo(2);
    }

    @Test
    void lostPromotionIsReportedAndKeepsTheLogUntilItIsRepeated() {
        int promoted = LeaderEpochs.PROMOTED + 3;
        int recovered = MetadataImage.EPOCHS_PER_RECOVERY + 3;
        var partition = PartitionFixture.restartedFrom(
                PartitionFixture.synced().follows(2, promoted).receives(2, 0, TestBatches.stored(0, promoted, 1)));
        AtomicInteger reports = new AtomicInteger();

        partition.partition.checkPromotion(recovered, reports::incrementAndGet);
        assertThat(partition.follows(3, recovered).sent).isEmpty();
        assertThat(reports).hasValue(1);

        partition.partition.checkPromotion(LeaderEpochs.PROMOTED + recovered, reports::incrementAndGet);
        assertThat(partition
                        .follows(3, LeaderEpochs.PROMOTED + recovered)
                        .lastFetch()
                        .logEnd())
                .isEqualTo(1);
        assertThat(reports).hasValue(1);
    }

    private static long logEndAfterDiverging(int recordEpoch, int leaderEpoch) {
        return PartitionFixture.synced()
                .follows(2, recordEpoch)
                .receives(2, 0, TestBatches.stored(0, recordEpoch, 1))
                .receives(2, 0, TestBatches.stored(1, recordEpoch, 2))
                .follows(3, leaderEpoch)
                .diverges(3, recordEpoch, 1)
                .log()
                .logEnd();
    }

    /** Offsets 0 and 1 are from before the recovery, offset 2 from after it. */
    private static PartitionFixture followerAcrossARecovery() {
        int recovered = MetadataImage.EPOCHS_PER_RECOVERY + 3;
        return PartitionFixture.synced()
                .follows(2, 3)
                .receives(2, 0, TestBatches.stored(0, 3, 1))
                .receives(2, 0, TestBatches.stored(1, 3, 2))
                .follows(2, recovered)
                .receives(2, 0, TestBatches.stored(2, recovered, 3))
                .follows(3, recovered + 1);
    }

    @Test
    void olderMetadataIsIgnored() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).follows(3, EPOCH - 1);
        assertThat(partition.status().leaderId()).isEqualTo(2);
        assertThat(partition.leadsIn(EPOCH - 1, 1, 2).status().role()).isEqualTo(PartitionStatus.Role.FOLLOWER);
    }

    @Test
    void restartedFollowerDoesNotFollowMetadataOlderThanItsLog() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).receives(2, 0, TestBatches.stored(0, EPOCH, 1));
        var restarted = PartitionFixture.restartedFrom(partition).follows(3, EPOCH - 1);
        assertThat(restarted.status().role()).isEqualTo(PartitionStatus.Role.IDLE); // its log has a newer epoch
        assertThat(restarted.leadsIn(EPOCH - 1, 1, 2).status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(restarted.follows(2, EPOCH).lastFetch().logEnd()).isEqualTo(1);
    }

    @Test
    void followerSendsStopToItsOldLeader() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).leadsIn(EPOCH + 1, 1, 2);
        assertThat(partition.lastSent().type()).isEqualTo(new ReplicaRequestType.Stop());
        assertThat(partition.lastSent().leaderEpoch()).isEqualTo(EPOCH);
    }

    @Test
    void followerReturnsItsDigestRange() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).receives(2, 1, TestBatches.stored(0, EPOCH, 1));
        var callback = new RecordingCallback<DigestRange>();
        partition.partition.digestRange(new DigestParams(-1, -1, -1), callback);
        partition.settle();
        assertThat(callback.get().startOffset()).isZero();
        assertThat(callback.get().endOffset()).isEqualTo(1);
    }

    @Test
    void digestRangeCoversOnlyCommittedRecordsAndChecksTheEpoch() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).receives(2, 1, TestBatches.stored(0, EPOCH, 1));
        assertThat(digestOf(partition, 0, 9, EPOCH).get().endOffset()).isEqualTo(1);
        var beyond = digestOf(partition, 5, 9, EPOCH).get();
        assertThat(beyond.endOffset()).isEqualTo(beyond.startOffset());
        assertThat(digestOf(partition, 0, 1, EPOCH - 1).code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(digestOf(partition, 0, 1, EPOCH + 1).code()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
    }

    private static RecordingCallback<DigestRange> digestOf(
            PartitionFixture partition, long start, long end, int epoch) {
        var callback = new RecordingCallback<DigestRange>();
        partition.partition.digestRange(new DigestParams(start, end, epoch), callback);
        partition.settle();
        return callback;
    }
}
