package io.flotilla.sim.group;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.sim.check.Violation;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Each group invariant accepts a valid history and rejects an invalid one. The members are "a" and "b". */
class GroupPredicatesTest {
    private static final String GROUP = "group";
    private static final TopicId TOPIC = new TopicId(new UUID(1, 1));
    private static final PartitionId FIRST = new PartitionId(TOPIC, 0);
    private static final PartitionId SECOND = new PartitionId(TOPIC, 1);

    private final GroupHistory history = new GroupHistory(GROUP);

    private static GroupRecord header(int epoch) {
        return new GroupRecord.Header(GROUP, false, epoch, epoch);
    }

    private static GroupRecord member(String id, int epoch, PartitionId... held) {
        return new GroupRecord.Member(GROUP, id, false, epoch, new TreeSet<>(Arrays.asList(held)), id);
    }

    private static GroupRecord removed(String id) {
        return new GroupRecord.Member(GROUP, id, true, 0, new TreeSet<>(), "");
    }

    private static GroupRecord offset(PartitionId partition, long offset, String author) {
        return new GroupRecord.Offset(GROUP, partition, false, offset, author, false);
    }

    private static GroupRecord noOffset(PartitionId partition) {
        return new GroupRecord.Offset(GROUP, partition, true, GroupHistory.NONE, "", false);
    }

    private void given(GroupRecord... records) {
        givenAt(0, records);
    }

    private void givenAt(long nanos, GroupRecord... records) {
        List.of(records).forEach(record -> history.apply(record, nanos));
    }

    private static void holds(ThrowingCallable event) {
        assertThatCode(event).doesNotThrowAnyException();
    }

    private static void violates(GroupPredicate predicate, ThrowingCallable event) {
        assertThatThrownBy(event)
                .isInstanceOf(Violation.class)
                .hasMessageContaining(predicate.getClass().getSimpleName());
    }

    // ---- members -------------------------------------------------------------------------------------------------

    @Test
    void partitionIsAssignedToOneMemberAtATime() {
        OneOwner predicate = new OneOwner();
        given(header(1), member("a", 1, FIRST));
        holds(() -> predicate.committed(history, member("a", 1, FIRST)));
        holds(() -> predicate.committed(history, member("b", 1, SECOND)));
        violates(predicate, () -> predicate.committed(history, member("b", 1, FIRST)));
        given(removed("a"));
        holds(() -> predicate.committed(history, member("b", 1, FIRST)));
    }

    @Test
    void memberStartsReadingOnlyAfterThePreviousOwnerStops() {
        OneOwner predicate = new OneOwner();
        given(member("a", 1), member("b", 1));
        holds(() -> predicate.begins(history, "b", FIRST, Set.of(), true));
        violates(predicate, () -> predicate.begins(history, "b", FIRST, Set.of("a"), true));
        holds(() -> predicate.begins(history, "b", FIRST, Set.of("a"), false));
        holds(() -> predicate.begins(history, "b", FIRST, Set.of("who was removed"), true));
    }

    @Test
    void epochsNeverDecrease() {
        GroupEpochs predicate = new GroupEpochs();
        given(header(5), member("a", 4));
        holds(() -> predicate.committed(history, header(5)));
        violates(predicate, () -> predicate.committed(history, header(4)));
        holds(() -> predicate.committed(history, member("a", 5)));
        violates(predicate, () -> predicate.committed(history, member("a", 3)));
        violates(predicate, () -> predicate.committed(history, member("a", 6)));
    }

    // ---- commits -------------------------------------------------------------------------------------------------

    @Test
    void theCoordinatorOnlyInitializesAndRenewsOffsets() {
        CommitsByOwners predicate = new CommitsByOwners();
        given(offset(FIRST, 3, "a"));

        holds(() -> predicate.committed(history, offset(SECOND, 0, "")));
        violates(predicate, () -> predicate.committed(history, offset(SECOND, 1, "")));
        violates(predicate, () -> predicate.committed(history, offset(FIRST, 0, "")));
        holds(() -> predicate.committed(history, offset(FIRST, 3, "a")));
        violates(predicate, () -> predicate.committed(history, offset(FIRST, 4, "a")));
    }

