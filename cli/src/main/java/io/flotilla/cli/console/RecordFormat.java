package io.flotilla.cli.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.util.RawValue;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.JsonOutput;
import io.flotilla.cli.console.RecordSchemas.Decoded;
import io.flotilla.client.ConsumerRecord;
import io.flotilla.client.TimestampType;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.text.Suggestion;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.server.input.ErrorMessages;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Formats records, with the properties of Kafka's console consumer. Not thread-safe. */
final class RecordFormat {
    private static final Map<String, String> DEFAULTS = new TreeMap<>(Map.ofEntries(
            Map.entry("print.timestamp", "false"),
            Map.entry("print.partition", "false"),
            Map.entry("print.offset", "false"),
            Map.entry("print.epoch", "false"),
            Map.entry("print.headers", "false"),
            Map.entry("print.key", "false"),
            Map.entry("print.value", "true"),
            Map.entry("key.separator", "\t"),
            Map.entry("headers.separator", ","),
            Map.entry("line.separator", "\n"),
            Map.entry("null.literal", "null"),
            Map.entry("key.deserializer", "ByteArrayDeserializer"),
            Map.entry("value.deserializer", "ByteArrayDeserializer"),
            Map.entry("headers.deserializer", "ByteArrayDeserializer")));

    private final Map<String, String> properties;
    private final Content key;
    private final Content value;
    private final Content header;
    private final @Nullable RecordSchemas schemas;
    private final Consumer<String> warnings;

    private RecordFormat(Map<String, String> properties, @Nullable RecordSchemas schemas, Consumer<String> warnings)
            throws CommandFailure {
        this.properties = properties;
        this.schemas = schemas;
        this.warnings = warnings;
        this.key = Content.of(text("key.deserializer"));
        this.value = Content.of(text("value.deserializer"));
        this.header = Content.of(text("headers.deserializer"));
    }

    /** How to deserialize a key, value or header. */
    private enum Content {
        STRING(0),
        BYTE_ARRAY(0),
        SHORT(Short.BYTES),
        INTEGER(Integer.BYTES),
        LONG(Long.BYTES),
        FLOAT(Float.BYTES),
        DOUBLE(Double.BYTES),
        UUID(0);

        /** The required size in bytes; 0 means any. */
        private final int size;

        Content(int size) {
            this.size = size;
        }

        /** Accepts the qualified or simple name of a Kafka deserializer, such as {@code LongDeserializer}. */
        static Content of(String deserializer) throws CommandFailure {
            return switch (deserializer.substring(deserializer.lastIndexOf('.') + 1)) {
                case "StringDeserializer" -> STRING;
                case "ByteArrayDeserializer", "BytesDeserializer" -> BYTE_ARRAY;
                case "ShortDeserializer" -> SHORT;
                case "IntegerDeserializer" -> INTEGER;
                case "LongDeserializer" -> LONG;
                case "FloatDeserializer" -> FLOAT;
                case "DoubleDeserializer" -> DOUBLE;
                case "UUIDDeserializer" -> UUID;
                default ->
                    throw new CommandFailure("'" + deserializer
                            + "' is not supported; use String, ByteArray, Short, Integer, Long, Float, Double or"
                            + " UUIDDeserializer");
            };
        }

        String read(ByteBuffer bytes) throws CommandFailure {
            if (size > 0 && bytes.remaining() != size) {
                throw new CommandFailure("a value of " + bytes.remaining() + " bytes is not a valid " + this
                        + ", whose size is " + size);
            }
            return switch (this) {
                case STRING, BYTE_ARRAY, UUID ->
                    StandardCharsets.UTF_8.decode(bytes).toString();
                case SHORT -> Short.toString(bytes.getShort());
                case INTEGER -> Integer.toString(bytes.getInt());
                case LONG -> Long.toString(bytes.getLong());
                case FLOAT -> Float.toString(bytes.getFloat());
                case DOUBLE -> Double.toString(bytes.getDouble());
            };
        }
    }

    /** Applies Kafka's defaults, and rejects unknown properties. */
    static RecordFormat of(Map<String, String> given) throws CommandFailure {
        Map<String, String> properties = new TreeMap<>(DEFAULTS);
        for (Map.Entry<String, String> property : given.entrySet()) {
            if (properties.replace(property.getKey(), property.getValue()) == null) {
                throw new CommandFailure("--property " + property.getKey() + " is not known"
                        + Suggestion.nearest(property.getKey(), DEFAULTS.keySet())
                                .map(nearest -> "; " + nearest + " is")
                                .orElse(""));
            }
        }
        return new RecordFormat(properties, null, warning -> {});
    }

    /** Returns a format that prints keys and values as JSON if they have a schema, and no deserializer is set. */
    RecordFormat decoding(RecordSchemas schemas, Consumer<String> warnings) throws CommandFailure {
        return new RecordFormat(properties, schemas, warnings);
    }

    /** A Read does not tell the leader epoch, which becomes -1. */
    static ConsumerRecord toRecord(ConsumedRecord record) {
        return new ConsumerRecord(
                new TopicPartition(record.getTopic(), record.getPartition()),
                record.getOffset(),
                record.getTimestampMs(),
                -1,
                record.hasKey() ? record.getKey().toByteArray() : null,
                record.hasValue() ? record.getValue().toByteArray() : null,
                record.getHeadersList().stream()
                        .map(each -> new RecordHeader(
                                each.getKey(),
                                each.hasValue()
                                        ? ByteBuffer.wrap(each.getValue().toByteArray())
                                        : null))
                        .toList());
    }

