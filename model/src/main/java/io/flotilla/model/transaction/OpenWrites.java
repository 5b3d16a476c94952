package io.flotilla.model.transaction;

/**
 * Transactional writes that a participant holds, and for which it has no marker.
 *
 * @param number the transaction's number, or {@link #UNKNOWN_NUMBER}
 */
public record OpenWrites(ProducerIdAndEpoch producer, long number, Participants participant) {
    public static final long UNKNOWN_NUMBER = 0;
}