    @Test
    void onlyMembersCommit() {
        CommitsByOwners predicate = new CommitsByOwners();
        given(member("a", 1, FIRST));
        holds(() -> predicate.committed(history, offset(FIRST, 3, "a")));
        violates(predicate, () -> predicate.committed(history, offset(FIRST, 3, "b")));
        holds(() -> predicate.committed(history, noOffset(FIRST)));
    }

    @Test
    void commitForAnotherMembersPartitionIsAViolation() {
        CommitsByOwners predicate = new CommitsByOwners();
        given(member("a", 1, FIRST), member("b", 1));
        violates(predicate, () -> predicate.committed(history, offset(FIRST, 3, "b")));
        holds(() -> predicate.committed(history, offset(SECOND, 3, "b")));
    }

    @Test
    void committedOffsetsNeverDecrease() {
        CommitsGoForward predicate = new CommitsGoForward(FIRST::equals);
        given(offset(FIRST, 7, "a"), offset(SECOND, 7, "a"));
        holds(() -> predicate.committed(history, offset(FIRST, 7, "a")));
        violates(predicate, () -> predicate.committed(history, offset(FIRST, 6, "a")));
        holds(() -> predicate.committed(history, offset(SECOND, 6, "a"))); // SECOND has lost records
        holds(() -> predicate.committed(history, new GroupRecord.Offset(GROUP, FIRST, false, 6, "a", true)));
        given(noOffset(FIRST));
        holds(() -> predicate.committed(history, offset(FIRST, 0, "a")));
    }

    @Test
    void offsetsOfANonEmptyGroupAreKept() {
        LiveOffsetsKept predicate = new LiveOffsetsKept(TOPIC::equals);
        PartitionId deleted = new PartitionId(new TopicId(new UUID(2, 2)), 0);
        given(member("a", 1), offset(FIRST, 7, "a"));
        violates(predicate, () -> predicate.committed(history, noOffset(FIRST)));
        holds(() -> predicate.committed(history, noOffset(deleted)));
        given(removed("a"));
        holds(() -> predicate.committed(history, noOffset(FIRST)));
    }

    @Test
    void acknowledgedOffsetCommitMustBeInTheCommittedLog() {
        AckedCommitsStand predicate = new AckedCommitsStand();
        GroupHistory.Commit commit = new GroupHistory.Commit(7, "a", 0);
        violates(predicate, () -> predicate.acknowledged(history, FIRST, commit, true));
        given(offset(FIRST, 7, "b"));
        violates(predicate, () -> predicate.acknowledged(history, FIRST, commit, true));
        given(offset(FIRST, 7, "a"), offset(FIRST, 9, "a"));
        holds(() -> predicate.acknowledged(history, FIRST, commit, true));
    }

    @Test
    void commitAcknowledgedDuringAFailoverMustEventuallyBeInTheLog() {
        AckedCommitsStand predicate = new AckedCommitsStand();
        holds(() -> predicate.acknowledged(history, FIRST, new GroupHistory.Commit(7, "a", 0), false));
        violates(predicate, () -> predicate.healed(history));
        predicate.committed(history, offset(FIRST, 7, "a"));
        holds(() -> predicate.healed(history));
    }

    // ---- offset fetches and deliveries ------------------------------------------------------------------------------

    private static GroupHistory.Commit fetched(long offset, long requestedNanos) {
        return new GroupHistory.Commit(offset, "", requestedNanos);
    }

