package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.asInstance;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.matching;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.names;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.owning;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.partitions;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.request.GroupState;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.model.error.ErrorCode;
import org.junit.jupiter.api.Test;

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
}
