package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static io.flotilla.broker.replication.partition.PartitionFixture.MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.ErrorCode;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** How a follower serves consumers, and how its leader sends them there (KIP-392). */
class FollowerFetchingTest {
    private final PartitionFixture replica = PartitionFixture.synced();

    @Test
    void followerServesRecordsOnlyBelowItsHighWatermark() {
        followsWithTwoOfThreeCommitted();
        assertThat(fetch(0).get().records().nextOffset()).isEqualTo(2);
        var atTail = fetch(2);
        assertThat(atTail.isPending()).isTrue();
        replica.receives(2, 3, ByteBuffer.allocate(0));
        assertThat(atTail.get().records().nextOffset()).isEqualTo(3);
    }

    @Test
    void fetchAtTheTailExpiresWithoutRecords() {
        followsWithTwoOfThreeCommitted();
        var atTail = fetch(2);
        replica.after(600);
        assertThat(atTail.get().records().isEmpty()).isTrue();
    }

    @Test
    void followerPublishesItsLogBeforeAnyFetchAndNeverAsALeaders() {
        followsWithTwoOfThreeCommitted();
        assertThat(replica.partition.publisher().ofFollower().highWatermark()).isEqualTo(2);
        assertThat(replica.partition.publisher().current()).isNull();
        replica.leadsIn(EPOCH + 1, 1, 2);
        assertThat(replica.partition.publisher().ofFollower()).isNull();
    }

    @Test
    void followerRejectsOffsetsOutsideItsLog() {
        followsWithTwoOfThreeCommitted();
        replica.receivesWithLogStart(2, 2, 2);
        assertThat(fetch(1).code()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
        assertThat(fetch(4).code()).isEqualTo(ErrorCode.OFFSET_NOT_AVAILABLE);
    }

    @Test
    void followerChecksTheLeaderEpoch() {
        followsWithTwoOfThreeCommitted();
        var stale = fetch(EPOCH - 1, 0, FetchParams.LOCAL_REPLICA);
        assertThat(stale.code()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
        assertThat(stale.error().leader().orElseThrow().brokerId()).isEqualTo(2);
        assertThat(fetch(EPOCH + 1, 0, FetchParams.LOCAL_REPLICA).code()).isEqualTo(ErrorCode.UNKNOWN_LEADER_EPOCH);
    }

    @Test
    void followerServesNothingInANewEpochUntilItsLogMatchesTheLeaders() {
        followsWithTwoOfThreeCommitted();
        var waiting = fetch(2);
        replica.follows(3, EPOCH + 1);
        assertThat(waiting.code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        assertThat(fetch(0).code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        replica.diverges(3, EPOCH, 2);
        assertThat(fetch(0).code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        replica.receives(3, 2, ByteBuffer.allocate(0));
        assertThat(fetch(0).get().records().nextOffset()).isEqualTo(2);
    }

    @Test
    void leaderRedirectsOnlyToAFollowerThatHasTheOffset() {
        replica.leads(1, 2).produce(Acks.ALL, 1);
        replica.fetchedBy(2, 1, EPOCH);
        FetchResult redirect = fetch(EPOCH, 0, 2).get();
        assertThat(redirect.preferredReadReplica()).isEqualTo(2);
        assertThat(redirect.records().isEmpty()).isTrue();

        FetchResult served = fetch(EPOCH, 0, 3).get();
        assertThat(served.isRedirect()).isFalse();
        assertThat(served.records().nextOffset()).isEqualTo(1);
    }

    @Test
    void onlyAFollowerWithConsumersGetsTheHighWatermarkWithoutATick() {
        replica.leads(1, 2, 3).fetchedBy(2, 0, EpochEnd.NO_EPOCH);
        assertThat(fetch(EPOCH, 0, 2).get().isRedirect()).isTrue();
        replica.produce(Acks.ALL, 1);
        var withConsumers = replica.fetchedBy(2, 1, EPOCH);
        replica.fetchedBy(3, 0, EpochEnd.NO_EPOCH);
        replica.reports(3, 1);
        assertThat(withConsumers.get().header().highWatermark()).isEqualTo(1);
        assertThat(replica.fetchedBy(3, 1, EPOCH).isPending()).isTrue();
    }

    private void followsWithTwoOfThreeCommitted() {
        replica.follows(2, EPOCH)
                .receives(2, 0, TestBatches.stored(0, EPOCH, 1, 2))
                .receives(2, 2, TestBatches.stored(2, EPOCH, 3));
    }

    private RecordingCallback<FetchResult> fetch(long offset) {
        return fetch(Partition.ANY_EPOCH, offset, FetchParams.LOCAL_REPLICA);
    }

    private RecordingCallback<FetchResult> fetch(int leaderEpoch, long offset, int selected) {
        var result = new RecordingCallback<FetchResult>();
        replica.partition.fetch(
                new FetchParams(
                        leaderEpoch, offset, 1 << 20, 1, replica.clock.nanos() + 500 * MS, 1 << 20, true, selected),
                result);
        replica.settle();
        return result;
    }
}
