package io.flotilla.broker.replication.replica;

import io.flotilla.model.id.Endpoint;

/**
 * The broker incarnation that a follower fetches from.
 *
 * @param brokerEpoch its broker epoch; a fetch stream is tied to it
 * @param endpoint its internal listener
 */
public record LeaderAddress(int brokerId, long brokerEpoch, Endpoint endpoint) {}
