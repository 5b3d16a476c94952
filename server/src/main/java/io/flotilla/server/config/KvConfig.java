package io.flotilla.server.config;

import io.flotilla.broker.coordinator.kv.core.KvSettings;

/**
 * The settings of the key-value store.
 *
 * @param replicationFactor of its topic, at the creation; 0 means min(3, brokers)
 */
public record KvConfig(KvSettings store, int replicationFactor) {
    static KvConfig of(ServerProperties properties) {
        return new KvConfig(
                new KvSettings(
                        HeapDefaults.of(properties, ServerKey.KV_MAX_BYTES, 8),
                        HeapDefaults.of(properties, ServerKey.KV_HISTORY_MAX_BYTES, 32),
                        Runtime.getRuntime().maxMemory()),
                properties.number(ServerKey.KV_REPLICATION_FACTOR));
    }

    /**
     * Lowers the cluster's kv.max.bytes to a quarter of this broker's heap, since the store can take twice its size.
     * The broker's own file may allow more.
     */
    KvConfig fitting(KvConfig ofFile) {
        long bytesMax = Math.min(store.bytesMax(), Math.max(ofFile.store.bytesMax(), store.heapBytes() / 4));
        return new KvConfig(new KvSettings(bytesMax, store.historyBytesMax(), store.heapBytes()), replicationFactor);
    }
}
