package io.flotilla.mirror.source;

import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The Kafka client properties for one source.
 *
 * @param origin for error messages: the file, or why there is none
 * @param redactor removes the values of config providers from an error message
 */
public record Credentials(String origin, Map<String, String> properties, UnaryOperator<String> redactor) {
    public Credentials(String origin, Map<String, String> properties) {
        this(origin, properties, UnaryOperator.identity());
    }

    @Override
    public String toString() {
        return origin;
    }
}
