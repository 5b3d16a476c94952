package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.group.core.classic.ClassicJoin;
import io.flotilla.broker.coordinator.group.core.classic.ClassicMember;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Failed;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Joined;
import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Synced;
import io.flotilla.broker.coordinator.group.core.classic.ClassicSync;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClassicGroupsTest {
    private static final int SESSION_MS = 10_000;
    private static final int REBALANCE_MS = 30_000;

    private final GroupFixture group = GroupFixture.create();
    private long requests = 1_000;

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
    void aRestartedStaticLeaderKeepsItsAssignmentAndFencesTheOldProcess() {
        join("old", "", "pod-0", "range");
        sync("old", 1, "old");

        Joined restarted = joined(join("new", "", "pod-0", "range"));
        group.failOver();

        assertThat(restarted.skipAssignment()).isTrue();
        assertThat(assignment(sync("new", 1))).isEqualTo("for old");
        var old = new MemberIdentity("old", Optional.of("pod-0"));
        assertThat(GroupFixture.rejection(group.core().heartbeatClassic(GroupFixture.GROUP, old, 1, group.now()))
                        .code())
                .isEqualTo(ErrorCode.FENCED_INSTANCE_ID);
    }

    @Test
    void aStaticMemberThatRestartsDuringARebalanceIsNotFencedByAFailover() {
        join("old", "", "pod-0", "range");
        sync("old", 1, "old");
        join("b", "", null, "range");
        assertThat(joined(join("new", "", "pod-0", "range")).generation().id()).isEqualTo(2);

        group.failOver();

        assertThat(staticHeartbeat("new", 2)).isEqualTo(ErrorCode.ILLEGAL_GENERATION);
        assertThat(staticHeartbeat("old", 1)).isEqualTo(ErrorCode.FENCED_INSTANCE_ID);
        assertThat(joined(join("", "new", "pod-0", "range")).generation().leader())
                .isEqualTo("new");
    }

    @Test
    void aStaticMemberThatWasRemovedAndJoinedAgainIsNotFencedByAFailover() {
        stable("a");
        join("old", "", "pod-0", "range");
        join("a", "a", null, "range");
        sync("a", 2, "a", "old");
        group.apply(group.core()
                .leaveClassic(GroupFixture.GROUP, List.of(new MemberIdentity("", Optional.of("pod-0"))), group.now()));
        long again = join("new", "", "pod-0", "range");
        join("a", "a", null, "range");
        assertThat(joined(again).generation().id()).isEqualTo(3);

        group.failOver();

        assertThat(staticHeartbeat("new", 3)).isEqualTo(ErrorCode.ILLEGAL_GENERATION);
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

    private void stable(String id) {
        join(id, "", null, "range");
        sync(id, 1, id);
    }

    private long join(String newId, String id, String instance, String... protocols) {
        var member = new ClassicMember(
                id,
                Optional.ofNullable(instance),
                new ClassicMember.Client("client", "host"),
                SESSION_MS,
                REBALANCE_MS,
                Stream.of(protocols)
                        .map(name -> new ClassicMember.Protocol(name, ByteString.EMPTY))
                        .toList(),
                ByteString.EMPTY);
        var join = new ClassicJoin("consumer", member, newId, newId.equals("pending"), true);
        return sent(group.core().joinClassic(GroupFixture.GROUP, join, ++requests, group.now()));
    }

    private long sync(String id, int generation, String... assignees) {
        Map<String, ByteString> assignments = new TreeMap<>();
        Stream.of(assignees).forEach(each -> assignments.put(each, ByteString.copyFromUtf8("for " + each)));
        var sync = new ClassicSync(
                new MemberIdentity(id, Optional.empty()), generation, Optional.empty(), Optional.empty(), assignments);
        return sent(group.core().syncClassic(GroupFixture.GROUP, sync, ++requests, group.now()));
    }

    private long sent(Decision<Optional<ClassicResponse>> decision) {
        if (group.apply(decision).result() instanceof Decision.Accepted<Optional<ClassicResponse>> accepted) {
            accepted.value().ifPresent(response -> group.responses.put(requests, response));
        } else {
            group.responses.put(requests, new Failed(GroupFixture.rejection(decision)));
        }
        return requests;
    }

    private ErrorCode heartbeat(String id, int generation) {
        var member = new MemberIdentity(id, Optional.empty());
        return GroupFixture.rejection(
                        group.core().heartbeatClassic(GroupFixture.GROUP, member, generation, group.now()))
                .code();
    }

    private ErrorCode staticHeartbeat(String id, int generation) {
        var member = new MemberIdentity(id, Optional.of("pod-0"));
        return GroupFixture.rejection(
                        group.core().heartbeatClassic(GroupFixture.GROUP, member, generation, group.now()))
                .code();
    }

    private ErrorCode commit(String id, int generation) {
        return GroupFixture.rejection(group.commits(id, generation, GroupFixture.offset("orders", 0, 9)))
                .code();
    }

    private Joined joined(long request) {
        return (Joined) group.responses.get(request);
    }

    private String assignment(long request) {
        return ((Synced) group.responses.get(request)).assignment().toStringUtf8();
    }

    private ErrorCode error(long request) {
        return ((Failed) group.responses.get(request)).error().code();
    }
}
