package io.flotilla.model.image;

import io.flotilla.model.record.payload.SchemaIdScan;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Whether a topic's keys and values must have the id of a version of its subjects, TOPIC-key and TOPIC-value. */
public record SchemaValidation(boolean keys, boolean values) {
    public static final SchemaValidation NONE = new SchemaValidation(false, false);

    static final String TOPIC_NAME_STRATEGY = "io.confluent.kafka.serializers.subject.TopicNameStrategy";

    public static SchemaValidation of(Map<String, String> configs) {
        boolean keys = Boolean.parseBoolean(TopicConfigKey.KEY_SCHEMA_VALIDATION.valueIn(configs));
        boolean values = Boolean.parseBoolean(TopicConfigKey.VALUE_SCHEMA_VALIDATION.valueIn(configs));
        return keys || values ? new SchemaValidation(keys, values) : NONE;
    }

    /** A collector for one produce request; null if nothing is validated. */
    public @Nullable SchemaIdScan newIds() {
        return keys || values ? new SchemaIdScan(keys, values) : null;
    }

    /** Whether the collector has exactly the ids that are validated. */
    public boolean matches(SchemaIdScan ids) {
        return keys == (ids.keys() != null) && values == (ids.values() != null);
    }
}
