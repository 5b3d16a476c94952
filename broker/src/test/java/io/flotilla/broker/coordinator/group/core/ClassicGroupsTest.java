package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.code;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Failed;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Joined;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Synced;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSettings;
import io.flotilla.broker.coordinator.group.core.classic.ClassicState;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.Generation;
import io.flotilla.broker.coordinator.group.core.request.ClassicView;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClassicGroupsTest extends ClassicClients {
    @Test
    void aFollowerGetsItsAssignmentOnlyAfterTheLeadersSync() {
        stable("a");
        long b = join("b", "", null, "range");
        assertThat(heartbeat("a", 1)).isEqualTo(ErrorCode.REBALANCE_IN_PROGRESS);
        Joined leader = joined(join("a", "a", null, "range"));
        assertThat(leader.generation().members()).hasSize(2);
        assertThat(joined(b).generation().members()).isEmpty();

        long follower = sync("b", 2);
        assertThat(group.responses).doesNotContainKey(follower);
        sync("a", 2, "a", "b");

        assertThat(assignment(follower)).isEqualTo("for b");
    }

    @Test
    void aStableGenerationSurvivesAFailoverAndAnIncompleteOneDoesNot() {
        stable("a");
        join("b", "", null, "range");
        join("a", "a", null, "range");

        group.failOver();

        assertThat(error(sync("b", 2))).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(error(sync("a", 2, "a", "b"))).isEqualTo(ErrorCode.ILLEGAL_GENERATION);
        assertThat(assignment(sync("a", 1))).isEqualTo("for a");
    }

    @Test
    void aMemberThatHeartbeatsButDoesNotRejoinIsRemovedAfterTheRebalanceTimeout() {
        stable("a");
        long b = join("b", "", null, "range");
        for (int ms = 5_000; ms < REBALANCE_MS; ms += 5_000) {
            group.after(5_000);
            heartbeat("a", 1);
        }
        assertThat(group.responses).doesNotContainKey(b);

        group.after(5_000);

        assertThat(joined(b).generation().leader()).isEqualTo("b");
        assertThat(heartbeat("a", 1)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void followersSyncFailsWhenTheLeaderNeverSyncs() {
        stable("a");
        join("b", "", null, "range");
        join("a", "a", null, "range");
        long follower = sync("b", 2);

        group.after(SESSION_MS);

        assertThat(error(follower)).isEqualTo(ErrorCode.REBALANCE_IN_PROGRESS);
    }

    @Test
    void groupSelectsAProtocolThatAllMembersSupport() {
        join("a", "", null, "sticky", "range");
        assertThat(error(join("c", "", null, "other"))).isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
        long b = join("b", "", null, "range");
        join("a", "a", null, "sticky", "range");

        assertThat(joined(b).generation().protocol()).isEqualTo("range");
    }

    @Test
    void onlyMembersOfTheCurrentGenerationCommit() {
        stable("a");
        join("b", "", null, "range");
        group.commits("a", 1, GroupFixture.offset("orders", 0, 5));
        join("a", "a", null, "range");

        assertThat(Stream.of(commit("a", 1), commit("a", 2), commit("", -1)))
                .containsExactly(
                        ErrorCode.ILLEGAL_GENERATION, ErrorCode.REBALANCE_IN_PROGRESS, ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(group.committed("orders", 0)).isEqualTo(5);
    }

    @Test
    void unconvertibleClassicGroupAcceptsANativeMemberOnlyOnceEmptyAndKeepsItsOffsets() {
        stable("a");
        group.commits("a", 1, GroupFixture.offset("orders", 0, 5));
        assertThat(GroupFixture.rejection(group.core().join(group.joinParams("n", 0, "orders"), group.now()))
                        .code())
                .isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);

        group.after(SESSION_MS).joins("n", "orders");

        assertThat(error(join("b", "", null, "range"))).isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
        assertThat(group.failOver().described().classic()).isEmpty();
        assertThat(group.committed("orders", 0)).isEqualTo(5);
    }

    @Test
    void emptyGroupExpiresAndReleasesItsQuota() {
        GroupQuota quota = GroupQuota.of(10, 3_000, 1_000);
        group.failOverTo(quota);
        stable("a");
        assertThat(error(join("b", "", null, "range"))).isEqualTo(ErrorCode.POLICY_VIOLATION);

        group.after(TimeUnit.DAYS.toMillis(8));

        assertThat(group.core().snapshot()).isEmpty();
        assertThat(List.of(quota.groups().used(), quota.memberBytes().used())).containsOnly(0L);
    }

    @Test
    void pendingMemberIdDoesNotPreventGroupDeletion() {
        GroupQuota quota = GroupQuota.unlimited();
        group.failOverTo(quota);
        join("pending", "", null, "range");

        group.apply(group.core().delete(GroupFixture.GROUP));

        assertThat(group.core().snapshot()).isEmpty();
        assertThat(quota.memberBytes().used()).isZero();
        assertThat(error(join("", "pending", null, "range"))).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @ParameterizedTest
    @CsvSource({"5000, 20000", "15000, 15000"})
    void eachNewMemberRestartsTheInitialDelayUpToTheRebalanceTimeout(int secondJoinMs, int waitMs) {
        group.core().configure(GroupFixture.settings(20_000, ClassicSettings.DEFAULTS));
        long a = join("a", "", null, "range");
        group.after(secondJoinMs);
        join("b", "", null, "range");

        assertThat(group.after(waitMs - 1).responses).doesNotContainKey(a);
        group.after(1);
        assertThat(members(a)).containsExactly("a", "b");

        leave(dynamic("b"));
        assertThat(members(join("a", "a", null, "range")))
                .as("a later rebalance has no delay")
                .containsExactly("a");
    }

    @ParameterizedTest
    @CsvSource({"joins, 3", "leaves, 2", "expires, 2"})
    void rebalanceWaitsForAClientThatWasGivenAMemberId(String outcome, int members) {
        GroupQuota quota = GroupQuota.unlimited();
        group.failOverTo(quota);
        stable("a");
        long request = join("pending", "", null, "range");
        assertThat(group.responses.get(request)).isEqualTo(new ClassicResponse.MemberIdRequired("pending"));
        join("b", "", null, "range");
        long a = join("a", "a", null, "range");
        assertThat(group.after(SESSION_MS - 1).responses).doesNotContainKey(a);

        switch (outcome) {
            case "joins" -> join("", "pending", null, "range");
            case "leaves" -> assertThat(leave(dynamic("pending"))).containsExactly("");
            default -> group.after(1);
        }

        assertThat(members(a)).hasSize(members);
        group.after(SESSION_MS);
        assertThat(quota.memberBytes().used()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"b, '', STABLE", "b, more topics, ASSIGNING", "a, '', ASSIGNING"})
    void rejoinStartsARebalanceIfItIsTheLeadersOrChangesTheSubscription(String id, String sent, GroupState state) {
        stablePair(null);
        metadata = ByteString.copyFromUtf8(sent);

        long request = join("", id, null, "range");

        assertThat(group.state()).isEqualTo(state);
        assertThat(group.responses.containsKey(request)).isEqualTo(state == GroupState.STABLE);
        assertThat(generation().members())
                .filteredOn(member -> member.id().equals(id))
                .extracting(member -> member.metadata("range"))
                .containsExactly(metadata);
    }

    @Test
    void repeatedRequestsEndTheParkedOnesAndStartNoRebalance() {
        stable("a");
        long firstJoin = join("b", "", null, "range");
        join("", "b", null, "range");
        assertThat(error(firstJoin)).isEqualTo(ErrorCode.REBALANCE_IN_PROGRESS);
        join("", "a", null, "range");
        assertThat(members(join("", "a", null, "range"))).containsExactly("a", "b");
        assertThat(members(join("", "b", null, "range"))).isEmpty();

        long firstSync = sync("b", 2);
        long secondSync = sync("b", 2);
        sync("a", 2, "a", "b");

        assertThat(error(firstSync)).isEqualTo(ErrorCode.REBALANCE_IN_PROGRESS);
        assertThat(assignment(secondSync)).isEqualTo("for b");
    }

    @Test
    void waitingForAResponseDoesNotCountAgainstTheSession() {
        stable("a");
        join("b", "", null, "range");
        group.after(SESSION_MS - 1);
        join("", "a", null, "range");
        group.after(SESSION_MS - 1);
        sync("b", 2);
        assertThat(code(group.core().heartbeatClassic(GROUP, dynamic("a"), 2, group.now())))
                .isEmpty();
        group.after(SESSION_MS - 1);
        sync("a", 2, "a", "b");

        assertThat(group.after(SESSION_MS - 1).described().members()).hasSize(2);
        assertThat(group.after(1).state()).isEqualTo(GroupState.EMPTY);
    }

    @Test
    void aMemberThatHeartbeatsButDoesNotSyncIsRemovedAfterTheRebalanceTimeout() {
        stable("a");
        join("b", "", null, "range");
        join("", "a", null, "range");
        sync("a", 2, "a", "b");

        heartbeatForTheRebalanceTimeout(2, "a", "b");

        assertThat(heartbeat("b", 2)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(heartbeat("a", 2)).isEqualTo(ErrorCode.REBALANCE_IN_PROGRESS);
    }

    @Test
    void lastLeaveEndsTheGenerationAndStartsTheRetentionOfTheOffsets() {
        group.commits("", 0, GroupFixture.offset("orders", 0, 5));
        sessionMs = 1_800_000;
        stable("a");
        group.after(1_200_000);

        leave(dynamic("a"));

        assertThat(group.failOver().state()).isEqualTo(GroupState.EMPTY);
        assertThat(generation())
                .isEqualTo(new Generation(
                        "consumer", 2, "", "", List.of(), group.now().wallMs()));
        assertThat(group.after(TimeUnit.DAYS.toMillis(7) - 1).committed("orders", 0))
                .isEqualTo(5);
        assertThat(group.after(1).core().contains(GROUP)).isFalse();
    }

    @Test
    void aGroupWithMembersKeepsItsOffsetsPastTheRetention() {
        group.commits("", 0, GroupFixture.offset("orders", 0, 5));
        sessionMs = 1_800_000;
        stable("a");

        for (int beat = 0; beat < 8 * 24 * 3; beat++) {
            group.after(1_200_000).core().heartbeatClassic(GROUP, dynamic("a"), 1, group.now());
        }

        assertThat(group.committed("orders", 0)).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"connect, range", "consumer, sticky"})
    void syncForAnotherProtocolIsRejected(String type, String protocol) {
        stable("a");

        long request = sync(new ClassicSync(dynamic("a"), 1, Optional.of(type), Optional.of(protocol), Map.of()));

        assertThat(error(request)).isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }

    @Test
    void groupSelectsTheProtocolThatMostMembersPrefer() {
        join("a", "", null, "range", "sticky");
        join("b", "", null, "sticky", "range");
        join("c", "", null, "sticky", "range");

        assertThat(joined(join("", "a", null, "range", "sticky")).generation().protocol())
                .isEqualTo("sticky");
    }

    @Test
    void fullGroupRejectsOnlyNewMembers() {
        stable("a");
        group.core().configure(GroupFixture.settings(0, new ClassicSettings(6_000, 60_000, 1)));

        assertThat(error(join("b", "", null, "range"))).isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);
        assertThat(members(join("", "a", null, "range"))).containsExactly("a");
    }

    @Test
    void subscriptionsAndAssignmentsTogetherMustFitInOneRecord() {
        ByteString third = ByteString.copyFrom(new byte[ClassicSettings.GROUP_BYTES_MAX / 3]);
        metadata = third;
        join("a", "", null, "range");
        sync(new ClassicSync(dynamic("a"), 1, Optional.empty(), Optional.empty(), Map.of("a", third)));
        assertThat(error(join("b", "", null, "range"))).isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);

        join("", "a", null, "range");
        var larger =
                new ClassicSync(dynamic("a"), 2, Optional.empty(), Optional.empty(), Map.of("a", third.concat(third)));
        assertThat(error(sync(larger))).isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);
        var same = new ClassicSync(dynamic("a"), 2, Optional.empty(), Optional.empty(), Map.of("a", third));
        assertThat(group.responses.get(sync(same))).isInstanceOf(Synced.class);

        metadata = third.concat(third);
        assertThat(error(join("", "a", null, "range"))).isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);
    }

    @ParameterizedTest
    @CsvSource({
        "5999, 8, INVALID_SESSION_TIMEOUT",
        "1800001, 8, INVALID_SESSION_TIMEOUT",
        "6000, 0, INCONSISTENT_GROUP_PROTOCOL",
        "6000, 1025, INVALID_REQUEST",
        "6000, 1024,"
    })
    void sessionTimeoutAndProtocolTypeAreLimited(int timeoutMs, int typeBytes, ErrorCode expected) {
        sessionMs = timeoutMs;
        protocolType = "t".repeat(typeBytes);

        long request = join("a", "", null, "range");

        assertThat(group.responses.get(request) instanceof Failed ? error(request) : null)
                .isEqualTo(expected);
        assertThat(group.core().contains(GROUP)).isEqualTo(expected == null);
    }

    @Test
    void requestsOfAnUnknownMemberCreateNoGroup() {
        assertThat(error(join("", "a", null, "range"))).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(error(sync("a", 1))).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(heartbeat("a", 1)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(leave(dynamic("a"))).containsExactly("UNKNOWN_MEMBER_ID");
        assertThat(code(group.core().leaveClassic("", List.of(dynamic("a")), group.now())))
                .isEqualTo("INVALID_GROUP_ID");
        assertThat(group.log).isEmpty();

        group.failOverTo(GroupQuota.of(0, Long.MAX_VALUE, 0));
        assertThat(error(join("a", "", null, "range"))).isEqualTo(ErrorCode.POLICY_VIOLATION);
    }

    @Test
    void offsetsAreNotDeletedWhileTheMembersMayUseThem() {
        group.commits("", 0, GroupFixture.offset("orders", 0, 5));
        var orders = List.of(GroupFixture.partitions("orders", 0));
        stable("a");
        assertThat(GroupFixture.codes(group.core().deleteOffsets(GROUP, orders)))
                .as("the subscription is unreadable")
                .containsExactly("GROUP_SUBSCRIBED_TO_TOPIC");
        assertThat(code(group.core().delete(GROUP))).isEqualTo("NON_EMPTY_GROUP");

        leave(dynamic("a"));
        protocolType = "connect";
        join("worker", "", null, "range");
        assertThat(code(group.core().deleteOffsets(GROUP, orders))).isEqualTo("NON_EMPTY_GROUP");
        assertThat(GroupFixture.accepted(group.core().list(Set.of()))
                        .getFirst()
                        .classic()
                        .orElseThrow())
                .extracting(ClassicView::state, view -> view.generation().protocolType())
                .containsExactly(ClassicState.COMPLETING_REBALANCE, "connect");
    }

    @Test
    void aTransactionMayCommitDuringARebalanceButNotForAnOldGeneration() {
        stable("a");
        join("", "a", null, "range");

        assertThat(Stream.of(1, 2)
                        .map(generation -> code(group.core()
                                .commit(
                                        OffsetCommit.ofKafka(
                                                GROUP,
                                                "a",
                                                Optional.empty(),
                                                generation,
                                                List.of(GroupFixture.offset("orders", 0, 5))),
                                        new TransactionRef(7, 0, 1),
                                        group.now()))))
                .containsExactly("ILLEGAL_GENERATION", "");
    }

    @Test
    void aMemberThatDoesNotFindTheNewCoordinatorExpires() {
        stable("a");

        assertThat(group.failOver().after(SESSION_MS - 1).state()).isEqualTo(GroupState.STABLE);
        assertThat(group.after(1).state()).isEqualTo(GroupState.EMPTY);
    }

    @Test
    void assignmentsCountAgainstTheQuotaUntilTheirMemberLeaves() {
        GroupQuota quota = GroupQuota.unlimited();
        group.failOverTo(quota);
        join("a", "", null, "range");
        long unassigned = quota.memberBytes().used();

        sync("a", 1, "a");
        assertThat(quota.memberBytes().used()).isGreaterThan(unassigned);
        leave(dynamic("a"));
        assertThat(quota.memberBytes().used()).isZero();
    }

    @Test
    void aMemberIdThatWasHandedOutOutlivesTheExpiryOfAnotherMember() {
        stable("a");
        group.after(SESSION_MS - 1);
        join("pending", "", null, "range");
        group.after(1);

        assertThat(members(join("", "pending", null, "range"))).containsExactly("pending");
    }
}
