package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static io.flotilla.broker.coordinator.group.core.GroupUsage.MEMBER_BYTES;
import static io.flotilla.broker.coordinator.group.core.GroupUsage.OFFSET_BYTES;
import static io.flotilla.broker.coordinator.group.core.GroupUsage.PARTITION_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Clients cannot grow a coordinator past its quota, and stored state is always served. */
class GroupQuotaTest {
    private static final long ANY = Long.MAX_VALUE;

    private final GroupFixture group = GroupFixture.create();

    @Test
    void groupLimitSpansTheShardsOfABroker() {
        GroupQuota quota = GroupQuota.of(1, ANY, ANY);
        GroupFixture other = GroupFixture.create().failOverTo(quota);
        other.commits("", 0, offset("orders", 0, 1));
        group.failOverTo(quota);

        String limit = "2 groups, over group.coordinator.max.groups=1; delete unused groups";
        assertRejected(group.commits("", 0, offset("orders", 0, 1)), limit);
        assertRejected(group.core().reset("new", List.of(offset("orders", 0, 1)), group.now()), limit);
        assertRejected(join("a", "orders"), limit);
        assertThat(quota.groups().rejections()).isEqualTo(3);

        other.core().delete(GroupFixture.GROUP);
        group.commits("", 0, offset("orders", 0, 1));
        assertThat(group.committed("orders", 0)).isEqualTo(1);
    }

    @Test
    void atTheOffsetQuotaExistingOffsetsCanBeUpdatedButNewOnesAreRejected() {
        group.failOverTo(GroupQuota.of(ANY, ANY, OFFSET_BYTES));
        group.commits("", 0, offset("orders", 0, 1));

        assertThat(errors(group.commits("", 0, offset("orders", 1, 5), offset("orders", 0, 2))))
                .containsExactly(ErrorCode.POLICY_VIOLATION);
        assertRejected(
                group.core().reset(GroupFixture.GROUP, List.of(offset("orders", 1, 5)), group.now()),
                "offsets.max.bytes=256");
        assertThat(group.committed("orders", 0)).isEqualTo(2);
        assertThat(group.committed("orders", 1)).isEqualTo(-1);
    }

