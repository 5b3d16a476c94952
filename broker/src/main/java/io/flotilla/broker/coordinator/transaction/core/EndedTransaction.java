package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.transaction.Participants;

/**
 * A transaction whose outcome is decided.
 *
 * @param transaction has no participants once all markers are committed
 * @param markerEpoch the transaction's epoch, plus 1 if ending it raised the producer's epoch
 */
public record EndedTransaction(Transaction transaction, boolean committed, int markerEpoch) {
    public boolean needsMarkers() {
        return !transaction.participants().isEmpty();
    }

    public EndedTransaction withParticipants(Participants others) {
        return new EndedTransaction(transaction.withParticipants(others), committed, markerEpoch);
    }
}