    /**
     * Formats a record, including the line separator.
     *
     * @param timestampType null if it is unknown
     */
    byte[] format(ConsumerRecord record, @Nullable TimestampType timestampType) throws CommandFailure {
        List<byte[]> fields = new ArrayList<>();
        if (prints("print.timestamp")) {
            boolean appendTime = timestampType == TimestampType.LOG_APPEND_TIME;
            String label = timestampType == null ? "Timestamp:" : appendTime ? "LogAppendTime:" : "CreateTime:";
            fields.add(utf8(label + record.timestampMs()));
        }
        if (prints("print.partition")) {
            fields.add(utf8("Partition:" + record.partition()));
        }
        if (prints("print.offset")) {
            fields.add(utf8("Offset:" + record.offset()));
        }
        if (prints("print.epoch")) {
            fields.add(utf8("Epoch:" + record.leaderEpoch()));
        }
        if (prints("print.headers")) {
            fields.add(headers(record.headers()));
        }
        if (prints("print.key")) {
            Decoded decoded = decode(record, "key");
            fields.add(decoded == null ? render(key, wrapped(record.key())) : utf8(decoded.json()));
        }
        if (prints("print.value")) {
            Decoded decoded = decode(record, "value");
            fields.add(decoded == null ? render(value, wrapped(record.value())) : utf8(decoded.json()));
        }
        return join(fields, text("key.separator"), text("line.separator"));
    }

    /** Formats the whole record as one line of JSON. Applies the deserializers and ignores the print.* properties. */
    String json(ConsumerRecord record) throws CommandFailure {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("topic", record.topic());
        fields.put("partition", record.partition());
        fields.put("offset", record.offset());
        fields.put("epoch", record.leaderEpoch());
        fields.put("timestamp", record.timestampMs());
        List<Map<String, Object>> headers = new ArrayList<>();
        for (RecordHeader each : record.headers()) {
            Map<String, Object> pair = new LinkedHashMap<>(Map.of("key", each.key()));
            put(pair, "value", header, each.value());
            headers.add(pair);
        }
        fields.put("headers", headers);
        put(fields, "key", key, wrapped(record.key()));
        put(fields, "value", value, wrapped(record.value()));
        for (String name : List.of("key", "value")) {
            Decoded decoded = decode(record, name);
            if (decoded != null) {
                fields.put(name, new RawValue(decoded.json()));
                fields.remove(name + "Base64");
                fields.put(name + "SchemaId", decoded.schemaId());
                if (!decoded.messageName().isEmpty()) {
                    fields.put(name + "MessageName", decoded.messageName());
                }
            }
        }
        try {
            return JsonOutput.line(fields) + "\n";
        } catch (JsonProcessingException e) {
            throw new CommandFailure("the record cannot be written as JSON: " + e.getMessage());
        }
    }

    /** Returns null if the record's "key" or "value" is to be printed as usual. */
    private @Nullable Decoded decode(ConsumerRecord record, String name) {
        boolean isKey = name.equals("key");
        byte[] bytes = isKey ? record.key() : record.value();
        if (schemas == null || bytes == null || (isKey ? key : value) != Content.BYTE_ARRAY) {
            return null;
        }
        String problem = "it has no schema id";
        try {
            Decoded decoded =
                    schemas.decode(bytes, record.headers(), isKey ? SchemaKey.KEY_HEADER : SchemaKey.VALUE_HEADER);
            if (decoded != null || isKey) { // plain keys are usual beside encoded values
                return decoded;
            }
        } catch (SchemaException e) {
            problem = ErrorMessages.escape(e.getMessage());
        }
        warnings.accept("warning: " + record.topicPartition() + " at offset " + record.offset() + ": the " + name
                + " is not decoded: " + problem);
        return null;
    }

    /** Adds the field as text, plus a Base64 field if raw bytes are not valid UTF-8, which JSON cannot hold. */
    private static void put(Map<String, Object> fields, String name, Content content, @Nullable ByteBuffer bytes)
            throws CommandFailure {
        if (bytes == null) {
            fields.put(name, null);
            return;
        }
        String text = content.read(bytes.duplicate());
        fields.put(name, text);
        if (content == Content.BYTE_ARRAY && !Arrays.equals(utf8(text), copy(bytes))) {
            fields.put(name + "Base64", Base64.getEncoder().encodeToString(copy(bytes)));
        }
    }

    private byte[] headers(List<RecordHeader> headers) throws CommandFailure {
        List<byte[]> pairs = new ArrayList<>();
        for (RecordHeader each : headers) {
            pairs.add(join(List.of(utf8(each.key()), render(header, each.value())), ":", ""));
        }
        return pairs.isEmpty() ? utf8("NO_HEADERS") : join(pairs, text("headers.separator"), "");
    }

    private byte[] render(Content content, @Nullable ByteBuffer bytes) throws CommandFailure {
        if (bytes == null) {
            return utf8(text("null.literal"));
        }
        return content == Content.BYTE_ARRAY ? copy(bytes) : utf8(content.read(bytes.duplicate()));
    }

    private static byte[] join(List<byte[]> parts, String separator, String terminator) {
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        for (int i = 0; i < parts.size(); i++) {
            joined.writeBytes(parts.get(i));
            joined.writeBytes(utf8(i < parts.size() - 1 ? separator : terminator));
        }
        return joined.toByteArray();
    }

    private static byte[] copy(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static @Nullable ByteBuffer wrapped(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    private boolean prints(String property) {
        return Boolean.parseBoolean(text(property).trim());
    }

    private String text(String property) {
        return properties.getOrDefault(property, "");
    }
}
