package io.flotilla.mirror.source;

import java.util.Map;

/**
 * The Kafka client properties for one source.
 *
 * @param origin for error messages: the file, or why there is none
 */
public record Credentials(String origin, Map<String, String> properties) {
    @Override
    public String toString() {
        return origin;
    }
}
