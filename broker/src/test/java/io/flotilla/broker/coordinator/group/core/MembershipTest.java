package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.asInstance;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.code;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.matching;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.names;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.owning;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.partitions;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.preferring;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.rejection;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest;
import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription.Member;
import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.Heartbeat;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembershipTest {
    private final GroupFixture group = GroupFixture.create();

    @Test
    void firstMemberIsAssignedAllPartitions() {
        long a = group.joins("a", "orders", "bills");
        assertThat(group.assigned(a)).isEmpty();
        assertThat(group.state()).isEqualTo(GroupState.ASSIGNING);
        group.settle();
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1, 2] bills[0, 1]");
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
    }

    @Test
    void firstAssignmentWaitsForTheInitialRebalanceDelay() {
        GroupFixture slow = new GroupFixture(GroupSettings.defaults()).with("orders", 3);
        long a = slow.joins("a", "orders");
        slow.after(100);
        long b = slow.joins("b", "orders");
        slow.after(99);
        assertThat(slow.state()).isEqualTo(GroupState.ASSIGNING);
        slow.after(1);
        assertThat(slow.assigned(a)).isEqualTo("orders[0, 2]");
        assertThat(slow.assigned(b)).isEqualTo("orders[1]");
        assertThat(slow.state()).isEqualTo(GroupState.STABLE);
    }

    @Test
    void newMemberGetsOnlyTheRevokedPartitions() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        long b = group.joins("b", "orders");
        group.settle();
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1]");
        assertThat(group.assigned(b)).isEmpty();
        assertThat(group.state()).isEqualTo(GroupState.RECONCILING);
        group.reports("a", a);
        assertThat(group.assigned(b)).isEqualTo("orders[2]");
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
        assertThat(group.epoch(a)).isEqualTo(group.epoch(b)).isEqualTo(2);
    }

    @Test
    void memberKeepsItsEpochUntilItCompletesRevocation() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        group.joins("b", "orders");
        group.settle();
        assertThat(group.epoch(a)).isEqualTo(1);
        group.reports("a", a, partitions("orders", 0, 1, 2));
        assertThat(group.state()).isEqualTo(GroupState.RECONCILING);
        group.reports("a", a);
        assertThat(group.epoch(a)).isEqualTo(2);
    }

    /** The heartbeat omits the partition only because it was sent before the member received its assignment. */
    @Test
    void heartbeatThatRacesWithAnAssignmentIsNotARevocation() {
        long a = group.joins("a", "orders");
        group.settle();
        long b = group.joins("b", "orders");
        group.settle();
        group.reports("a", a, new NamedPartitions[0]);
        assertThat(group.assigned(b)).isEmpty();
        group.reports("a", a, partitions("orders", 0, 1, 2));
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1]");
        assertThat(group.assigned(b)).isEmpty();
        group.reports("a", a);
        assertThat(group.assigned(b)).isEqualTo("orders[2]");
    }

    @Test
    void reconnectWithinTheGracePeriodCausesNoRebalance() {
        long a = group.joins("a", "orders");
        long b = group.joins("b", "orders");
        group.settle().reports("a", a).reports("b", b);
        int records = group.log.size();
        group.disconnects("a", a).after(1_999);
        long again =
                group.joinsWith(owning(group.joinParams("a", group.epoch(a), "orders"), partitions("orders", 0, 2)));
        group.after(3_000);
        assertThat(group.log).hasSize(records);
        assertThat(group.assigned(again)).isEqualTo("orders[0, 2]");
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
    }

    @Test
    void disconnectedMemberIsRemovedAfterTwoSeconds() {
        long a = group.joins("a", "orders");
        long b = group.joins("b", "orders");
        group.settle().reports("a", a).reports("b", b);
        group.disconnects("a", a).after(1_999).heartbeats("b", b);
        assertThat(group.assigned(b)).isEqualTo("orders[1]");
        group.after(1);
        assertThat(group.assigned(b)).isEqualTo("orders[0, 1, 2]");
        assertThat(rejection(group.core().join(group.joinParams("a", 1, "orders"), group.now()))
                        .code())
                .isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void sessionTimeoutRemovesTheMemberAndEndsItsStream() {
        long a = group.joins("a", "orders");
        group.settle().after(9_000).heartbeats("a", a).after(9_999);
        assertThat(group.described().members()).hasSize(1);
        group.after(1);
        assertThat(group.state()).isEqualTo(GroupState.EMPTY);
        assertThat(group.ended.get(a).code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(group.ended.get(a).message()).contains("10000 ms");
    }

    @Test
    void memberThatDoesNotRevokeWithinTheRebalanceTimeoutIsRemoved() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        long b = group.joins("b", "orders");
        for (int second = 0; second < 300; second += 5) {
            group.heartbeats("a", a).heartbeats("b", b).after(5_000);
        }
        assertThat(group.ended.get(a).message()).contains("300000 ms");
        assertThat(group.assigned(b)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void leaveReassignsPartitionsImmediately() {
        long a = group.joins("a", "orders");
        long b = group.joins("b", "orders");
        group.settle().leaves("a", a, false).settle();
        assertThat(group.assigned(b)).isEqualTo("orders[0, 1, 2]");
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
    }

    @Test
    void rejoinAcceptsThePreviousEpochAndFencesOlderOnes() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        for (String other : new String[] {"b", "c"}) {
            long connection = group.joins(other, "orders");
            group.settle()
                    .reports("a", a)
                    .leaves(other, connection, false)
                    .settle()
                    .reports("a", a);
        }
        int epoch = group.epoch(a);
        group.disconnects("a", a);
        assertThat(rejection(group.core().join(group.joinParams("a", epoch - 2, "orders"), group.now()))
                        .code())
                .isEqualTo(ErrorCode.FENCED_MEMBER_EPOCH);
        long again = group.joinsWith(owning(group.joinParams("a", epoch - 1, "orders"), partitions("orders", 0)));
        assertThat(group.epoch(again)).isEqualTo(epoch);
        assertThat(group.assigned(again)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void newStreamOfAMemberEndsItsOldStream() {
        long first = group.joins("a", "orders");
        long second = group.joins("a", "orders");
        group.settle();
        assertThat(group.ended).containsOnlyKeys(first);
        group.disconnects("a", first).after(3_000);
        assertThat(group.assigned(second)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void staticMemberKeepsItsPartitionsAcrossARestart() {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        long b = group.joins("b", "orders");
        group.settle().reports("a", a).reports("b", b);
        group.disconnects("a", a).after(8_000).heartbeats("b", b);
        long restarted = group.joinsWith(asInstance(group.joinParams("a2", 0, "orders"), "one"));
        assertThat(group.assigned(restarted)).isEqualTo("orders[0, 2]");
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
        assertThat(group.described().members()).hasSize(2);
        assertThat(rejection(group.core().join(asInstance(group.joinParams("a", 1, "orders"), "one"), group.now()))
                        .code())
                .isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void instanceIdOfAConnectedMemberCannotBeTaken() {
        group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        var rejected = group.core().join(asInstance(group.joinParams("b", 0, "orders"), "one"), group.now());
        assertThat(rejection(rejected).code()).isEqualTo(ErrorCode.UNRELEASED_INSTANCE_ID);
        assertThat(rejected.records()).isEmpty();
    }

    @Test
    void instanceIdIsReservedForTheGracePeriodAfterFailover() {
        group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        group.settle().failOver().after(500);
        var rejected = group.core().join(asInstance(group.joinParams("b", 0, "orders"), "one"), group.now());
        assertThat(rejection(rejected).retryAfterMs()).isEqualTo(1_500);
        group.after(1_500);
        long b = group.joinsWith(asInstance(group.joinParams("b", 0, "orders"), "one"));
        assertThat(group.assigned(b)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void staticMemberThatLeftKeepsItsPartitionsUntilItsSessionExpires() {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        long b = group.joins("b", "orders");
        group.settle().reports("a", a).reports("b", b);
        group.leaves("a", a, false).after(9_999).heartbeats("b", b);
        assertThat(group.assigned(b)).isEqualTo("orders[1]");
        group.after(1);
        assertThat(group.assigned(b)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void releasingTheInstanceIdReassignsPartitionsImmediately() {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        long b = group.joins("b", "orders");
        group.settle().leaves("a", a, true).settle();
        assertThat(group.assigned(b)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void failoverCausesNoRebalance() {
        long a = group.joins("a", "orders");
        long b = group.joins("b", "orders");
        group.settle().reports("a", a).reports("b", b);
        int records = group.log.size();
        group.failOver().after(1_900);
        group.joinsWith(owning(group.joinParams("a", group.epoch(a), "orders"), partitions("orders", 0, 2)));
        long again = group.joinsWith(owning(group.joinParams("b", group.epoch(b), "orders"), partitions("orders", 1)));
        group.after(5_000);
        assertThat(group.log).hasSize(records);
        assertThat(group.assigned(again)).isEqualTo("orders[1]");
    }

    @Test
    void memberThatDoesNotReconnectAfterFailoverExpires() {
        long a = group.joins("a", "orders");
        group.settle();
        group.failOver().after(9_999);
        assertThat(group.described().members()).hasSize(1);
        group.after(1);
        assertThat(group.state()).isEqualTo(GroupState.EMPTY);
        assertThat(group.ended).doesNotContainKey(a);
    }

    @Test
    void subscriptionChangeKeepsPartitionsOfRemainingTopics() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        group.subscribes("a", a, names("orders", "bills")).settle();
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1, 2] bills[0, 1]");
        group.reports("a", a).subscribes("a", a, names("bills")).settle();
        assertThat(group.assigned(a)).isEqualTo("bills[0, 1]");
        group.reports("a", a);
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
    }

    @Test
    void regexMatchesNewTopicsButNotInternalOnes() {
        group.with("__consumer_offsets", 4);
        long a = group.joins("a", "orders");
        group.subscribes("a", a, matching(".*s")).settle();
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1, 2] bills[0, 1]");
        group.with("refunds", 1).with("other", 1).settle();
        assertThat(group.assigned(a)).isEqualTo("refunds[0] orders[0, 1, 2] bills[0, 1]");
    }

    @Test
    void addedPartitionsAreAssigned() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        group.topics.extend("orders", 5);
        group.topicsChanged().settle();
        assertThat(group.assigned(a)).isEqualTo("orders[0, 1, 2, 3, 4]");
    }

    @Test
    void partitionsOfADeletedTopicNeedNoRevocation() {
        long a = group.joins("a", "orders", "bills");
        group.settle().reports("a", a);
        group.topics.delete("orders");
        group.topicsChanged().settle();
        assertThat(group.assigned(a)).isEqualTo("bills[0, 1]");
        assertThat(group.state()).isEqualTo(GroupState.STABLE);
    }

    @Test
    void partitionsAddedDuringFailoverAreAssigned() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        group.topics.extend("orders", 4);
        group.failOver().settle();
        long again = group.joinsWith(owning(group.joinParams("a", 1, "orders"), partitions("orders", 0, 1, 2)));
        assertThat(group.assigned(again)).isEqualTo("orders[0, 1, 2, 3]");
    }

    @Test
    void defaultAssignorIsUsedIfNoMemberRequestsOne() {
        group.joins("a", "orders");
        group.settle();
        assertThat(group.described().assignor()).isEqualTo("uniform");
    }

    @Test
    void anEmptyAssignmentIsPendingUntilTheRebalanceIsComplete() {
        long a = group.joins("a", "bills");
        group.settle().reports("a", a);
        long b = group.joins("b", "bills");
        group.settle();
        assertThat(group.assignments.get(b).pending())
                .as("a has not revoked yet")
                .isTrue();
        group.reports("a", a);
        assertThat(group.assignments.get(b).pending()).isFalse();

        long c = group.joins("c", "bills");
        assertThat(group.assignments.get(c).pending()).as("no target yet").isTrue();
        group.settle();
        assertThat(group.assignments.get(c).pending()).isFalse();
        assertThat(group.assigned(c)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a2"})
    void staticMemberThatRestartsWithAnotherSubscriptionIsReassigned(String id) {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        group.settle().reports("a", a).disconnects("a", a);

        long restarted = group.joinsWith(asInstance(group.joinParams(id, 0, "bills"), "one"));
        group.settle().reports(id, restarted).reports(id, restarted);

        assertThat(group.assigned(restarted)).isEqualTo("bills[0, 1]");
        assertThat(group.epoch(restarted)).isEqualTo(2);
        assertThat(group.after(9_999).state()).isEqualTo(GroupState.STABLE);
        assertThat(group.after(1).core().delete(GroupFixture.GROUP).deletions())
                .containsExactly(new Decision.Deletion(GroupFixture.GROUP, 0, true));
    }

    @Test
    void memberThatTakesAReleasedInstanceIdRemovesItsOwner() {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        group.joins("b", "orders");
        group.settle().leaves("a", a, false);
        assertThat(code(group.core().join(asInstance(group.joinParams("b", 2, "orders"), "one"), group.now())))
                .isEqualTo("INVALID_REQUEST");

        long b = group.joinsWith(asInstance(group.joinParams("b", 0, "orders"), "one"));

        assertThat(group.settle().assigned(b)).isEqualTo("orders[0, 1, 2]");
    }

    @Test
    void staticMemberThatLeavesReleasesWhatItWasRevokingAndGetsAFullSession() {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        group.settle().reports("a", a).after(5_000);
        long b = group.joins("b", "orders");

        group.settle().leaves("a", a, false);

        assertThat(group.assigned(b)).isEqualTo("orders[2]");
        assertThat(group.after(9_999).heartbeats("b", b).assigned(b)).isEqualTo("orders[2]");
    }

    @Test
    void staticMemberThatHasLeftGivesANewMemberItsShare() {
        long a = group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        group.settle().reports("a", a).leaves("a", a, false);

        long b = group.joins("b", "orders");

        assertThat(group.settle().assigned(b)).isEqualTo("orders[2]");
    }

    @Test
    void reconnectingMemberReleasesOnlyWhatItNoLongerOwns() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a).disconnects("a", a);
        long b = group.joins("b", "orders");
        group.settle();

        group.joinsWith(owning(group.joinParams("a", 1, "orders"), partitions("orders", 0, 1, 2)));
        assertThat(group.assigned(b)).isEmpty();
        assertThat(group.described().members().getFirst().assigned().getFirst().partitions())
                .containsExactly(0, 1, 2);

        group.joinsWith(owning(group.joinParams("a", 1, "orders"), partitions("orders", 0, 1)));
        assertThat(group.assigned(b)).isEqualTo("orders[2]");
        assertThat(code(group.core()
                        .join(owning(group.joinParams("a", 1, "orders"), partitions("orders", 2)), group.now())))
                .as("the previous epoch, with a partition that has moved")
                .isEqualTo("FENCED_MEMBER_EPOCH");
    }

    @Test
    void partitionThatAMemberNeverReceivedNeedsNoRevocation() {
        long a = group.joins("a", "orders");
        group.settle().disconnects("a", a);
        long b = group.joins("b", "orders");

        group.settle().joinsWith(group.joinParams("a", 1, "orders"));

        assertThat(group.assigned(b)).isEqualTo("orders[2]");
    }

    @Test
    void memberThatRevokedInTimeOutlivesTheRebalanceTimeout() {
        long a = group.joins("a", "orders");
        group.settle().reports("a", a);
        long b = group.joins("b", "orders");
        group.settle().reports("a", a);

        for (int second = 0; second <= 300; second += 5) {
            group.heartbeats("a", a).heartbeats("b", b).after(5_000);
        }

        assertThat(group.ended).isEmpty();
    }

    @Test
    void onlyTheCurrentStreamSpeaksForAMember() {
        var old = new MemberStreamId(GroupFixture.GROUP, "a", group.joins("a", "orders"));
        long a = group.joins("a", "orders");
        var current = new MemberStreamId(GroupFixture.GROUP, "a", a);

        assertThat(code(group.settle().core().leave(old, true, group.now()))).isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(code(heartbeat(old, names("bills")))).isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(code(heartbeat(current, names()))).isEqualTo("INVALID_REQUEST");
        assertThat(GroupFixture.accepted(heartbeat(current, names("orders")))).isEqualTo(1);
        assertThat(group.described().members())
                .extracting(Member::connected, Member::host)
                .containsExactly(tuple(true, "host"));

        assertThat(group.leaves("a", a, false).ended).as("a leave is no error").doesNotContainKey(a);
    }

    @Test
    void initialDelayAppliesWheneverTheGroupWasEmptyAndOnlyThen() {
        GroupFixture slow = new GroupFixture(GroupSettings.defaults()).with("orders", 3);
        long a = slow.joins("a", "orders");
        slow.after(200).leaves("a", a, false).joins("b", "orders");
        assertThat(slow.after(199).state()).isEqualTo(GroupState.ASSIGNING);

        slow.after(1).joins("c", "orders");

        assertThat(slow.settle().state()).isEqualTo(GroupState.RECONCILING);
    }

    @Test
    void assignorWithTheMostVotesIsUsedAndATieGoesToTheFirst() {
        group.joinsWith(preferring(group.joinParams("a", 0, "orders"), "range", Optional.empty()));
        group.joins("b", "orders");
        assertThat(group.settle().described().assignor()).isEqualTo("range");

        group.joinsWith(preferring(group.joinParams("b", 0, "orders"), "uniform", Optional.empty()));

        assertThat(group.settle().described().assignor()).isEqualTo("uniform");
    }

    @Test
    void failoverKeepsEverySettingOfAMember() {
        long a = group.joinsWith(
                preferring(asInstance(group.joinParams("a", 0, "orders"), "one"), "range", Optional.of("eu")));
        group.subscribes("a", a, matching("b.*")).settle();
        group.commits("a", group.epoch(a), GroupFixture.offset("bills", 1, 7));
        var before = group.described();

        var after = group.failOver().described();

        assertThat(after)
                .usingRecursiveComparison()
                .ignoringFields("members.host", "members.connected")
                .isEqualTo(before);
        assertThat(after.members())
                .extracting(Member::rack, Member::connected, Member::host)
                .containsExactly(tuple(Optional.of("eu"), false, ""));
    }

    @Test
    void failoverAfterAnyRecordOfALeaveEndsInAFullAssignment() {
        long a = group.joins("a", "orders");
        group.joins("b", "orders");
        int before = group.settle().log.size();
        var all = List.copyOf(group.leaves("a", a, false).settle().log);

        for (int size = before; size <= all.size(); size++) {
            group.log.clear();
            group.log.addAll(all.subList(0, size));
            long b = group.failOver().joins("b", "orders");
            group.after(5_000).reports("b", b).after(5_000);

            assertThat(group.assigned(b)).as("after %d records", size).isEqualTo("orders[0, 1, 2]");
        }
    }

    @Test
    void staticMembersWithDifferentInstanceIdsShareTheGroup() {
        group.joinsWith(asInstance(group.joinParams("a", 0, "orders"), "one"));
        long b = group.joinsWith(asInstance(group.joinParams("b", 0, "orders"), "two"));

        assertThat(group.settle().assigned(b)).isEqualTo("orders[1]");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rebalanceTimeoutShorterThanTheSessionRemovesAMemberUnlessItHasLeft(boolean left) {
        var peer = new JoinParams.Peer(99, "client", "host");
        long a = group.joinsWith(new JoinParams(
                GroupFixture.GROUP,
                "a",
                0,
                Optional.of("one"),
                Optional.empty(),
                names("orders"),
                "",
                0,
                1_000,
                List.of(),
                peer));
        group.settle().reports("a", a).joins("b", "orders");
        group.settle();
        if (left) {
            group.leaves("a", a, false);
        }

        assertThat(group.after(999).described().members()).hasSize(2);
        assertThat(group.after(1).described().members()).hasSize(left ? 2 : 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"two members", "unassigned"})
    void faultyAssignorStopsTheCoordinatorBeforeAMemberSeesItsResult(String fault) {
        Map<TopicId, SortedSet<Integer>> first = Map.of(group.topics.id("bills"), new TreeSet<>(List.of(0)));
        var faulty = new Assignor() {
            @Override
            public String name() {
                return "faulty";
            }

            @Override
            public Map<String, Map<TopicId, SortedSet<Integer>>> assign(AssignmentRequest request) {
                return fault.equals("unassigned") ? Map.of("a", first) : Map.of("a", first, "b", first);
            }
        };
        var core = new GroupCore(GroupFixture.withoutDelay(), List.of(faulty));
        core.loaded(group.topics.view(), group.now());
        core.join(group.joinParams("a", 0, "bills"), group.now());
        core.join(group.joinParams("b", 0, "bills"), group.now());

        assertThatThrownBy(() -> core.tick(group.now())).hasMessageContaining(fault);
    }

    private Decision<Integer> heartbeat(MemberStreamId stream, Subscription subscription) {
        return group.core().heartbeat(new Heartbeat(stream, Optional.empty(), Optional.of(subscription)), group.now());
    }
}