    @Test
    void offsetMetadataCountsAgainstTheQuota() {
        group.failOverTo(GroupQuota.of(ANY, ANY, 4_000));
        var large = new OffsetCommit.Entry(
                new NamedTopic("orders", Optional.empty()),
                0,
                OptionalLong.of(1),
                OptionalInt.empty(),
                "x".repeat(4_000));

        assertThat(errors(group.commits("", 0, large))).containsExactly(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void membersAndTheirSubscriptionsCountAgainstTheQuotaUntilTheyLeave() {
        GroupQuota quota = GroupQuota.of(ANY, MEMBER_BYTES + 4 * PARTITION_BYTES, ANY);
        group.failOverTo(quota);
        assertRejected(join("a", "orders", "bills"), "members.max.bytes");
        long a = group.joins("a", "orders");
        group.settle();

        assertRejected(join("b", "orders"), "members.max.bytes");
        var wider = new Heartbeat(
                new MemberStreamId(GroupFixture.GROUP, "a", a),
                Optional.empty(),
                Optional.of(GroupFixture.matching(".*")));
        assertRejected(group.core().heartbeat(wider, group.now()), "members.max.bytes");

        group.leaves("a", a, true);
        assertThat(quota.memberBytes().used()).isZero();
    }

    @Test
    void assignmentOfANewTopicWaitsForQuota() {
        GroupQuota quota = GroupQuota.of(ANY, 2 * MEMBER_BYTES + 7 * PARTITION_BYTES, ANY);
        GroupFixture other = GroupFixture.create().failOverTo(quota);
        other.joins("b", "orders");
        long a = group.failOverTo(quota).joins("a", "orders", "later");
        group.settle().with("later", 2).settle();
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1, 2]");

        other.core().release();

        assertThat(group.after(5_000).assigned(a)).isEqualTo("orders[0, 1, 2] later[0, 1]");
    }

    @Test
    void groupLoadedOverTheLimitsRejoinsRebalancesAndCommits() {
        group.commits("", 0, offset("orders", 0, 1), offset("orders", 1, 1), offset("orders", 2, 1));
        long a = group.joins("a", "orders");
        long b = group.joins("b", "orders");
        group.settle().leaves("b", b, true).failOverTo(GroupQuota.of(1, 1, 1));

        long again = group.joinsWith(group.joinParams("a", group.epoch(a), "orders"));
        group.settle().commits("a", group.epoch(again), offset("orders", 0, 9));

        assertThat(group.assigned(again)).isEqualTo("orders[0, 1, 2]");
        assertThat(group.committed("orders", 0)).isEqualTo(9);
    }

    @Test
    void consumerOfAGroupLoadedOverTheLimitCanRestart() {
        group.joins("a", "orders");
        group.settle().failOverTo(GroupQuota.of(1, 1, 1));
        group.leaves("a", group.joins("a", "orders"), true);

        assertThat(join("restarted", "orders").result()).isInstanceOf(Decision.Accepted.class);
        long restarted = group.joins("restarted", "orders");
        assertThat(group.settle().assigned(restarted)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void crashedConsumerIsReplacedBeforeItsSessionExpiresButGrowthStaysBounded() {
        group.joins("crashed", "orders");
        group.settle().failOverTo(GroupQuota.of(1, 1, 1));

        assertThat(join("replacement", "orders").result()).isInstanceOf(Decision.Accepted.class);
        assertRejected(join("third", "orders"), "members.max.bytes");
    }

    @Test
    void consumerCanRestartAfterAnotherShardPutTheBrokerOverTheLimit() {
        GroupQuota quota = GroupQuota.of(ANY, MEMBER_BYTES + 4 * PARTITION_BYTES, ANY);
        long a = group.failOverTo(quota).joins("a", "orders");
        GroupFixture other = GroupFixture.create();
        other.joins("b", "orders");
        other.settle().failOverTo(quota);
        group.leaves("a", a, true);

        assertThat(join("restarted", "orders").result()).isInstanceOf(Decision.Accepted.class);
    }

    @Test
    void failoverChargesWhatTheOldCoordinatorReleases() {
        GroupQuota quota = GroupQuota.unlimited();
        group.failOverTo(quota).commits("", 0, offset("orders", 0, 1));
        group.joins("a", "orders");
        group.settle();
        long memberBytes = quota.memberBytes().used();
        assertThat(memberBytes).isBetween(MEMBER_BYTES + 3L * PARTITION_BYTES, MEMBER_BYTES + 4L * PARTITION_BYTES);

        group.core().release();
        group.failOverTo(quota);

        assertThat(List.of(
                        quota.groups().used(),
                        quota.memberBytes().used(),
                        quota.offsetBytes().used()))
                .containsExactly(1L, memberBytes, (long) OFFSET_BYTES);
    }

    @Test
    void memberReconnectsToAFullCoordinatorButNoMemberIsAdded() {
        long oneMember = MEMBER_BYTES + 4 * PARTITION_BYTES;
        group.joins("a", "orders");
        group.settle().failOverTo(GroupQuota.of(ANY, oneMember, ANY));

        assertThat(GroupFixture.code(join("a", "orders"))).isEmpty();
        assertRejected(join("b", "orders"), "members.max.bytes");
    }

    private Decision<Assignment> join(String member, String... topics) {
        return group.core().join(group.joinParams(member, 0, topics), group.now());
    }

    private static List<ErrorCode> errors(Decision<List<OffsetResult>> decision) {
        return ((Decision.Accepted<List<OffsetResult>>) decision.result())
                .value().stream()
                        .flatMap(result -> result.error().stream())
                        .map(FlotillaError::code)
                        .toList();
    }

    private static void assertRejected(Decision<?> decision, String message) {
        assertThat(GroupFixture.rejection(decision).code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(GroupFixture.rejection(decision).message()).contains(message);
    }
}
