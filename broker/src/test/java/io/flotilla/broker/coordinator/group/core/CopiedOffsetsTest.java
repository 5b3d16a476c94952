package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CopiedOffsetsTest {
    private final GroupFixture group = GroupFixture.create();

    @BeforeEach
    void mirrorOrders() {
        setPromoted(false);
    }

    @Test
    void resetInTheSourceIsFollowedButAnOutdatedCopyIsNot() {
        copy(100, 80);
        group.failOver();
        copy(90, 80);
        assertThat(group.committed("orders", 0)).isEqualTo(100);
        copy(5, 100);
        assertThat(group.committed("orders", 0)).isEqualTo(5);
    }

    @Test
    void localCommitIsNotRewound() {
        copy(10, -1);
        group.commits("", 0, GroupFixture.offset("orders", 0, 20));
        assertThat(copy(15, 20).records()).isEmpty();
        copy(30, 20);
        assertThat(group.committed("orders", 0)).isEqualTo(30);
    }

    @Test
    void groupWithMembersIsSkipped() {
        group.joins("a", "orders");
        assertThat(GroupFixture.rejection(copy(10, -1)).code()).isEqualTo(ErrorCode.NON_EMPTY_GROUP);
    }

    @Test
    void copyAfterThePromotionIsIgnored() {
        copy(10, -1);
        setPromoted(true);
        assertThat(copy(20, 10).records()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void retentionStartsWithThePromotionOrWhenTheSourceDropsTheOffset(boolean promoted) {
        copy(10, -1);
        group.after(TimeUnit.DAYS.toMillis(20));
        if (promoted) {
            setPromoted(true);
        } else {
            copy(-1, 10);
        }
        assertThat(group.after(TimeUnit.DAYS.toMillis(6)).committed("orders", 0))
                .isEqualTo(10);
        assertThat(group.after(TimeUnit.DAYS.toMillis(2)).core().snapshot()).isEmpty();
    }

    @Test
    void deletionInTheSourceRemovesACopyButNotALocalCommit() {
        assertThat(copy(-1, -1).records()).isEmpty();
        copy(0, -1);
        assertThat(group.committed("orders", 0)).isZero();
        copy(-1, 0, true);
        assertThat(group.committed("orders", 0)).isEqualTo(-1);

        group.commits("", 0, GroupFixture.offset("orders", 0, 20));
        copy(20, 20);
        copy(-1, 20, true);
        assertThat(group.committed("orders", 0)).isEqualTo(20);
    }

    @Test
    void resetToZeroInTheSourceIsFollowed() {
        copy(10, -1);
        copy(0, 10);

        assertThat(group.committed("orders", 0)).isZero();
    }

    @Test
    void copyThatCannotBeStoredIsRejected() {
        group.failOverTo(GroupQuota.of(0, 0, Long.MAX_VALUE));
        assertThat(GroupFixture.rejection(copy(10, -1)).message()).contains("max.groups");
        group.failOverTo(GroupQuota.of(1, 0, 0));
        assertThat(GroupFixture.rejection(copy(10, -1)).message()).contains("offsets.max.bytes");

        var missing = CopiedOffset.newBuilder()
                .setTopicId(Ids.bytes(group.topics.id("orders")))
                .setPartition(3);
        assertThat(GroupFixture.code(group.core().copy(GroupFixture.GROUP, List.of(missing.build()), group.now())))
                .isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
    }

    private void setPromoted(boolean promoted) {
        group.topics.mirror("orders", promoted);
        group.topicsChanged();
    }

    private Decision<?> copy(long offset, long previous) {
        return copy(offset, previous, false);
    }

    private Decision<?> copy(long offset, long previous, boolean delete) {
        var copy = CopiedOffset.newBuilder()
                .setTopicId(Ids.bytes(group.topics.id("orders")))
                .setOffset(offset)
                .setPreviousOffset(previous)
                .setDelete(delete)
                .build();
        var decision = group.core().copy(GroupFixture.GROUP, List.of(copy), group.now());
        group.log.addAll(decision.records());
        return decision;
    }
}
