package io.flotilla.broker.replication.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.request.Acks;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** The metrics callbacks of a partition. */
class TrafficTest {
    @Test
    void leaderCountsOnlyAcceptedAppends() {
        PartitionFixture fixture = PartitionFixture.replicated().leads(1, 2, 3);
        ByteBuffer batches = TestBatches.together(TestBatches.of(1, 2), TestBatches.of(3));
        int bytes = batches.remaining();
        fixture.produce(Acks.ALL, batches);
        fixture.produceIn(PartitionFixture.EPOCH - 1, TestBatches.of(4));
        assertThat(fixture.traffic).containsExactly("appended 3 records, " + bytes + " bytes");
    }

    @Test
    void duplicateBatchIsCountedOnce() {
        PartitionFixture fixture = PartitionFixture.replicated().leads(1);
        fixture.produce(Acks.LEADER, TestBatches.idempotent(9, 0, 1));
        fixture.produce(Acks.LEADER, TestBatches.idempotent(9, 0, 1));
        assertThat(fixture.traffic).hasSize(1);
    }

    @Test
    void followerCountsReplicatedBytes() {
        PartitionFixture fixture = PartitionFixture.replicated().follows(2, PartitionFixture.EPOCH);
        ByteBuffer stored = TestBatches.stored(0, PartitionFixture.EPOCH, 1, 2);
        int bytes = stored.remaining();
        fixture.receives(2, 0, stored);
        assertThat(fixture.traffic).containsExactly("replicated " + bytes + " bytes");
    }

    @Test
    void isrChangesAreCountedOnlyWithinALeaderEpoch() {
        PartitionFixture fixture = PartitionFixture.replicated().leads(1, 2, 3);
        fixture.leadsWith(PartitionFixture.EPOCH, 1, 2, 1, 2);
        fixture.leadsWith(PartitionFixture.EPOCH, 2, 2, 1, 2, 3);
        fixture.leadsWith(PartitionFixture.EPOCH + 1, 3, 2, 1);
        assertThat(fixture.traffic).containsExactly("isr grew by -1", "isr grew by 1");
    }

    @Test
    void lagIsThatOfTheSlowestFollowerThatHasFetched() {
        PartitionFixture fixture = PartitionFixture.replicated().leads(1, 2, 3);
        fixture.produce(Acks.LEADER, 1, 2, 3, 4, 5);
        assertThat(fixture.status().followerLagMax()).isZero();
        fixture.fetchedBy(2, 5, PartitionFixture.EPOCH);
        fixture.fetchedBy(3, 2, PartitionFixture.EPOCH);
        fixture.produce(Acks.LEADER, 6);
        assertThat(fixture.status().followerLagMax()).isEqualTo(4);
        fixture.fetchedBy(3, 6, PartitionFixture.EPOCH);
        assertThat(fixture.status().followerLagMax()).isEqualTo(1);
    }
}
