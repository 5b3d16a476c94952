package io.flotilla.broker.coordinator.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.classic.ClassicResponse.Joined;
import io.flotilla.broker.coordinator.group.core.classic.MemberIdentity;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClassicStaticMembersTest extends ClassicClients {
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
    void aStaticMemberThatDoesNotRejoinStaysInTheGenerationButDoesNotLeadIt() {
        join("a", "", "pod-0", "range");
        sync("a", 1, "a");
        long b = join("b", "", null, "range");

        heartbeatForTheRebalanceTimeout(1, "a");

        assertThat(joined(b).generation().leader()).isEqualTo("b");
        assertThat(members(b)).containsExactly("a", "b");
    }

    @Test
    void aRestartedStaticFollowerCausesNoRebalance() {
        stablePair("pod-0");

        Joined restarted = joined(join("new", "", "pod-0", "range"));

        assertThat(restarted.skipAssignment()).isFalse();
        assertThat(restarted.generation().members()).isEmpty();
        assertThat(generation().leader()).isEqualTo("a");
        assertThat(assignment(sync("new", 2))).isEqualTo("for b");
    }

    @Test
    void aRestartedStaticLeaderLeadsTheNextGeneration() {
        join("old", "", "pod-0", "range");
        join("b", "", null, "range");

        assertThat(joined(join("new", "", "pod-0", "range")).generation().leader())
                .isEqualTo("new");
    }

    @Test
    void aRestartedStaticLeaderThatCannotSkipTheAssignmentIsNotToldThatItLeads() {
        join("old", "", "pod-0", "sticky", "range");
        sync("old", 1, "old");
        canSkipAssignment = false;

        Joined restarted = joined(join("new", "", "pod-0", "sticky", "range"));

        assertThat(restarted.generation().leader()).isEqualTo("old");
        assertThat(restarted.skipAssignment()).isFalse();
        assertThat(joined(join("newer", "", "pod-0", "range")).generation().id())
                .as("another protocol")
                .isEqualTo(2);
    }

    @Test
    void parkedRequestsFailWhenTheirMemberIsReplacedOrRemoved() {
        stable("a");
        long replaced = join("old", "", "pod-0", "range");
        join("new", "", "pod-0", "range");
        assertThat(error(replaced)).isEqualTo(ErrorCode.FENCED_INSTANCE_ID);
        join("", "a", null, "range");
        long removed = sync("new", 2);

        assertThat(leave(new MemberIdentity("old", Optional.of("pod-0")), dynamic("x"), dynamic("new")))
                .containsExactly("FENCED_INSTANCE_ID", "UNKNOWN_MEMBER_ID", "");

        assertThat(error(removed)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(error(sync("a", 2, "a"))).isEqualTo(ErrorCode.REBALANCE_IN_PROGRESS);
    }
}
