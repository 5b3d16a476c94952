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

    private final GroupPage page = new GroupPage(GROUP);

    private static GroupLine header(int epoch) {
        return new GroupLine.Header(GROUP, false, epoch, epoch);
    }

    private static GroupLine member(String id, int epoch, PartitionId... held) {
        return new GroupLine.Member(GROUP, id, false, epoch, new TreeSet<>(Arrays.asList(held)), id);
    }

    private static GroupLine gone(String id) {
        return new GroupLine.Member(GROUP, id, true, 0, new TreeSet<>(), "");
    }

    private static GroupLine offset(PartitionId partition, long offset, String author) {
        return new GroupLine.Offset(GROUP, partition, false, offset, author, false);
    }

    private static GroupLine noOffset(PartitionId partition) {
        return new GroupLine.Offset(GROUP, partition, true, GroupPage.NONE, "", false);
    }

    private void knows(GroupLine... lines) {
        knowsAt(0, lines);
    }

    private void knowsAt(long nanos, GroupLine... lines) {
        List.of(lines).forEach(line -> page.apply(line, nanos));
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
        knows(header(1), member("a", 1, FIRST));
        holds(() -> predicate.committed(page, member("a", 1, FIRST)));
        holds(() -> predicate.committed(page, member("b", 1, SECOND)));
        violates(predicate, () -> predicate.committed(page, member("b", 1, FIRST)));
        knows(gone("a"));
        holds(() -> predicate.committed(page, member("b", 1, FIRST)));
    }

    @Test
    void memberStartsReadingOnlyAfterThePreviousOwnerStops() {
        OneOwner predicate = new OneOwner();
        knows(member("a", 1), member("b", 1));
        holds(() -> predicate.begins(page, "b", FIRST, Set.of(), true));
        violates(predicate, () -> predicate.begins(page, "b", FIRST, Set.of("a"), true));
        holds(() -> predicate.begins(page, "b", FIRST, Set.of("a"), false));
        holds(() -> predicate.begins(page, "b", FIRST, Set.of("who was removed"), true));
    }

    @Test
    void epochsNeverDecrease() {
        GroupEpochs predicate = new GroupEpochs();
        knows(header(5), member("a", 4));
        holds(() -> predicate.committed(page, header(5)));
        violates(predicate, () -> predicate.committed(page, header(4)));
        holds(() -> predicate.committed(page, member("a", 5)));
        violates(predicate, () -> predicate.committed(page, member("a", 3)));
        violates(predicate, () -> predicate.committed(page, member("a", 6)));
    }

    // ---- commits -------------------------------------------------------------------------------------------------

    @Test
    void theCoordinatorOnlyInitializesAndRenewsOffsets() {
        CommitsByOwners predicate = new CommitsByOwners();
        knows(offset(FIRST, 3, "a"));

        holds(() -> predicate.committed(page, offset(SECOND, 0, "")));
        violates(predicate, () -> predicate.committed(page, offset(SECOND, 1, "")));
        violates(predicate, () -> predicate.committed(page, offset(FIRST, 0, "")));
        holds(() -> predicate.committed(page, offset(FIRST, 3, "a")));
        violates(predicate, () -> predicate.committed(page, offset(FIRST, 4, "a")));
    }

    @Test
    void onlyMembersCommit() {
        CommitsByOwners predicate = new CommitsByOwners();
        knows(member("a", 1, FIRST));
        holds(() -> predicate.committed(page, offset(FIRST, 3, "a")));
        violates(predicate, () -> predicate.committed(page, offset(FIRST, 3, "b")));
        holds(() -> predicate.committed(page, noOffset(FIRST)));
    }

    @Test
    void commitForAnotherMembersPartitionIsAViolation() {
        CommitsByOwners predicate = new CommitsByOwners();
        knows(member("a", 1, FIRST), member("b", 1));
        violates(predicate, () -> predicate.committed(page, offset(FIRST, 3, "b")));
        holds(() -> predicate.committed(page, offset(SECOND, 3, "b")));
    }

    @Test
    void committedOffsetsNeverDecrease() {
        CommitsGoForward predicate = new CommitsGoForward(FIRST::equals);
        knows(offset(FIRST, 7, "a"), offset(SECOND, 7, "a"));
        holds(() -> predicate.committed(page, offset(FIRST, 7, "a")));
        violates(predicate, () -> predicate.committed(page, offset(FIRST, 6, "a")));
        holds(() -> predicate.committed(page, offset(SECOND, 6, "a"))); // it lost records
        holds(() -> predicate.committed(page, new GroupLine.Offset(GROUP, FIRST, false, 6, "a", true)));
        knows(noOffset(FIRST));
        holds(() -> predicate.committed(page, offset(FIRST, 0, "a")));
    }

    @Test
    void offsetsOfANonEmptyGroupAreKept() {
        LiveOffsetsKept predicate = new LiveOffsetsKept(TOPIC::equals);
        PartitionId deleted = new PartitionId(new TopicId(new UUID(2, 2)), 0);
        knows(member("a", 1), offset(FIRST, 7, "a"));
        violates(predicate, () -> predicate.committed(page, noOffset(FIRST)));
        holds(() -> predicate.committed(page, noOffset(deleted)));
        knows(gone("a"));
        holds(() -> predicate.committed(page, noOffset(FIRST)));
    }

    @Test
    void anAcknowledgedCommitIsCommitted() {
        AckedCommitsStand predicate = new AckedCommitsStand();
        GroupPage.Stand commit = new GroupPage.Stand(7, "a", 0);
        violates(predicate, () -> predicate.acknowledged(page, FIRST, commit, true));
        knows(offset(FIRST, 7, "b"));
        violates(predicate, () -> predicate.acknowledged(page, FIRST, commit, true));
        knows(offset(FIRST, 7, "a"), offset(FIRST, 9, "a"));
        holds(() -> predicate.acknowledged(page, FIRST, commit, true));
    }

    @Test
    void commitAcknowledgedDuringAFailoverMustEventuallyBeInTheLog() {
        AckedCommitsStand predicate = new AckedCommitsStand();
        holds(() -> predicate.acknowledged(page, FIRST, new GroupPage.Stand(7, "a", 0), false));
        violates(predicate, () -> predicate.healed(page));
        predicate.committed(page, offset(FIRST, 7, "a"));
        holds(() -> predicate.healed(page));
    }

    // ---- offset fetches and deliveries ------------------------------------------------------------------------------

    private static GroupPage.Stand told(long offset, long askedNanos) {
        return new GroupPage.Stand(offset, "", askedNanos);
    }

    @Test
    void offsetFetchReturnsTheCurrentOrALaterCommit() {
        FetchedOffsetsCurrent predicate = new FetchedOffsetsCurrent();
        knowsAt(10, offset(FIRST, 5, "a"));
        knowsAt(20, offset(FIRST, 7, "a"));
        violates(predicate, () -> predicate.told(page, FIRST, told(5, 25), true));
        holds(() -> predicate.told(page, FIRST, told(5, 15), true));
        holds(() -> predicate.told(page, FIRST, told(7, 15), true));
        holds(() -> predicate.told(page, FIRST, told(7, 25), true));
        violates(predicate, () -> predicate.told(page, FIRST, told(GroupPage.NONE, 15), true));
        holds(() -> predicate.told(page, FIRST, told(GroupPage.NONE, 5), true));
        holds(() -> predicate.told(page, SECOND, told(GroupPage.NONE, 25), true));
    }

    @Test
    void offsetFetchDuringAFailoverMayBeAheadOfTheHistory() {
        FetchedOffsetsCurrent predicate = new FetchedOffsetsCurrent();
        knowsAt(10, offset(FIRST, 5, "a"));
        violates(predicate, () -> predicate.told(page, FIRST, told(9, 20), true));
        holds(() -> predicate.told(page, FIRST, told(9, 20), false));
        violates(predicate, () -> predicate.told(page, FIRST, told(4, 20), false));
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
        knows(member("a", 1, FIRST));
        stream.acknowledged.put(FIRST, 5L);
        holds(() -> predicate.committed(page, offset(FIRST, 5, "a")));
        violates(predicate, () -> predicate.committed(page, offset(FIRST, 6, "a")));
    }

    @Test
    void gatewayCommitsBeforeItReleasesOrConfirms() {
        ConsumeStream stream = new ConsumeStream(GROUP, "a", 0);
        ConsumeAcks predicate = consumeAcks(stream);
        knows(member("a", 1, FIRST), offset(FIRST, 4, "a"));
        stream.delivered.put(FIRST, 5L);
        stream.confirmed.put(FIRST, 5L);
        violates(predicate, () -> predicate.committed(page, member("a", 2)));
        violates(predicate, () -> predicate.confirmed(page, stream, FIRST));
        knows(offset(FIRST, 5, "a"));
        holds(() -> predicate.committed(page, member("a", 2)));
        holds(() -> predicate.confirmed(page, stream, FIRST));
    }

    @Test
    void confirmedRecordsAreRedeliveredOnlyAfterTheOffsetExpires() {
        ConsumeStream stream = new ConsumeStream(GROUP, "a", 15);
        ConsumeAcks predicate = consumeAcks(stream);
        knowsAt(10, offset(FIRST, 5, "b"));
        knowsAt(20, offset(FIRST, 7, "a"));
        violates(predicate, () -> predicate.delivered(page, stream, FIRST, 4));
        holds(() -> predicate.delivered(page, stream, FIRST, 5));
        stream.confirmed.put(FIRST, 7L);
        violates(predicate, () -> predicate.delivered(page, stream, FIRST, 5));
        knowsAt(30, noOffset(FIRST));
        holds(() -> predicate.delivered(page, stream, FIRST, 0));
    }

    @Test
    void nothingIsSkipped() {
        NothingSkipped predicate = new NothingSkipped();
        holds(() -> predicate.read(page, FIRST, 0, 0));
        holds(() -> predicate.read(page, FIRST, 1, 0));
        holds(() -> predicate.read(page, FIRST, 0, 0)); // again
        violates(predicate, () -> predicate.read(page, FIRST, 3, 0));
        holds(() -> predicate.read(page, FIRST, 5, 5)); // the log begins there
        violates(predicate, () -> predicate.read(page, FIRST, 7, 5));
    }
}
