package io.flotilla.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * The dates and times of Debezium and Kafka Connect, which have a {@code connect.name} and often no logical type.
 * Filters compare them as times, and a new version must keep their unit. They stay integers or strings in JSON.
 */
final class ConnectTimes {
    static final String NAME = "connect.name";

    private static final Map<String, LogicalType> TYPES = Map.of(
            "io.debezium.time.Date", LogicalTypes.date(),
            "io.debezium.time.Time", LogicalTypes.timeMillis(),
            "io.debezium.time.MicroTime", LogicalTypes.timeMicros(),
            "io.debezium.time.NanoTime", new LogicalType("time-nanos"),
            "io.debezium.time.Timestamp", LogicalTypes.timestampMillis(),
            "io.debezium.time.MicroTimestamp", LogicalTypes.timestampMicros(),
            "io.debezium.time.NanoTimestamp", LogicalTypes.timestampNanos(),
            "org.apache.kafka.connect.data.Date", LogicalTypes.date(),
            "org.apache.kafka.connect.data.Time", LogicalTypes.timeMillis(),
            "org.apache.kafka.connect.data.Timestamp", LogicalTypes.timestampMillis());

    /** A string as in ISO 8601. */
    private static final String ZONED = "io.debezium.time.ZonedTimestamp";

    private ConnectTimes() {}

    static void annotate(Schema type, JsonNode definition) {
        String name = definition.path(NAME).asText();
        boolean fits =
                type.getType() == Schema.Type.INT || (type.getType() == Schema.Type.LONG && !name.endsWith("Date"));
        if ((fits && TYPES.containsKey(name)) || (type.getType() == Schema.Type.STRING && name.equals(ZONED))) {
            type.addProp(NAME, name);
        }
    }

    static boolean isZoned(Schema string) {
        return ZONED.equals(string.getProp(NAME));
    }

    /** The logical type, or else the one that the name of an int or a long stands for; null for a plain value. */
    static @Nullable LogicalType of(Schema type) {
        String name = type.getProp(NAME);
        return type.getLogicalType() != null || name == null ? type.getLogicalType() : TYPES.get(name);
    }
}
