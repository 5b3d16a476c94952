package io.flotilla.server.config;

/**
 * The settings of the schema registry.
 *
 * @param replicationFactor of its topic, at the creation; 0 means min(3, brokers)
 */
public record SchemasConfig(long bytesMax, int replicationFactor) {
    /** Caps the size at a quarter of this broker's heap, since the registry can take twice its size. */
    static SchemasConfig of(ServerProperties properties) {
        return new SchemasConfig(
                Math.min(
                        HeapDefaults.of(properties, ServerKey.SCHEMAS_MAX_BYTES, 8),
                        Runtime.getRuntime().maxMemory() / 4),
                properties.number(ServerKey.SCHEMAS_REPLICATION_FACTOR));
    }
}
