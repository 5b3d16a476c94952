package io.flotilla.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PollingMembersTest {
    private final Story story = Story.begun();

    @Test
    void aPartitionMovesOnlyAfterItsOwnerReportsThatItRevokedIt() {
        int epoch = ownsBills("a");
        int other = accepted(poll("b", 0, null)).memberEpoch();
        story.settle();

        List<Integer> kept = partitions(poll("a", epoch, null));
        assertThat(kept).hasSize(1);
        assertThat(partitions(poll("b", other, null))).isEmpty();

        poll("a", epoch, kept);
        assertThat(partitions(poll("b", other, null))).hasSize(1).doesNotContainAnyElementsOf(kept);
    }

    @Test
    void aNewCoordinatorDoesNotTakeSilenceForARevocation() {
        int epoch = ownsBills("a");
        int other = accepted(poll("b", 0, null)).memberEpoch();
        story.settle();
        poll("a", epoch, null);

        story.failOver();
        poll("a", epoch, null);

        assertThat(partitions(poll("b", other, null))).isEmpty();
    }

    @Test
    void aMemberCommitsWithTheEpochItLastReceivedWhileOthersComeAndGo() {
        int epoch = ownsBills("a");

        story.joins("native", "orders");
        story.settle().commits("a", epoch, Story.offset("bills", 0, 7));

        assertThat(story.committed("bills", 0)).isEqualTo(7);
    }

    @Test
    void aLostResponseIsRepeatedAndDoesNotFailACommit() {
        int epoch = ownsBills("a");
        story.joins("native", "orders");
        story.settle();

        Assignment lost = accepted(poll("a", epoch, null));

        story.commits("a", epoch, Story.offset("bills", 0, 7));

        assertThat(story.committed("bills", 0)).isEqualTo(7);
        assertThat(lost.memberEpoch()).isGreaterThan(epoch);
        assertThat(accepted(poll("a", epoch, List.of(0, 1)))).isEqualTo(lost);
    }

    @Test
    void anInstanceIdIsReleasedOnlyByLeavingAndKeepsItsPartitions() {
        ownsBills("static-1");
        assertThat(Story.refusal(poll("static-2", 0, null)).code()).isEqualTo(ErrorCode.UNRELEASED_INSTANCE_ID);

        poll("static-1", ConsumerHeartbeat.LEAVE_TEMPORARILY, null);

        assertThat(partitions(poll("static-2", 0, null))).containsExactly(0, 1);
    }

    @Test
    void aMemberExpiresAfterItsSessionTimeoutAndNoEarlier() {
        ownsBills("a");

        assertThat(story.after(9_999).state()).isEqualTo(GroupState.STABLE);
        assertThat(story.after(1).state()).isEqualTo(GroupState.EMPTY);
    }

    private int ownsBills(String member) {
        int epoch = accepted(poll(member, 0, null)).memberEpoch();
        story.settle();
        return accepted(poll(member, epoch, partitions(poll(member, epoch, null))))
                .memberEpoch();
    }

    private Decision<Assignment> poll(String member, int epoch, List<Integer> owned) {
        Optional<String> instance = Optional.of("pod").filter(id -> member.startsWith("static"));
        var heartbeat = new ConsumerHeartbeat(
                Story.GROUP,
                member,
                epoch,
                new ConsumerHeartbeat.Options(instance, Optional.empty(), "", 0, "client", "host"),
                Optional.of(List.of("bills")).filter(topics -> epoch == 0),
                Optional.empty(),
                Optional.ofNullable(owned)
                        .map(list -> List.of(Story.partitions("bills", list.toArray(Integer[]::new)))));
        return story.take(story.core().poll(heartbeat, story.now()));
    }

    private static Assignment accepted(Decision<Assignment> decision) {
        return ((Decision.Accepted<Assignment>) decision.result()).value();
    }

    private static List<Integer> partitions(Decision<Assignment> decision) {
        return accepted(decision).topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }
}
