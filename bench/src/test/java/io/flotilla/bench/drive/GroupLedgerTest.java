package io.flotilla.bench.drive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class GroupLedgerTest {
    @Test
    void recordsMayArriveInAnyOrder() {
        assertThat(unreadAfterAwaitingThree(2, 0, 1, 3)).containsExactly(3);
    }

    @Test
    void aMissingRecordFailsEvenIfTheCountIsRight() {
        assertThatThrownBy(() -> unreadAfterAwaitingThree(0, 2, 3)).hasMessageContaining("group g lacks record 1 of 3");
    }

    @Test
    void aDuplicateFails() {
        assertThatThrownBy(() -> unreadAfterAwaitingThree(0, 0, 1, 2)).hasMessageContaining("record 0 twice");
    }

    private static Queue<Integer> unreadAfterAwaitingThree(Integer... numbers) {
        Queue<Integer> topic = new ArrayDeque<>(List.of(numbers));
        GroupLedger ledger = new GroupLedger("g");
        ledger.awaitAll(3, () -> {
            if (topic.isEmpty()) {
                throw new IllegalStateException("no records");
            }
            ledger.receive(topic.remove());
        });
        return topic;
    }
}
