package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.proto.internal.v1.ShareHead;
import io.flotilla.proto.internal.v1.ShareProgress;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class TransitionTest {
    private final UnfinishedRecords records = new UnfinishedRecords();
    private final ShareRecord record = new ShareRecord(7, 7, 0, ScannedRecord.UNORDERED, 1);

    @BeforeEach
    void scan() {
        records.add(record);
    }

    @Test
    void aLockedRecordCannotBeAcquiredAgain() {
        records.move(record, Transition.ACQUIRE, 100);

        assertThatThrownBy(() -> records.move(record, Transition.ACQUIRE, 200))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining("ACQUIRE of offset 7 in state SHARE_STATE_LOCKED");
        assertThat(record.deadlineMs).isEqualTo(100);
    }

    @Test
    void aRecordIsNotAcquiredBeforeAnEarlierOneOfItsKey() {
        var second = new ShareRecord(9, 9, 0, 42, 1);
        records.add(new ShareRecord(8, 8, 0, 42, 1));
        records.add(second);

        assertThatThrownBy(() -> records.move(second, Transition.ACQUIRE, 100))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining("offset 9 is delivered before an earlier record of its key");
    }

    @Test
    void aRecordIsFinishedOnce() {
        records.remove(record);

        assertThatThrownBy(() -> records.remove(record))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining("offset 7 is finished or parked twice");
    }

    @Test
    void noRecordIsStoredAtTheNextOffset() {
        var head = ShareHead.newBuilder().setProgress(ShareProgress.newBuilder().setNextOffset(7));

        assertThatThrownBy(new PartitionProgress(head.build(), records)::takeWrites)
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining("offset 7 is not below the next offset 7");
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 5})
    void aScanReturnsAscendingOffsetsBelowItsEnd(long second) {
        var queue = new ShareFixture();
        List<ScannedRecord> scanned =
                List.of(new ScannedRecord(3, 0, 0, 0, 0, 1), new ScannedRecord(second, 0, 0, 0, 0, 1));

        assertThatThrownBy(() -> queue.partition.onScanned(scanned, 5, 1, queue.now()))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining("found offset " + second + " after 3");
    }

    @ParameterizedTest
    @EnumSource(names = {"RENEW", "RELEASE", "BACK_OFF"})
    void onlyADeliveredRecordIsAcknowledgedWithoutItsLock(Transition transition) {
        assertThatThrownBy(() -> records.move(record, transition, 0)).isInstanceOf(InvariantBroken.class);

        record.lock = AcquisitionLock.held(1).expire();
        records.move(record, transition, 0);
        assertThat(record.state).isEqualTo(transition.target);
    }

    @ParameterizedTest
    @EnumSource(names = "RETRY_FAILED", mode = EnumSource.Mode.EXCLUDE)
    void aPendingDeadLetterIsNotDeliveredAgain(Transition transition) {
        record.deliveries = 1;
        records.move(record, Transition.DEAD_LETTER, 0);

        assertThatThrownBy(() -> records.move(record, transition, 0)).isInstanceOf(InvariantBroken.class);
        assertThat(record.state).isEqualTo(ShareState.SHARE_STATE_DEAD_LETTERING);
    }
}
