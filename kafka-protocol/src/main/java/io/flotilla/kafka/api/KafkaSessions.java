package io.flotilla.kafka.api;

import io.flotilla.broker.request.network.MemoryPool;

/**
 * What a broker keeps between the fetches of its Kafka clients, for all listeners. Thread-safe.
 *
 * @param fetchRotations bounds the {@link FetchRotation}s of all connections
 */
public record KafkaSessions(FetchSessionCache fetches, MemoryPool fetchRotations, ShareSessionCache shares) {}
