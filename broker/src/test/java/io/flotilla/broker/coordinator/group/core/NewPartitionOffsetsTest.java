package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The topic "orders" starts with three partitions; -1 stands for no committed offset. */
class NewPartitionOffsetsTest {
    private final GroupFixture group = GroupFixture.create();

    private long joined() {
        long connection = group.joins("a", "orders");
        group.settle().reports("a", connection);
        return connection;
    }

    private List<Long> committed(String topic, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> group.committed(topic, partition))
                .toList();
    }

    @Test
    void addedPartitionsStartAtZeroEvenIfMemberAndCoordinatorAreReplaced() {
        long a = joined();
        group.topics.extend("orders", 5).extend("bills", 3);
        group.topicsChanged().leaves("a", a, false).failOver();

        assertThat(committed("orders", 5)).containsExactly(-1L, -1L, -1L, 0L, 0L);
        assertThat(committed("bills", 3)).containsOnly(-1L);
    }

    @Test
    void aPartitionAddedDuringARebalanceStartsAtZero() {
        joined();
        group.joins("b", "orders");
        group.topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
    }

    @Test
    void aPartitionAddedDuringAFailoverStartsAtZero() {
        joined();
        group.topics.extend("orders", 4);
        group.failOver();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
    }

    @Test
    void failoverBeforeTheFirstAssignmentCommitsNoOffsets() {
        group.joins("a", "orders");
        group.failOver().settle();

        assertThat(committed("orders", 3)).containsOnly(-1L);
    }

    @Test
    void aPartitionAddedWhileTheOnlyMemberRestartsStartsAtZero() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 7));
        group.leaves("a", a, false).topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }

    @Test
    void groupThatNeverHadAMemberGetsNoOffsetsForNewPartitions() {
        group.commits("", 0, offset("orders", 0, 7));
        group.topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, -1L);
    }

    @Test
    void topicsCreatedOrRecreatedUnderASubscriptionStartAtZero() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 7));
        group.subscribes("a", a, GroupFixture.matching("orders.*")).settle();
        group.topics.delete("orders").create("orders", 2).create("orders-eu", 1);
        group.topicsChanged();

        assertThat(committed("orders", 2)).containsOnly(0L);
        assertThat(committed("orders-eu", 1)).containsOnly(0L);
    }
}
