package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.proto.internal.v1.ShareState;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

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
