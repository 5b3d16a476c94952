package io.flotilla.sim.check;

import io.flotilla.model.image.Durability;

/**
 * A record that was acknowledged to a producer with acks=all.
 *
 * @param value unique within the run
 * @param offset as reported to the producer
 * @param leaderEpoch of the leader that acknowledged it; -1 if the gateway responded
 * @param durability the topic's durability when the record was acknowledged
 * @param atNanos when the producer received the acknowledgement
 */
public record AckedRecord(long value, long offset, int leaderEpoch, Durability durability, long atNanos) {}
