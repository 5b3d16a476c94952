package io.flotilla.broker.group;

import static io.flotilla.broker.group.Story.offset;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The topic "orders" starts with three partitions; -1 stands for no committed offset. */
class NewPartitionOffsetsTest {
    private final Story story = Story.begun();

    private long joined() {
        long connection = story.joins("a", "orders");
        story.settle().reports("a", connection);
        return connection;
    }

    private List<Long> committed(String topic, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> story.committed(topic, partition))
                .toList();
    }

    @Test
    void addedPartitionsStartAtZeroEvenIfMemberAndCoordinatorAreReplaced() {
        long a = joined();
        story.topics.extend("orders", 5).extend("bills", 3);
        story.topicsChanged().leaves("a", a, false).failOver();

        assertThat(committed("orders", 5)).containsExactly(-1L, -1L, -1L, 0L, 0L);
        assertThat(committed("bills", 3)).containsOnly(-1L);
    }

    @Test
    void aPartitionAddedDuringARebalanceStartsAtZero() {
        joined();
        story.joins("b", "orders");
        story.topics.extend("orders", 4);
        story.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
    }

    @Test
    void aPartitionAddedDuringAFailoverStartsAtZero() {
        joined();
        story.topics.extend("orders", 4);
        story.failOver();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
    }

    @Test
    void failoverBeforeTheFirstAssignmentCommitsNoOffsets() {
        story.joins("a", "orders");
        story.failOver().settle();

        assertThat(committed("orders", 3)).containsOnly(-1L);
    }

    @Test
    void aPartitionAddedWhileTheOnlyMemberRestartsStartsAtZero() {
        long a = joined();
        story.commits("a", story.epoch(a), offset("orders", 0, 7));
        story.leaves("a", a, false).topics.extend("orders", 4);
        story.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }

    @Test
    void groupThatNeverHadAMemberGetsNoOffsetsForNewPartitions() {
        story.commits("", 0, offset("orders", 0, 7));
        story.topics.extend("orders", 4);
        story.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, -1L);
    }

    @Test
    void topicsCreatedOrRecreatedUnderASubscriptionStartAtZero() {
        long a = joined();
        story.commits("a", story.epoch(a), offset("orders", 0, 7));
        story.wants("a", a, Story.matching("orders.*")).settle();
        story.topics.delete("orders").create("orders", 2).create("orders-eu", 1);
        story.topicsChanged();

        assertThat(committed("orders", 2)).containsOnly(0L);
        assertThat(committed("orders-eu", 1)).containsOnly(0L);
    }
}
