package io.flotilla.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.partition.request.Acks;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** The metrics callbacks of a partition. */
class TrafficTest {
    @Test
    void leaderCountsOnlyAcceptedAppends() {
        PartitionFixture story = PartitionFixture.replicated().leads(1, 2, 3);
        ByteBuffer batches = TestBatches.together(TestBatches.of(1, 2), TestBatches.of(3));
        int bytes = batches.remaining();
        story.produce(Acks.ALL, batches);
        story.produceIn(PartitionFixture.EPOCH - 1, TestBatches.of(4));
        assertThat(story.traffic).containsExactly("appended 3 records, " + bytes + " bytes");
    }

    @Test
    void duplicateBatchIsCountedOnce() {
        PartitionFixture story = PartitionFixture.replicated().leads(1);
        story.produce(Acks.LEADER, TestBatches.idempotent(9, 0, 1));
        story.produce(Acks.LEADER, TestBatches.idempotent(9, 0, 1));
        assertThat(story.traffic).hasSize(1);
    }

    @Test
    void followerCountsReplicatedBytes() {
        PartitionFixture story = PartitionFixture.replicated().follows(2, PartitionFixture.EPOCH);
        ByteBuffer stored = TestBatches.stored(0, PartitionFixture.EPOCH, 1, 2);
        int bytes = stored.remaining();
        story.answered(2, 0, stored);
        assertThat(story.traffic).containsExactly("replicated " + bytes + " bytes");
    }

    @Test
    void isrChangesAreCountedOnlyWithinALeaderEpoch() {
        PartitionFixture story = PartitionFixture.replicated().leads(1, 2, 3);
        story.leadsWith(PartitionFixture.EPOCH, 1, 2, 1, 2);
        story.leadsWith(PartitionFixture.EPOCH, 2, 2, 1, 2, 3);
        story.leadsWith(PartitionFixture.EPOCH + 1, 3, 2, 1);
        assertThat(story.traffic).containsExactly("isr grew by -1", "isr grew by 1");
    }

    @Test
    void lagIsThatOfTheSlowestFollowerThatHasFetched() {
        PartitionFixture story = PartitionFixture.replicated().leads(1, 2, 3);
        story.produce(Acks.LEADER, 1, 2, 3, 4, 5);
        assertThat(story.status().followerLagMax()).isZero();
        story.fetchedBy(2, 5, PartitionFixture.EPOCH);
        story.fetchedBy(3, 2, PartitionFixture.EPOCH);
        story.produce(Acks.LEADER, 6);
        assertThat(story.status().followerLagMax()).isEqualTo(4);
        story.fetchedBy(3, 6, PartitionFixture.EPOCH);
        assertThat(story.status().followerLagMax()).isEqualTo(1);
    }
}