    @Test
    void offsetFetchReturnsTheCurrentOrALaterCommit() {
        FetchedOffsetsCurrent predicate = new FetchedOffsetsCurrent();
        givenAt(10, offset(FIRST, 5, "a"));
        givenAt(20, offset(FIRST, 7, "a"));
        violates(predicate, () -> predicate.fetched(history, FIRST, fetched(5, 25), true));
        holds(() -> predicate.fetched(history, FIRST, fetched(5, 15), true));
        holds(() -> predicate.fetched(history, FIRST, fetched(7, 15), true));
        holds(() -> predicate.fetched(history, FIRST, fetched(7, 25), true));
        violates(predicate, () -> predicate.fetched(history, FIRST, fetched(GroupHistory.NONE, 15), true));
        holds(() -> predicate.fetched(history, FIRST, fetched(GroupHistory.NONE, 5), true));
        holds(() -> predicate.fetched(history, SECOND, fetched(GroupHistory.NONE, 25), true));
    }

    @Test
    void offsetFetchDuringAFailoverMayReturnACommitThatTheCheckerHasNotSeenYet() {
        FetchedOffsetsCurrent predicate = new FetchedOffsetsCurrent();
        givenAt(10, offset(FIRST, 5, "a"));
        violates(predicate, () -> predicate.fetched(history, FIRST, fetched(9, 20), true));
        holds(() -> predicate.fetched(history, FIRST, fetched(9, 20), false));
        violates(predicate, () -> predicate.fetched(history, FIRST, fetched(4, 20), false));
    }

    private static ConsumeAcks consumeAcks(ConsumeStream stream) {
        ConsumeAcks predicate = new ConsumeAcks(partition -> true, partition -> 0);
        predicate.opened(stream);
        return predicate;
    }

    @Test
    void gatewayCommitsOnlyAcknowledgedRecords() {
        ConsumeStream stream = new ConsumeStream(GROUP, "a", 0);
        ConsumeAcks predicate = consumeAcks(stream);
        given(member("a", 1, FIRST));
        stream.acknowledged.put(FIRST, 5L);
        holds(() -> predicate.committed(history, offset(FIRST, 5, "a")));
        violates(predicate, () -> predicate.committed(history, offset(FIRST, 6, "a")));
    }

    @Test
    void gatewayCommitsBeforeItGivesUpAPartitionOrConfirmsADelivery() {
        ConsumeStream stream = new ConsumeStream(GROUP, "a", 0);
        ConsumeAcks predicate = consumeAcks(stream);
        given(member("a", 1, FIRST), offset(FIRST, 4, "a"));
        stream.delivered.put(FIRST, 5L);
        stream.confirmed.put(FIRST, 5L);
        violates(predicate, () -> predicate.committed(history, member("a", 2)));
        violates(predicate, () -> predicate.confirmed(history, stream, FIRST));
        given(offset(FIRST, 5, "a"));
        holds(() -> predicate.committed(history, member("a", 2)));
        holds(() -> predicate.confirmed(history, stream, FIRST));
    }

    @Test
    void confirmedRecordsAreRedeliveredOnlyAfterTheOffsetExpires() {
        ConsumeStream stream = new ConsumeStream(GROUP, "a", 15);
        ConsumeAcks predicate = consumeAcks(stream);
        givenAt(10, offset(FIRST, 5, "b"));
        givenAt(20, offset(FIRST, 7, "a"));
        violates(predicate, () -> predicate.delivered(history, stream, FIRST, 4));
        holds(() -> predicate.delivered(history, stream, FIRST, 5));
        stream.confirmed.put(FIRST, 7L);
        violates(predicate, () -> predicate.delivered(history, stream, FIRST, 5));
        givenAt(30, noOffset(FIRST));
        holds(() -> predicate.delivered(history, stream, FIRST, 0));
    }

    @Test
    void skippingARecordThatWasNotDeletedIsAViolation() {
        NothingSkipped predicate = new NothingSkipped();
        holds(() -> predicate.read(history, FIRST, 0, 0));
        holds(() -> predicate.read(history, FIRST, 1, 0));
        holds(() -> predicate.read(history, FIRST, 0, 0)); // rereading is allowed
        violates(predicate, () -> predicate.read(history, FIRST, 3, 0));
        holds(() -> predicate.read(history, FIRST, 5, 5)); // the log begins there
        violates(predicate, () -> predicate.read(history, FIRST, 7, 5));
    }
}
