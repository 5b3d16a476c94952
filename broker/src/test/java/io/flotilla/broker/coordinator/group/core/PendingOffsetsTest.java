package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.code;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.codes;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.partitions;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.rejection;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Offsets that are committed in a transaction. */
class PendingOffsetsTest {
    private static final TransactionRef FIRST = new TransactionRef(7, 0, 1);
    private static final TransactionRef SECOND = new TransactionRef(8, 0, 1);

    private final GroupFixture group = GroupFixture.create();

    @Test
    void pendingOffsetIsUnstableAcrossAFailoverUntilItsMarker() {
        group.commits("", 0, offset("orders", 0, 1), offset("orders", 1, 2));
        commit(FIRST, 5);

        group.failOver();

        assertThat(rejection(group.core().fetchOffsets(GROUP, List.of())).code())
                .isEqualTo(ErrorCode.UNSTABLE_OFFSET_COMMIT);
        assertThat(group.committed("orders", 1)).isEqualTo(2);
        end(FIRST, true);
        assertThat(group.failOver().committed("orders", 0)).isEqualTo(5);
        assertThat(group.core().hasOpenTransactions()).isFalse();
    }

    @Test
    void abortLeavesNoState() {
        commit(FIRST, 5);
        end(FIRST, false);

        assertThat(group.failOver().core().snapshot()).isEmpty();
    }

