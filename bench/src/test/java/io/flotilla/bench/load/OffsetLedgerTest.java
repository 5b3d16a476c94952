package io.flotilla.bench.load;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OffsetLedgerTest {
    @ParameterizedTest
    @ValueSource(longs = {0, 2})
    void aDuplicateOrAGapFails(long offset) {
        OffsetLedger ledger = new OffsetLedger();
        ledger.receive(3, 0);
        ledger.receive(0, 0);
        ledger.receive(0, 1);

        assertThatThrownBy(() -> ledger.receive(3, offset))
                .hasMessage("received offset " + offset + " of partition 3 instead of 1");
    }
}
