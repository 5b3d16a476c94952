package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.accepted;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.code;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.ConsumerHeartbeat;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PollingMembersTest {
    private final GroupFixture group = GroupFixture.create();

    @Test
    void aPartitionMovesOnlyAfterItsOwnerReportsThatItRevokedIt() {
        int epoch = ownsBills("a");
        int other = accepted(poll("b", 0, null)).memberEpoch();
        group.settle();

        List<Integer> kept = partitions(poll("a", epoch, null));
        assertThat(kept).hasSize(1);
        assertThat(partitions(poll("b", other, null))).isEmpty();

        poll("a", epoch, kept);
        assertThat(partitions(poll("b", other, null))).hasSize(1).doesNotContainAnyElementsOf(kept);
    }

    @Test
    void heartbeatWithoutOwnedPartitionsIsNotARevocationAfterFailover() {
        int epoch = ownsBills("a");
        int other = accepted(poll("b", 0, null)).memberEpoch();
        group.settle();
        poll("a", epoch, null);

        group.failOver();
        poll("a", epoch, null);

        assertThat(partitions(poll("b", other, null))).isEmpty();
    }

    @Test
    void commitWithTheLastReceivedEpochSucceedsAfterAnotherMemberJoins() {
        int epoch = ownsBills("a");

        group.joins("native", "orders");
        group.settle().commitsAsKafka("a", epoch, GroupFixture.offset("bills", 0, 7));

        assertThat(group.committed("bills", 0)).isEqualTo(7);
    }

    @Test
    void memberThatMissedAnEpochBumpCanStillCommitAndGetsTheAssignmentAgain() {
        int epoch = ownsBills("a");
        group.joins("native", "orders");
        group.settle();

        Assignment lost = accepted(poll("a", epoch, null));

        group.commitsAsKafka("a", epoch, GroupFixture.offset("bills", 0, 7));

        assertThat(group.committed("bills", 0)).isEqualTo(7);
        assertThat(lost.memberEpoch()).isGreaterThan(epoch);
        assertThat(accepted(poll("a", epoch, List.of(0, 1)))).isEqualTo(lost);
    }

    @Test
    void aCommitOfThePreviousEpochDoesNotOverwriteTheNextOwnersOffset() {
        int epoch = ownsBills("a");
        int other = accepted(poll("b", 0, null)).memberEpoch();
        group.settle();
        int next =
                accepted(poll("a", epoch, partitions(poll("a", epoch, null)))).memberEpoch();
        int moved = partitions(poll("b", other, null)).get(0);

        group.failOver()
                .commitsAsKafka(
                        "a", epoch, GroupFixture.offset("bills", moved, 7), GroupFixture.offset("bills", 1 - moved, 7));
        assertThat(group.committed("bills", moved)).isEqualTo(-1);
        assertThat(group.committed("bills", 1 - moved)).isEqualTo(7);

        group.commitsAsKafka("a", next, GroupFixture.offset("bills", moved, 8));
        assertThat(group.committed("bills", moved)).as("as in Kafka").isEqualTo(8);
    }

    @Test
    void anAdminClientRemovesANativeMemberAndItsStreamEnds() {
        long stream = group.joins("native", "orders");

        group.apply(group.core()
                .leaveClassic(
                        GroupFixture.GROUP, List.of(new MemberIdentity("native", Optional.empty())), group.now()));

        assertThat(group.ended.get(stream).code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(group.failOver().state()).isEqualTo(GroupState.EMPTY);
    }

    @Test
    void longIdsCountAgainstTheQuota() {
        GroupQuota quota = GroupQuota.of(10, 20_000, 1_000);
        group.failOverTo(quota);

        assertThat(GroupFixture.rejection(poll("m".repeat(5_000), 0, null)).code())
                .isEqualTo(ErrorCode.POLICY_VIOLATION);
        accepted(poll("m".repeat(2_000), 0, null));
        assertThat(quota.memberBytes().used()).isGreaterThan(12_000);

        group.after(GroupSettings.KAFKA_SESSION_TIMEOUT_MS);
        assertThat(quota.memberBytes().used()).isZero();
    }

    @Test
    void anInstanceIdIsReleasedOnlyByLeavingAndKeepsItsPartitions() {
        ownsBills("static-1");
        assertThat(GroupFixture.rejection(poll("static-2", 0, null)).code())
                .isEqualTo(ErrorCode.UNRELEASED_INSTANCE_ID);

        poll("static-1", ConsumerHeartbeat.LEAVE_TEMPORARILY, null);

        assertThat(partitions(poll("static-2", 0, null))).containsExactly(0, 1);
    }

    @Test
    void aMemberExpiresAfterItsSessionTimeoutAndNoEarlier() {
        ownsBills("a");

        assertThat(group.after(44_999).state()).isEqualTo(GroupState.STABLE);
        assertThat(group.after(1).state()).isEqualTo(GroupState.EMPTY);
    }

    @Test
    void groupConfigsApplyFromTheNextHeartbeatWithoutARebalance() {
        int epoch = ownsBills("a");
        group.topics.configure(
                GroupFixture.GROUP,
                Map.of("consumer.session.timeout.ms", "120000", "consumer.heartbeat.interval.ms", "50000"));
        group.topicsChanged();

        Assignment next = accepted(poll("a", epoch, null));

        assertThat(next.memberEpoch()).isEqualTo(epoch);
        assertThat(next.heartbeatIntervalMs()).isEqualTo(50_000);
        assertThat(group.failOver().after(119_999).state()).isEqualTo(GroupState.STABLE);
        assertThat(group.after(1).state()).isEqualTo(GroupState.EMPTY);
        assertThat(accepted(poll("b", 0, null)).sessionTimeoutMs()).isEqualTo(120_000);
    }

    @Test
    void firstMemberGetsItsPartitionsAtOnceAndInEveryResponseUntilItConfirmsThem() {
        group.core().configure(GroupSettings.defaults());
        group.commits("", 0, GroupFixture.offset("bills", 0, 7));
        assertThat(partitions(poll("a", 0, null))).containsExactly(0, 1);

        assertThat(accepted(poll("a", 1, null)).isConfirmed()).isFalse();
        assertThat(accepted(poll("a", 1, List.of(0, 1))).isConfirmed()).isTrue();
        group.failOver();
        assertThat(accepted(poll("a", 1, null)).isConfirmed())
                .as("a response may have been lost")
                .isFalse();
        assertThat(accepted(poll("a", 1, null)).isConfirmed()).isTrue();
    }

    @Test
    void heartbeatsAreMoreFrequentDuringARebalance() {
        int epoch = ownsBills("a");
        assertThat(accepted(poll("a", epoch, null)).heartbeatIntervalMs()).isEqualTo(3_000);

        assertThat(accepted(poll("b", 0, null)).heartbeatIntervalMs()).isLessThan(3_000);
        group.settle();
        assertThat(accepted(poll("a", epoch, null)).heartbeatIntervalMs()).isLessThan(3_000);
    }

    @Test
    void heartbeatNeedsTheEpochOfAPollingMemberThatHasNotLeft() {
        int epoch = ownsBills("static-1");
        int streaming = group.epoch(group.joins("native", "orders"));

        assertThat(code(poll("x", epoch, null))).isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(code(poll("native", streaming, null))).isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(code(poll("static-1", epoch + 5, null))).isEqualTo("FENCED_MEMBER_EPOCH");
        poll("static-1", ConsumerHeartbeat.LEAVE_TEMPORARILY, null);
        assertThat(code(poll("static-1", epoch, null))).isEqualTo("FENCED_MEMBER_EPOCH");
        poll("static-1", ConsumerHeartbeat.LEAVE, null);
        assertThat(group.described().members()).hasSize(1);
    }

    @Test
    void patternIsValidatedKeptWhileOmittedAndRemovedByAnEmptyOne() {
        assertThat(code(poll("a", 0, null, "("))).isEqualTo("INVALID_REGULAR_EXPRESSION");
        int epoch = ownsBills("a");
        assertThat(code(poll("a", epoch, null, "("))).isEqualTo("INVALID_REGULAR_EXPRESSION");

        poll("a", epoch, null, "ord.*");
        poll("a", epoch, null);
        assertThat(group.described().members().getFirst().subscription().regex())
                .contains("ord.*");

        poll("a", epoch, null, "");
        assertThat(group.described().members().getFirst().subscription()).isEqualTo(GroupFixture.names("bills"));
    }

    @Test
    void widerSubscriptionMustFitInTheQuota() {
        group.failOverTo(GroupQuota.of(1, GroupUsage.MEMBER_BYTES + 3 * GroupUsage.PARTITION_BYTES, 0));

        assertThat(code(poll("a", ownsBills("a"), null, ".*"))).isEqualTo("POLICY_VIOLATION");
    }

    private int ownsBills(String member) {
        int epoch = accepted(poll(member, 0, null)).memberEpoch();
        group.settle();
        return accepted(poll(member, epoch, partitions(poll(member, epoch, null))))
                .memberEpoch();
    }

    private Decision<Assignment> poll(String member, int epoch, List<Integer> owned) {
        return poll(member, epoch, owned, null);
    }

    private Decision<Assignment> poll(String member, int epoch, List<Integer> owned, String regex) {
        Optional<String> instance = Optional.of("pod").filter(id -> member.startsWith("static"));
        var heartbeat = new ConsumerHeartbeat(
                GroupFixture.GROUP,
                member,
                epoch,
                new ConsumerHeartbeat.Options(instance, Optional.empty(), "", 0, "client", "host"),
                Optional.of(List.of("bills")).filter(topics -> epoch == 0),
                Optional.ofNullable(regex),
                Optional.ofNullable(owned)
                        .map(list -> List.of(GroupFixture.partitions("bills", list.toArray(Integer[]::new)))));
        return group.apply(group.core().poll(heartbeat, group.now()));
    }

    private static List<Integer> partitions(Decision<Assignment> decision) {
        return accepted(decision).topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }
}
