package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a partition does while a fetch of its old records waits for the disk. */
class DiskReadTest {
    private final PartitionFixture leader = PartitionFixture.synced().leadsWith(EPOCH, 0, 1, 1);

    @BeforeEach
    void writeOldRecords() {
        leader.produce(Acks.ALL, 1, 2);
        leader.after(61_000).controllerHeard().holdingReads(true);
    }

    @Test
    void appendsAndTailFetchesOvertakeIt() {
        var backlog = leader.consume(0, 0);

        assertThat(leader.produce(Acks.ALL, 3).get().baseOffset()).isEqualTo(2);
        assertThat(leader.consume(2, 0).get().records().nextOffset()).isEqualTo(3);
        assertThat(leader.fetchedBy(2, 2, EPOCH).get().records().nextOffset()).isEqualTo(3);
        assertThat(backlog.isPending()).isTrue();

        leader.after(1_000).holdingReads(false);
        assertThat(backlog.get().records().nextOffset()).isEqualTo(2);
    }

    @Test
    void minBytesCountsWhatWasCommittedDuringTheRead() {
        var fetch = new RecordingCallback<FetchResult>();
        leader.consume(0, 10_000, (int) leader.log().view().sizeBytes() + 1, fetch);
        leader.produce(Acks.ALL, 3);

        leader.holdingReads(false);

        assertThat(fetch.get().records().nextOffset()).isEqualTo(3);
    }

    @Test
    void recordsDeletedDuringTheReadAreOutOfRange() {
        var fetch = leader.consume(0, 0);
        leader.deletesBelow(2, 1_000);

        leader.holdingReads(false);

        assertThat(fetch.error().code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void aDeposedLeaderSendsNothingThatItWasReading() {
        var consumer = leader.consume(0, 0);
        var follower = leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);

        leader.follows(3, EPOCH + 1).holdingReads(false);

        assertThat(consumer.error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(follower.isPending()).isTrue();
    }

    @Test
    void aFollowersNextFetchReplacesTheOneBeingRead() {
        var first = leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        var second = leader.fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        assertThat(second.isPending()).isTrue();

        leader.holdingReads(false);

        assertThat(first.isPending()).isTrue();
        assertThat(second.get().records().nextOffset()).isEqualTo(2);
    }
}
