package io.flotilla.model.image;

import io.flotilla.model.record.payload.SchemaIdScan;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Among which subjects a topic's keys and values must have their schema ids.
 *
 * @param keyStrategy null unless keys are validated; likewise for values
 */
public record SchemaValidation(
        @Nullable SubjectNameStrategy keyStrategy, @Nullable SubjectNameStrategy valueStrategy) {
    public static final SchemaValidation NONE = new SchemaValidation(null, null);

    public static SchemaValidation of(Map<String, String> configs) {
        return new SchemaValidation(
                strategy(TopicConfigKey.KEY_SCHEMA_VALIDATION, configs),
                strategy(TopicConfigKey.VALUE_SCHEMA_VALIDATION, configs));
    }

    private static @Nullable SubjectNameStrategy strategy(TopicConfigKey validation, Map<String, String> configs) {
        return Boolean.parseBoolean(validation.valueIn(configs))
                ? validation
                        .subjectNameStrategy()
                        .flatMap(key -> SubjectNameStrategy.named(key.valueIn(configs)))
                        .orElse(SubjectNameStrategy.TOPIC_NAME)
                : null;
    }

    public boolean keys() {
        return keyStrategy != null;
    }

    public boolean values() {
        return valueStrategy != null;
    }

    /** A collector for one produce request; null if nothing is validated. */
    public @Nullable SchemaIdScan newIds() {
        return keys() || values() ? new SchemaIdScan(keys(), values()) : null;
    }

    /** Whether the collector has exactly the ids that are validated. */
    public boolean matches(SchemaIdScan ids) {
        return keys() == (ids.keys() != null) && values() == (ids.values() != null);
    }
}
