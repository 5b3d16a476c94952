package io.flotilla.model.image;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** The type of a config's value, as in Kafka. */
public enum ConfigType {
    BOOLEAN,
    STRING,
    INT,
    LONG,
    DOUBLE,
    LIST,
    PASSWORD;

    /** Normalizes a value as Kafka does: {@code " False"} becomes {@code false}. An invalid value stays invalid. */
    public String normalize(String value) {
        String trimmed = value.trim();
        try {
            return switch (this) {
                case BOOLEAN -> trimmed.toLowerCase(Locale.ROOT);
                case INT, LONG -> Long.toString(Long.parseLong(trimmed));
                case DOUBLE -> Double.toString(Double.parseDouble(trimmed));
                case LIST ->
                    Arrays.stream(trimmed.split(",", -1))
                            .map(String::trim)
                            .distinct()
                            .collect(Collectors.joining(","));
                case STRING, PASSWORD -> trimmed;
            };
        } catch (NumberFormatException e) {
            return trimmed;
        }
    }
}
