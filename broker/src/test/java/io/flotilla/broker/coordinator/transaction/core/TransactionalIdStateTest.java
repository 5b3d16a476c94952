package io.flotilla.broker.coordinator.transaction.core;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.error.Invariant.InvariantBroken;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TransactionalIdStateTest {
    private static final ProducerIdAndEpoch PRODUCER = new ProducerIdAndEpoch(7, 3);
    private static final Transaction FIRST = new Transaction(1, PRODUCER, 0, Participants.ofGroup("g"), 0);
    private static final TransactionalIdState IDLE =
            new TransactionalIdState("id", PRODUCER, ProducerIdAndEpoch.NONE, 1_000, 0, 1, null, null, null, 5, 0);

    @Test
    void anOutcomeStaysUntilItsMarkersAreCommitted() {
        TransactionalIdState committing = IDLE.withTransactions(2, null, new EndedTransaction(FIRST, true, 3));

        assertBroken(committing, IDLE.withTransactions(2, null, new EndedTransaction(FIRST, false, 3)), "is replaced");
        assertBroken(committing, null, "is deleted");
    }

    @Test
    void anOngoingTransactionIsNotForgotten() {
        assertBroken(IDLE.withTransactions(1, FIRST, null), IDLE.withTransactions(2, null, null), "is dropped");
    }

    @Test
    void aFencedProducerStaysFenced() {
        assertBroken(IDLE, IDLE.withProducer(new ProducerIdAndEpoch(7, 2), PRODUCER), "moves back");
        assertBroken(IDLE, IDLE.withLockToken(4), "moves back");
    }

    private static void assertBroken(TransactionalIdState state, @Nullable TransactionalIdState next, String message) {
        assertThatThrownBy(() -> state.checkSuccessor(next))
                .isInstanceOf(InvariantBroken.class)
                .hasMessageContaining(message);
    }
}
