package io.flotilla.client.internal.group;

import static io.flotilla.client.internal.group.SimCoordinators.GONE;
import static io.flotilla.client.internal.group.SimCoordinators.ONE;
import static io.flotilla.client.internal.group.SimCoordinators.TWO;
import static io.flotilla.client.internal.group.SimCoordinators.partitions;
import static io.flotilla.client.internal.group.SimCoordinators.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.internal.group.GroupTransport.CommitErrors;
import io.flotilla.client.internal.group.GroupTransport.Committed;
import io.flotilla.client.internal.group.GroupTransport.Committer;
import io.flotilla.client.internal.group.GroupTransport.Offsets;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class OffsetCommitsTest {
    private static final CommitErrors NONE = new CommitErrors(Map.of());

    private final GroupStory story = new GroupStory();
    private final SimCoordinators brokers = story.brokers;

    private static long offset(SimCoordinators.Commit commit) {
        return commit.offsets().values().iterator().next().offset();
    }

    private static CommitErrors rejected(ErrorCode code) {
        return new CommitErrors(Map.of(partitions(0).first(), refusal(code)));
    }

    private static ErrorCode code(List<Map<GroupPartition, FlotillaError>> ended) {
        return ended.get(0).values().iterator().next().code();
    }

    @Test
    void aMemberCommitsInItsEpoch() {
        story.holding(4, 0);
        var ended = story.commit(0, 17);
        assertThat(brokers.lastCommit().author()).isEqualTo(new Committer("member", 4));
        assertThat(brokers.lastCommit().call().coordinator()).isEqualTo(ONE);
        brokers.lastCommit().listener().onResponse(NONE);
        assertThat(ended).containsExactly(Map.of());
    }

    @Test
    void nonMemberCommitsWithoutMemberId() {
        var ended = story.commit(OffsetCommits.NO_INCARNATION, 17);
        brokers.lastFind().listener().onResponse(TWO);
        story.after(0);
        assertThat(brokers.lastCommit().author()).isEqualTo(Committer.OUTSIDE);
        brokers.lastCommit().listener().onResponse(NONE);
        assertThat(ended).hasSize(1);
    }

    @Test
    void commitsAreSentOneAtATime() {
        story.holding(4, 0);
        var first = story.commit(0, 1);
        var second = story.commit(0, 2);
        assertThat(brokers.commits).hasSize(1);
        brokers.lastCommit().listener().failed(GONE);
        story.after(100);
        brokers.lastFind().listener().onResponse(TWO);
        story.after(100);
        assertThat(offset(brokers.lastCommit())).isEqualTo(1);
        brokers.lastCommit().listener().onResponse(NONE);
        story.after(0);
        assertThat(first).hasSize(1);
        assertThat(second).isEmpty();
        assertThat(offset(brokers.lastCommit())).isEqualTo(2);
    }

    @Test
    void staleMemberEpochIsRetriedWithNewEpoch() {
        story.holding(4, 0);
        var ended = story.commit(0, 17);
        brokers.lastCommit().listener().failed(refusal(ErrorCode.STALE_MEMBER_EPOCH));
        brokers.lastStream().assign(5, 0);
        story.after(100);
        assertThat(brokers.lastCommit().author().memberEpoch()).isEqualTo(5);
        brokers.lastCommit().listener().onResponse(NONE);
        assertThat(ended).containsExactly(Map.of());
    }

    @Test
    void commitFromBeforeFencingIsNotSent() {
        story.holding(4, 0);
        brokers.lastStream().listener.rejected(refusal(ErrorCode.FENCED_MEMBER_EPOCH));
        story.after(0);
        brokers.lastStream().assign(6, 0);
        var ended = story.commit(0, 17);
        assertThat(brokers.commits).isEmpty();
        assertThat(code(ended)).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(outcome(ended)).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void fatalErrorFailsCommitAndDoesNotBlockNext() {
        story.holding(4, 0);
        var first = story.commit(0, 1);
        story.commit(0, 2);
        brokers.lastCommit().listener().onResponse(rejected(ErrorCode.OFFSET_METADATA_TOO_LARGE));
        story.after(0);
        assertThat(code(first)).isEqualTo(ErrorCode.OFFSET_METADATA_TOO_LARGE);
        assertThat(offset(brokers.lastCommit())).isEqualTo(2);
    }

    @Test
    void commitOfReassignedPartitionFailsAndDoesNotBlockNext() {
        story.holding(4, 0);
        var late = story.commit(0, 1);
        story.commit(0, 2);
        brokers.lastCommit().listener().onResponse(rejected(ErrorCode.STALE_MEMBER_EPOCH));
        story.after(0);
        assertThat(code(late)).isEqualTo(ErrorCode.STALE_MEMBER_EPOCH);
        assertThat(outcome(late)).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(offset(brokers.lastCommit())).isEqualTo(2);
    }

    @Test
    void retriablePartitionErrorIsRetried() {
        story.holding(4, 0);
        var ended = story.commit(0, 1);
        brokers.lastCommit().listener().onResponse(rejected(ErrorCode.NOT_ENOUGH_REPLICAS));
        assertThat(ended).isEmpty();
        story.after(200);
        assertThat(brokers.commits).hasSize(2);
    }

    @Test
    void commitWithoutResponseTimesOut() {
        story.holding(4, 0);
        var ended = story.commit(0, 1);
        story.alive(31_000);
        assertThat(code(ended)).isEqualTo(ErrorCode.REQUEST_TIMED_OUT);
        assertThat(outcome(ended)).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void rejectionAfterALostResponseIsUnknown() {
        var ended = commitInDoubt();
        story.after(200);
        brokers.lastCommit().listener().failed(refusal(ErrorCode.UNKNOWN_MEMBER_ID));
        assertThat(outcome(ended)).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void rejectionOfAPartitionAfterALostResponseIsUnknown() {
        var ended = commitInDoubt();
        story.after(200);
        brokers.lastCommit().listener().onResponse(rejected(ErrorCode.STALE_MEMBER_EPOCH));
        assertThat(outcome(ended)).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void fencingAfterALostResponseIsUnknown() {
        var ended = commitInDoubt();
        brokers.lastStream().listener.rejected(refusal(ErrorCode.FENCED_MEMBER_EPOCH));
        story.after(200);
        assertThat(outcome(ended)).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void timeoutWithoutAnAttemptIsNotApplied() {
        var ended = story.commit(OffsetCommits.NO_INCARNATION, 1);
        story.after(31_000);
        assertThat(outcome(ended)).isEqualTo(Outcome.NOT_APPLIED);
    }

    private List<Map<GroupPartition, FlotillaError>> commitInDoubt() {
        story.holding(4, 0);
        var ended = story.commit(0, 1);
        brokers.lastCommit().listener().failed(FlotillaError.unknown(ErrorCode.NETWORK_EXCEPTION, "lost"));
        return ended;
    }

    private static Outcome outcome(List<Map<GroupPartition, FlotillaError>> ended) {
        return ended.get(0).values().iterator().next().outcome();
    }

    @Test
    void offsetFetchIsRetriedAtNewCoordinator() {
        List<Offsets> responses = new ArrayList<>();
        story.core.offsets().fetch(partitions(0, 1), 10_000, new GroupTransport.ResponseListener<>() {
            @Override
            public void onResponse(Offsets response) {
                responses.add(response);
            }

            @Override
            public void failed(FlotillaError error) {
                throw new AssertionError(error);
            }
        });
        story.after(0);
        brokers.lastFind().listener().onResponse(ONE);
        story.after(0);
        brokers.fetches.get(0).listener().failed(refusal(ErrorCode.NOT_COORDINATOR));
        story.after(100);
        brokers.lastFind().listener().onResponse(TWO);
        story.after(0);
        Committed committed = new Committed(5, OptionalInt.of(2), "m");
        brokers.fetches
                .get(1)
                .listener()
                .onResponse(new Offsets(Map.of(partitions(1).first(), committed), Map.of()));
        assertThat(responses).hasSize(1);
        assertThat(responses.get(0).committed()).containsOnlyKeys(partitions(1).first());
    }
}
