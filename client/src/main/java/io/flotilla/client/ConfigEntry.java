package io.flotilla.client;

/**
 * The effective value of a config.
 *
 * @param source the source of the value
 * @param readOnly whether it is immutable, or can only be changed by editing server.properties and restarting
 */
public record ConfigEntry(String key, String value, Source source, boolean readOnly) {
    /** The source of a value, from highest to lowest precedence. */
    public enum Source {
        DYNAMIC_TOPIC_CONFIG,
        DYNAMIC_GROUP_CONFIG,
        DYNAMIC_BROKER_CONFIG,
        DYNAMIC_DEFAULT_BROKER_CONFIG,
        STATIC_BROKER_CONFIG,
        DEFAULT_CONFIG,
        /** A source reported by a newer broker that this client does not recognize. */
        UNKNOWN,
        /** The only source of log levels. */
        DYNAMIC_BROKER_LOGGER_CONFIG
    }
}
