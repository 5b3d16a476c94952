package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.group.core.request.TransactionRef;
import io.flotilla.model.error.ErrorCode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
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

    private Decision<List<OffsetResult>> commit(TransactionRef transaction, long offset) {
        var commit = new OffsetCommit(GROUP, "", 0, List.of(offset("orders", 0, offset)));
        return group.apply(group.core().commit(commit, transaction, group.now()));
    }

    private void end(TransactionRef transaction, boolean commit) {
        group.apply(group.core().endTransaction(GROUP, transaction, commit));
    }
}
