package io.flotilla.schema.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.flotilla.model.filter.Field;
import io.flotilla.model.filter.FieldValue;
import io.flotilla.model.filter.Fields;
import io.flotilla.schema.api.ScaledDecimal;
import io.flotilla.schema.api.SchemaLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the fields that a filter names in one Protobuf message. A field without presence has its zero value. */
final class ProtobufFields {
    private final AnyTypes types;
    private final Fields fields;
    private final int workMax;

    /** The bytes parsed and printed. */
    private int work;

    private ProtobufFields(AnyTypes types, Fields fields, int payloadBytes) {
        this.types = types;
        this.fields = fields;
        this.workMax = SchemaLimits.filterWorkMax(payloadBytes);
        this.work = payloadBytes;
    }

    /** Returns the bytes that it has parsed and printed. */
    static int read(ByteBuffer payload, Descriptor type, AnyTypes types, Fields fields) throws IOException {
        var reader = new ProtobufFields(types, fields, payload.remaining());
        reader.message(JsonDecoder.parse(payload, type, types), fields.root());
        return reader.work;
    }

    private void message(Message message, Field field) throws IOException {
        Descriptor type = message.getDescriptorForType();
        if (type.getFile().getPackage().equals("google.protobuf")) {
            // The JSON mapping defines what a Timestamp, a wrapper, a Struct or an Any stands for.
            byte[] json = JsonDecoder.write(message, types, Math.min(SchemaLimits.JSON_BYTES_MAX, workMax - work));
            work += json.length;
            switch (type.getFullName()) {
                case "google.protobuf.Timestamp" -> fields.set(field, FieldValue.time(unquoted(json)));
                case "google.protobuf.Duration" -> fields.set(field, FieldValue.duration(unquoted(json)));
                default -> fields.setJson(field, ByteBuffer.wrap(json));
            }
            return;
        }
        fields.set(field, standsFor(message));
        for (Map.Entry<String, Field> child : field.children().entrySet()) {
            FieldDescriptor member = find(type, child.getKey());
            if (member != null && member.isRepeated()) {
                repeated(member, (List<?>) message.getField(member), child.getValue());
            } else if (member != null && (!member.hasPresence() || message.hasField(member))) {
                single(member, message.getField(member), child.getValue());
            }
        }
    }

    private static ByteBuffer unquoted(byte[] json) {
        return ByteBuffer.wrap(json, 1, json.length - 2);
    }

    /** By its name or else its JSON name, with which a renamed field keeps its old name for filters. */
    static @Nullable FieldDescriptor find(Descriptor type, String name) {
        FieldDescriptor named = type.findFieldByName(name);
        return named != null
                ? named
                : type.getFields().stream()
                        .filter(field -> field.getJsonName().equals(name))
                        .findFirst()
                        .orElse(null);
    }

    /** The number or time that a message of a common type holds; a container for any other. */
    private static FieldValue standsFor(Message message) {
        String name = message.getDescriptorForType().getFullName();
        if (ScaledDecimal.hasName(name)
                && member(message, "scale") instanceof Integer scale
                && member(message, "value") instanceof ByteString unscaled) {
            return ScaledDecimal.of(scale, unscaled.toByteArray());
        }
        if (name.equals("google.type.Date")
                && member(message, "year") instanceof Integer year
                && member(message, "month") instanceof Integer month
                && member(message, "day") instanceof Integer day) {
            String date = String.format(Locale.ROOT, "%04d-%02d-%02d", year, month, day);
            // A zero stands for a part that is left out, as in the month in which a card expires.
            return month == 0 || day == 0
                    ? FieldValue.string(date)
                    : FieldValue.time(StandardCharsets.UTF_8.encode(date));
        }
        return name.equals("google.type.Decimal") && member(message, "value") instanceof String decimal
                ? FieldValue.number(decimal)
                : FieldValue.CONTAINER;
    }

    private static @Nullable Object member(Message message, String name) {
        FieldDescriptor member = message.getDescriptorForType().findFieldByName(name);
        return member == null ? null : message.getField(member);
    }

    private void repeated(FieldDescriptor type, List<?> items, Field field) throws IOException {
        fields.set(field, FieldValue.CONTAINER);
        for (int i = 0; i < items.size() && field.hasChildren(); i++) {
            if (type.isMapField() && items.get(i) instanceof Message entry) {
                FieldDescriptor key = type.getMessageType().findFieldByNumber(1);
                FieldDescriptor value = type.getMessageType().findFieldByNumber(2);
                single(value, entry.getField(value), field.child(text(key, entry.getField(key))));
            } else {
                single(type, items.get(i), field.element(i));
            }
        }
    }

    private void single(FieldDescriptor type, Object value, @Nullable Field field) throws IOException {
        if (field != null && value instanceof Message message) {
            message(message, field);
        } else if (field != null) {
            fields.set(field, scalar(type, value));
        }
    }

    private static @Nullable FieldValue scalar(FieldDescriptor type, Object value) {
        return switch (value) {
            case Float real -> FieldValue.real(real.toString(), real);
            case Double real -> FieldValue.real(real.toString(), real);
            case Number _ -> FieldValue.number(text(type, value));
            case ByteString bytes -> FieldValue.binary(bytes.asReadOnlyByteBuffer());
            case EnumValueDescriptor symbol when symbol.getFullName().equals("google.protobuf.NULL_VALUE") -> null;
            // The schema lacks a symbol that has no index.
            case EnumValueDescriptor symbol ->
                symbol.getIndex() < 0
                        ? FieldValue.number(Integer.toString(symbol.getNumber()))
                        : FieldValue.string(symbol.getName());
            default -> FieldValue.string(value.toString());
        };
    }

    private static String text(FieldDescriptor type, Object value) {
        return switch (type.getType()) {
            case UINT32, FIXED32 -> Integer.toUnsignedString((Integer) value);
            case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
            default -> value.toString();
        };
    }
}