    @Test
    void laterPlainCommitWinsOverAPendingOffset() {
        commit(FIRST, 5);
        group.commits("", 0, offset("orders", 0, 3));
        end(FIRST, true);

        assertThat(group.committed("orders", 0)).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offsetThatWasWrittenLastWinsInEitherOrderOfTheMarkers(boolean reversed) {
        commit(FIRST, 5);
        commit(SECOND, 6);
        group.failOver();

        end(reversed ? SECOND : FIRST, true);
        end(reversed ? FIRST : SECOND, true);

        assertThat(group.committed("orders", 0)).isEqualTo(6);
    }

    @Test
    void commitThatArrivesAfterItsMarkerIsRejected() {
        end(FIRST, true);

        assertThat(rejection(commit(FIRST, 5)).code()).isEqualTo(ErrorCode.INVALID_PRODUCER_EPOCH);
    }

    @Test
    void markerIsRememberedWhileOtherTransactionsEnd() {
        end(FIRST, true);
        end(SECOND, true);

        assertThat(code(commit(FIRST, 5))).isEqualTo("INVALID_PRODUCER_EPOCH");
    }

    @Test
    void emptyGroupAcceptsAKafkaCommitOnlyWithoutAGeneration() {
        var offsets = List.of(offset("orders", 0, 5));
        assertThat(code(group.core().commit(new OffsetCommit(GROUP, "a", 1, offsets), FIRST, group.now())))
                .isEqualTo("UNKNOWN_MEMBER_ID");
        group.commits("", 0, offset("orders", 0, 1));

        assertThat(code(group.core()
                        .commit(OffsetCommit.ofKafka(GROUP, "", Optional.empty(), 3, offsets), FIRST, group.now())))
                .isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(code(group.core()
                        .commit(OffsetCommit.ofKafka(GROUP, "a", Optional.empty(), -1, offsets), FIRST, group.now())))
                .isEmpty();
    }

    @Test
    void memberIsCheckedOnlyIfTheCommitNamesOne() {
        long member = group.joins("a", "orders");
        group.settle();
        var stale = new OffsetCommit(GROUP, "a", group.epoch(member) - 1, List.of(offset("orders", 0, 5)));

        assertThat(rejection(group.core().commit(stale, FIRST, group.now())).code())
                .isEqualTo(ErrorCode.STALE_MEMBER_EPOCH);
        assertThat(commit(FIRST, 5).records()).hasSize(1);
    }

    @Test
    void expiredMemberCannotCommitToTheGroupThatItLeftEmpty() {
        long member = group.joins("a", "orders");
        group.settle();
        var late = new OffsetCommit(GROUP, "a", group.epoch(member), List.of(offset("orders", 0, 5)));

        group.after(TimeUnit.MINUTES.toMillis(5));

        assertThat(rejection(group.core().commit(late, FIRST, group.now())).code())
                .isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void pendingOffsetKeepsTheGroupFromExpiring() {
        group.commits("", 0, offset("orders", 1, 2));
        commit(FIRST, 5);

        group.after(TimeUnit.DAYS.toMillis(8));

        assertThat(group.committed("orders", 1)).isEqualTo(2);
    }

    @Test
    void deletingTheTopicOrTheGroupDiscardsPendingOffsets() {
        commit(FIRST, 5);
        group.apply(group.core().delete(GROUP));
        assertThat(group.core().hasOpenTransactions()).isFalse();

        commit(SECOND, 6);
        group.topics.delete("orders");
        assertThat(group.failOver().core().snapshot()).isEmpty();

        group.with("orders", 1);
        commit(FIRST, 7);
        group.topics.delete("orders");
        assertThat(group.topicsChanged().core().snapshot()).isEmpty();
    }

    @Test
    void stableFetchMarksOnlyThePendingPartitionsThatItAsksFor() {
        group.commits("", 0, offset("orders", 0, 1), offset("orders", 1, 2));
        commit(FIRST, 5);

        assertThat(stored(true, 0, 1))
                .extracting(FetchedOffset::partition, FetchedOffset::isUnstable)
                .containsExactly(tuple(0, false), tuple(1, false), tuple(0, true));
        assertThat(stored(true, 1)).extracting(FetchedOffset::offset).containsExactly(2L);
        assertThat(stored(false, 0)).extracting(FetchedOffset::offset).containsExactly(1L);
        assertThat(code(group.core().renewOffsets(GROUP, List.of(partitions("orders", 0)), group.now())))
                .isEqualTo("UNSTABLE_OFFSET_COMMIT");
    }

    @Test
    void markerEndsOnlyItsOwnTransaction() {
        var next = new TransactionRef(7, 0, 2);
        commit(FIRST, 5);
        commit(next, 6);
        assertThat(group.failOver().core().openTransactions()).isEqualTo(Map.of(GROUP, Set.of(FIRST, next)));

        end(FIRST, true);

        assertThat(group.core().hasOpenTransactions()).isTrue();
        assertThat(group.core().openTransactions()).isEqualTo(Map.of(GROUP, Set.of(next)));
        assertThat(group.core().snapshot()).hasSize(3); // the partition counts, an offset and a pending one
        end(next, false);
        assertThat(group.committed("orders", 0)).isEqualTo(5);
    }

    @Test
    void deletingAnotherTopicKeepsAPendingOffset() {
        commit(FIRST, 5);
        group.commits("", 0, offset("bills", 0, 1));
        group.topics.delete("bills");
        group.topicsChanged();

        end(FIRST, true);

        assertThat(group.committed("orders", 0)).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({
        "false, a, -1, ''",
        "false, a, 0, GROUP_ID_NOT_FOUND",
        "true, '', -1, ''",
        "true, '', 0, UNKNOWN_MEMBER_ID",
        "true, x, -1, UNKNOWN_MEMBER_ID",
        "true, a, 1, ''",
        "true, a, 2, FENCED_MEMBER_EPOCH"
    })
    void kafkaCommitIsFencedOnceItNamesAMemberOrAGeneration(boolean hasMember, String member, int epoch, String error) {
        if (hasMember) {
            group.joins("a", "orders");
        }
        var commit = OffsetCommit.ofKafka(GROUP, member, Optional.empty(), epoch, List.of(offset("orders", 0, 5)));

        assertThat(code(group.settle().core().commit(commit, FIRST, group.now())))
                .isEqualTo(error);
    }

    @Test
    void onlyTheFirstTwoPendingOffsetsOfAPartitionAreExemptFromTheQuota() {
        GroupQuota quota = GroupQuota.of(1, 1, GroupUsage.OFFSET_BYTES);
        group.commits("", 0, offset("orders", 0, 1));
        group.failOverTo(quota);

        assertThat(codes(commit(FIRST, 5))).containsExactly("");
        assertThat(codes(commit(SECOND, 6))).containsExactly("");
        assertThat(codes(commit(new TransactionRef(9, 0, 1), 7))).containsExactly("POLICY_VIOLATION");
        assertThat(quota.offsetBytes().used()).isGreaterThan(3 * GroupUsage.OFFSET_BYTES);

        end(SECOND, true);
        assertThat(group.committed("orders", 0)).isEqualTo(6);
        assertThat(quota.offsetBytes().used()).isEqualTo(GroupUsage.OFFSET_BYTES);
    }

    private List<FetchedOffset> stored(boolean requireStable, Integer... numbers) {
        return GroupFixture.accepted(group.core()
                .storedOffsets(GROUP, Optional.of(List.of(partitions("orders", numbers))), "", -1, requireStable));
    }

    private Decision<List<OffsetResult>> commit(TransactionRef transaction, long offset) {
        var commit = new OffsetCommit(GROUP, "", 0, List.of(offset("orders", 0, offset)));
        return group.apply(group.core().commit(commit, transaction, group.now()));
    }

    private void end(TransactionRef transaction, boolean commit) {
        group.apply(group.core().endTransaction(GROUP, transaction, commit));
    }
}
