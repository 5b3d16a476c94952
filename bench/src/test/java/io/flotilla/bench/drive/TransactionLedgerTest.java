package io.flotilla.bench.drive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class TransactionLedgerTest {
    private final TransactionLedger ledger = new TransactionLedger(2, 2);

    @Test
    void isFullyReadOnlyWithEveryPartitionOfEveryCommittedTransaction() {
        List<byte[]> first = ledger.next(0, true);
        ledger.next(0, false);
        List<byte[]> second = ledger.next(1, true);

        second.forEach(ledger::onRead);
        ledger.onRead(first.get(0));
        assertThat(ledger.isFullyRead()).isFalse();
        ledger.onRead(first.get(1));
        assertThat(ledger.isFullyRead()).isTrue();
    }

    @Test
    void abortedRecordFailsTheCheck() {
        byte[] aborted = ledger.next(0, false).get(0);

        assertThatThrownBy(() -> ledger.onRead(aborted)).hasMessageContaining("an aborted record");
    }

    @Test
    void duplicateAndGapFailTheCheck() {
        List<byte[]> first = ledger.next(0, true);
        List<byte[]> second = ledger.next(0, true);
        ledger.onRead(first.get(0));

        assertThatThrownBy(() -> ledger.onRead(first.get(0))).hasMessageContaining("instead of transaction 1");
        assertThatThrownBy(() -> ledger.onRead(second.get(1))).hasMessageContaining("instead of transaction 0");
    }
}
