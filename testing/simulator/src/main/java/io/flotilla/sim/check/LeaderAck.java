package io.flotilla.sim.check;

/**
 * A record that was acknowledged to a producer with acks=1.
 *
 * @param value unique within the run
 * @param leaderEpoch of the leader that acknowledged it
 */
public record LeaderAck(long value, long offset, int leaderEpoch, long sentAtNanos) {}
