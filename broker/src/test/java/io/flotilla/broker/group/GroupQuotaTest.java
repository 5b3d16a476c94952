package io.flotilla.broker.group;

import static io.flotilla.broker.group.GroupUsage.MEMBER_BYTES;
import static io.flotilla.broker.group.GroupUsage.OFFSET_BYTES;
import static io.flotilla.broker.group.GroupUsage.PARTITION_BYTES;
import static io.flotilla.broker.group.Story.offset;
import static org.assertj.core.api.Assertions.assertThat;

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

    private final Story story = Story.begun();

    @Test
    void groupLimitSpansTheShardsOfABroker() {
        GroupQuota quota = GroupQuota.of(1, ANY, ANY);
        Story other = Story.begun().failOverTo(quota);
        other.commits("", 0, offset("orders", 0, 1));
        story.failOverTo(quota);

        String limit = "2 groups, over group.coordinator.max.groups=1; delete unused groups";
        assertRejected(story.commits("", 0, offset("orders", 0, 1)), limit);
        assertRejected(story.core().reset("new", List.of(offset("orders", 0, 1)), story.now()), limit);
        assertRejected(join("a", "orders"), limit);
        assertThat(quota.groups().rejections()).isEqualTo(3);

        other.core().delete(Story.GROUP);
        story.commits("", 0, offset("orders", 0, 1));
        assertThat(story.committed("orders", 0)).isEqualTo(1);
    }

    @Test
    void storedOffsetsAdvanceWhileNewOnesAreRejected() {
        story.failOverTo(GroupQuota.of(ANY, ANY, OFFSET_BYTES));
        story.commits("", 0, offset("orders", 0, 1));

        assertThat(errors(story.commits("", 0, offset("orders", 1, 5), offset("orders", 0, 2))))
                .containsExactly(ErrorCode.POLICY_VIOLATION);
        assertRejected(
                story.core().reset(Story.GROUP, List.of(offset("orders", 1, 5)), story.now()), "offsets.max.bytes=256");
        assertThat(story.committed("orders", 0)).isEqualTo(2);
        assertThat(story.committed("orders", 1)).isEqualTo(-1);
    }

    @Test
    void offsetMetadataCountsAgainstTheQuota() {
        story.failOverTo(GroupQuota.of(ANY, ANY, 4_000));
        var large = new OffsetCommit.Entry(
                new NamedTopic("orders", Optional.empty()),
                0,
                OptionalLong.of(1),
                OptionalInt.empty(),
                "x".repeat(4_000));

        assertThat(errors(story.commits("", 0, large))).containsExactly(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void membersAndTheirSubscriptionsCountUntilTheyLeave() {
        GroupQuota quota = GroupQuota.of(ANY, MEMBER_BYTES + 4 * PARTITION_BYTES, ANY);
        story.failOverTo(quota);
        assertRejected(join("a", "orders", "bills"), "members.max.bytes");
        long a = story.joins("a", "orders");
        story.settle();

        assertRejected(join("b", "orders"), "members.max.bytes");
        var wider = new Heartbeat(
                new MemberStreamId(Story.GROUP, "a", a), Optional.empty(), Optional.of(Story.matching(".*")));
        assertRejected(story.core().heartbeat(wider, story.now()), "members.max.bytes");

        story.leaves("a", a, true);
        assertThat(quota.memberBytes().used()).isZero();
    }

    @Test
    void assignmentOfANewTopicWaitsForQuota() {
        GroupQuota quota = GroupQuota.of(ANY, 2 * MEMBER_BYTES + 7 * PARTITION_BYTES, ANY);
        Story other = Story.begun().failOverTo(quota);
        other.joins("b", "orders");
        long a = story.failOverTo(quota).joins("a", "orders", "later");
        story.settle().with("later", 2).settle();
        assertThat(story.holds(a)).isEqualTo("orders[0, 1, 2]");

        other.core().release();

        assertThat(story.after(5_000).holds(a)).isEqualTo("orders[0, 1, 2] later[0, 1]");
    }

    @Test
    void groupLoadedOverTheLimitsRejoinsRebalancesAndCommits() {
        story.commits("", 0, offset("orders", 0, 1), offset("orders", 1, 1), offset("orders", 2, 1));
        long a = story.joins("a", "orders");
        long b = story.joins("b", "orders");
        story.settle().leaves("b", b, true).failOverTo(GroupQuota.of(1, 1, 1));

        long again = story.says(story.hello("a", story.epoch(a), "orders"));
        story.settle().commits("a", story.epoch(again), offset("orders", 0, 9));

        assertThat(story.holds(again)).isEqualTo("orders[0, 1, 2]");
        assertThat(story.committed("orders", 0)).isEqualTo(9);
    }

    @Test
    void consumerOfAGroupLoadedOverTheLimitCanRestart() {
        story.joins("a", "orders");
        story.settle().failOverTo(GroupQuota.of(1, 1, 1));
        story.leaves("a", story.joins("a", "orders"), true);

        assertThat(join("restarted", "orders").result()).isInstanceOf(Decision.Accepted.class);
        long restarted = story.joins("restarted", "orders");
        assertThat(story.settle().holds(restarted)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void crashedConsumerIsReplacedBeforeItsSessionExpiresButGrowthStaysBounded() {
        story.joins("crashed", "orders");
        story.settle().failOverTo(GroupQuota.of(1, 1, 1));

        assertThat(join("replacement", "orders").result()).isInstanceOf(Decision.Accepted.class);
        assertRejected(join("third", "orders"), "members.max.bytes");
    }

    @Test
    void consumerCanRestartAfterAnotherShardPutTheBrokerOverTheLimit() {
        GroupQuota quota = GroupQuota.of(ANY, MEMBER_BYTES + 4 * PARTITION_BYTES, ANY);
        long a = story.failOverTo(quota).joins("a", "orders");
        Story other = Story.begun();
        other.joins("b", "orders");
        other.settle().failOverTo(quota);
        story.leaves("a", a, true);

        assertThat(join("restarted", "orders").result()).isInstanceOf(Decision.Accepted.class);
    }

    private Decision<Assignment> join(String member, String... topics) {
        return story.core().join(story.hello(member, 0, topics), story.now());
    }

    private static List<ErrorCode> errors(Decision<List<OffsetResult>> decision) {
        return ((Decision.Accepted<List<OffsetResult>>) decision.result())
                .value().stream()
                        .flatMap(result -> result.error().stream())
                        .map(FlotillaError::code)
                        .toList();
    }

    private static void assertRejected(Decision<?> decision, String message) {
        assertThat(Story.refusal(decision).code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(Story.refusal(decision).message()).contains(message);
    }
}
