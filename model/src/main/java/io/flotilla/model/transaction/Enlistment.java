package io.flotilla.model.transaction;

/**
 * A request to add participants to a producer's current transaction, which starts one if necessary.
 *
 * @param verifyOnly adds nothing, and succeeds only if the client has already added them (before KIP-890)
 */
public record Enlistment(
        String transactionalId, ProducerIdAndEpoch producer, Participants participants, boolean verifyOnly) {}
