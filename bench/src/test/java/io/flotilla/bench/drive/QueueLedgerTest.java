package io.flotilla.bench.drive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class QueueLedgerTest {
    private final QueueLedger ledger = new QueueLedger();
    private final byte[] first = ledger.next(new byte[8]);
    private final byte[] second = ledger.next(new byte[8]);

    @Test
    void backlogEndsWhenEveryRecordIsConfirmedInAnyOrder() {
        byte[] firstAckRecord = {1};
        ledger.onConfirmed(List.of(second, firstAckRecord));
        assertThat(ledger.backlog()).isEqualTo(1);

        ledger.onConfirmed(List.of(first));
        assertThat(ledger.backlog()).isZero();
    }

    @Test
    void duplicateDoesNotMakeUpForAMissingRecord() {
        ledger.onConfirmed(List.of(second, second));

        assertThatThrownBy(ledger::backlog).hasMessageContaining("record 1 was accepted twice");
    }

    @Test
    void failedAcknowledgementInvalidatesTheRound() {
        ledger.onFailure(new IllegalStateException("the lock has expired"));
        ledger.onConfirmed(List.of(first, second));

        assertThatThrownBy(ledger::backlog).hasMessageContaining("the lock has expired");
    }
}
