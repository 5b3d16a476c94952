package io.flotilla.kafka.api;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.kafka.api.fetch.FetchSessionCache;
import io.flotilla.kafka.api.share.ShareSessionCache;

/**
 * What a broker keeps between the fetches of its Kafka clients, for all listeners. Thread-safe.
 *
 * @param fetchRotations bounds the {@code FetchRotation}s of all connections
 */
public record KafkaSessions(FetchSessionCache fetches, MemoryPool fetchRotations, ShareSessionCache shares) {}
