package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.accepted;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.code;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.partitions;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.SavedOffset;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RestoredOffsetsTest {
    private final GroupFixture group = GroupFixture.create();

    @Test
    void restoreFillsInMissingOffsetsAndReportsThoseThatDiffer() {
        group.commits("", 0, offset("orders", 0, 5), offset("orders", 1, 6));
        setRestored(false);

        assertThat(accepted(restore(5, 7, 9))).containsExactly(1);

        setRestored(true);
        assertThat(IntStream.range(0, 3).mapToLong(partition -> group.committed("orders", partition)))
                .containsExactly(5L, 6L, 9L);
    }

    @Test
    void consumerThatStartsEarlyWaitsForTheRestoredOffset() {
        group.joins("a", "later");
        group.settle().topics.create("later", 1).restore("later", false);
        group.topicsChanged().settle();

        assertThat(code(group.core().fetchOffsets(GROUP, List.of(partitions("later", 0)))))
                .isEqualTo("UNSTABLE_OFFSET_COMMIT");
        assertThat(code(group.core().fetchOffsets("new", List.of(partitions("later", 0)))))
                .isEqualTo("UNSTABLE_OFFSET_COMMIT");
        assertThat(group.committed("orders", 0)).isEqualTo(-1);

        group.apply(group.core().restore(GROUP, group.topics.id("later"), saved(7), group.now()));
        group.topics.restore("later", true);
        assertThat(group.failOver().committed("later", 0)).isEqualTo(7);
    }

    @Test
    void rejectedRestoreStoresNothing() {
        assertThat(code(restore(5))).as("not being restored").isEqualTo("POLICY_VIOLATION");
        setRestored(false);
        assertThat(code(restore())).isEqualTo("INVALID_REQUEST");
        assertThat(code(restore(5, 5, 5, 5))).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
        group.failOverTo(GroupQuota.of(1, 0, GroupUsage.OFFSET_BYTES));
        assertThat(code(restore(5, 5))).isEqualTo("POLICY_VIOLATION");
        group.failOverTo(GroupQuota.of(0, 0, Long.MAX_VALUE));
        assertThat(code(restore(5))).isEqualTo("POLICY_VIOLATION");

        assertThat(group.log).isEmpty();
    }

    private void setRestored(boolean complete) {
        group.topics.restore("orders", complete);
        group.topicsChanged();
    }

    private Decision<List<Integer>> restore(long... offsets) {
        return group.apply(group.core().restore(GROUP, group.topics.id("orders"), saved(offsets), group.now()));
    }

    /** For the partitions from 0 on. */
    private static List<SavedOffset> saved(long... offsets) {
        return IntStream.range(0, offsets.length)
                .mapToObj(partition -> SavedOffset.newBuilder()
                        .setPartition(partition)
                        .setOffset(offsets[partition])
                        .build())
                .toList();
    }
}
