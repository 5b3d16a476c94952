package io.flotilla.model.error;

/**
 * The leader on which to retry a request.
 *
 * @param brokerId the leader's id
 * @param endpoint its client listener as "host:port"; empty where unknown
 * @param leaderEpoch epoch of its leadership
 */
public record LeaderHint(int brokerId, String endpoint, int leaderEpoch) {}
