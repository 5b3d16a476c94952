package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.Outcome;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** When a log fails, current and pending requests complete immediately with the correct outcome. */
class FailingLogTest {
    private static final String SEGMENT = "p/00000000000000000000.log";

    @Test
    void writeThatFailsBetweenBatchesHasUnknownOutcome() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        ByteBuffer first = TestBatches.of(1);
        partition.storage.disk().limitFreeBytes(first.remaining() + 10);
        var rejected = partition.produce(Acks.ALL, TestBatches.together(first, TestBatches.of(2)));
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.outcome())
                .isEqualTo(Outcome.UNKNOWN); // the first batch was written in full before the rollback
        partition.storage.disk().limitFreeBytes(1 << 20);
        assertThat(partition.produce(Acks.ALL, 3).get().baseOffset()).isZero();
    }

    @Test
    void appendInAnOfflineDirectoryIsNotApplied() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.storage.health().fail(new DiskException(DiskException.Kind.SYNC_FAILED, "another log's sync"));
        var rejected = partition.produce(Acks.ALL, 1);
        assertThat(rejected.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(rejected.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.OFFLINE);
    }

    @Test
    void failedFsyncFailsPendingAppendsWithUnknownOutcome() {
        var partition = PartitionFixture.synced().leads(1, 2).holdingSyncs();
        var waiting = partition.produce(Acks.ALL, 1);
        partition.storage.disk().failSyncs(true);
        partition.syncsFinish();
        assertThat(waiting.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(waiting.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void appendIsNotAcknowledgedUntilItsFsyncedEndOffsetIsCheckpointed() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.storage.setCheckpointFull(true);
        var waiting = partition.produce(Acks.ALL, 1);
        var leaderOnly = partition.produce(Acks.LEADER, 2);
        partition.after(2_000);
        assertThat(waiting.isPending()).isTrue();
        assertThat(leaderOnly.isPending()).isTrue();
        assertThat(partition.status().reportedOffset()).isZero();

        partition.storage.setCheckpointFull(false);
        partition.after(1_000);
        assertThat(waiting.get().baseOffset()).isZero();
        assertThat(leaderOnly.get().baseOffset()).isEqualTo(1);
    }

    @Test
    void appendTimesOutWithUnknownOutcomeIfTheDiskStaysFull() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.storage.setCheckpointFull(true);
        var waiting = partition.produce(Acks.ALL, TestBatches.of(1), 1_000);
        partition.after(1_100);
        assertThat(waiting.code()).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(waiting.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void followerReportsAnFsyncedOffsetToTheLeaderOnlyAfterCheckpointingIt() {
        var partition = PartitionFixture.synced().follows(2, EPOCH);
        partition.storage.setCheckpointFull(true);
        partition.receives(2, 0, TestBatches.stored(0, EPOCH, 1)).after(1_000);
        assertThat(partition.log().logEnd()).isEqualTo(1);
        assertThat(partition.status().reportedOffset()).isZero();

        partition.storage.setCheckpointFull(false);
        partition.after(1_000);
        assertThat(partition.lastSent().type()).isEqualTo(new ReplicaRequestType.Report(1));
    }

    @Test
    void followerInAnOfflineDirectoryStopsFetching() {
        var partition = PartitionFixture.replicated().follows(2, EPOCH);
        partition.storage.health().fail(new DiskException(DiskException.Kind.IO, "another log's append"));
        partition.receives(2, 0, ByteBuffer.allocate(0));
        assertThat(partition.lastSent().type()).isEqualTo(new ReplicaRequestType.Stop());
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.OFFLINE);
    }

    @Test
    void followerOnAFullDiskResumesOnceSpaceIsFreed() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).receives(2, 0, TestBatches.stored(0, EPOCH, 1));
        partition.storage.disk().limitFreeBytes(20);
        for (int attempt = 0; attempt < 3; attempt++) {
            partition.receives(2, 1, TestBatches.stored(1, EPOCH, 2));
            partition.after(1_000);
        }
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.FOLLOWER);
        assertThat(partition.log().logEnd()).isEqualTo(1);
        assertThat(partition.storage.health().isOffline()).isFalse();
        assertThat(partition.events).containsExactly("full"); // reported once

        partition.storage.disk().limitFreeBytes(1 << 20);
        partition.receives(2, 1, TestBatches.stored(1, EPOCH, 2));
        assertThat(partition.log().logEnd()).isEqualTo(2);
        assertThat(partition.status().reportedOffset()).isEqualTo(2);
    }

    @Test
    void followerThatCannotRecordATruncationRetriesIt() {
        var partition = PartitionFixture.synced().follows(2, EPOCH).receives(2, 0, TestBatches.stored(0, EPOCH, 1));
        partition.receives(2, 0, TestBatches.stored(1, EPOCH, 2));
        partition.storage.setCheckpointFull(true);
        partition.follows(3, EPOCH + 1).diverges(3, EPOCH, 1);
        assertThat(partition.log().logEnd()).isEqualTo(2);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.FOLLOWER);

        partition.storage.setCheckpointFull(false);
        partition.after(1_000).diverges(3, EPOCH, 1);
        assertThat(partition.log().logEnd()).isEqualTo(1);
    }

    @Test
    void fetchThatReadsACorruptBatchFailsWithAStorageError() {
        var partition = corruptLeader();
        var fetch = partition.consume(0, 30_000);
        assertThat(fetch.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(fetch.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(fetch.error().message()).contains(SEGMENT);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
        assertThat(partition.events).containsExactly("corrupt at 0");
        assertThat(partition.storage.health().isOffline()).isFalse();
    }

    @Test
    void allExpiredFetchesFailWhenOneFindsCorruption() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1);
        var first = new RecordingCallback<FetchResult>();
        var second = new RecordingCallback<FetchResult>();
        partition.consume(0, 100, 1 << 16, first);
        partition.consume(0, 100, 1 << 16, second);
        partition.storage.disk().flipBit(SEGMENT, 0, 3);
        partition.after(150);
        assertThat(first.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(second.code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
    }

    @Test
    void allFollowerFetchesFailWhenOneFindsCorruption() {
        var partition = corruptLeader();
        var upToDate = partition.fetchedBy(3, 1, EPOCH);
        var behind = partition.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        assertThat(behind.get().header().error().code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(upToDate.get().header().error().code()).isEqualTo(ErrorCode.KAFKA_STORAGE_ERROR);
        assertThat(partition.status().role()).isEqualTo(PartitionStatus.Role.IDLE);
    }

    @Test
    void deleteRecordsCompletesInAnOfflineDirectory() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1);
        partition.storage.health().fail(new DiskException(DiskException.Kind.IO, "another log's append"));
        assertThat(partition.deletesBelow(1, 30_000).isPending()).isFalse();
    }

    /** A leader whose only batch is corrupt on disk. */
    private static PartitionFixture corruptLeader() {
        var partition = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);
        partition.produce(Acks.ALL, 1);
        partition.storage.disk().flipBit(SEGMENT, 0, 3);
        return partition;
    }
}
