package io.flotilla.broker.coordinator.transaction.core;

import io.flotilla.model.transaction.OpenWrites;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;

/**
 * One transaction of a transactional id.
 *
 * @param number counts the id's transactions from 1
 * @param startMs milliseconds since the Unix epoch
 * @param revision a metadata revision at which all its partitions had been created
 */
public record Transaction(
        long number, ProducerIdAndEpoch producer, long startMs, Participants participants, long revision) {
    public Transaction withParticipants(Participants others) {
        return new Transaction(number, producer, startMs, others, revision);
    }

    boolean includes(OpenWrites writes) {
        return writes.producer().equals(producer)
                && (writes.number() == OpenWrites.UNKNOWN_NUMBER || writes.number() == number)
                && participants.containsAll(writes.participant());
    }
}
