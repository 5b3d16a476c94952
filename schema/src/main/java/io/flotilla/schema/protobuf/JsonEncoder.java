package io.flotilla.schema.protobuf;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.FloatingPoint;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Builds one message from JSON by Protobuf's mapping. {@link JsonFormat} reads only the well-known types: it names no
 * path in its errors, takes a number for a string, and builds a tree of the whole input first.
 */
final class JsonEncoder {
    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();
    private static final Set<String> WELL_KNOWN = Set.of(
            "google/protobuf/any.proto",
            "google/protobuf/duration.proto",
            "google/protobuf/field_mask.proto",
            "google/protobuf/struct.proto",
            "google/protobuf/timestamp.proto");
    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,400}+(\\.\\d{1,400}+)?([eE][+-]?\\d{1,3})?");

    private final HeapBudget budget = new HeapBudget("the JSON");
    private final Map<Descriptor, Map<String, FieldDescriptor>> fieldsByName = new HashMap<>();
    private final String json;
    private final JsonParser in;
    private final Descriptor root;
    private final AnyTypes types;
    private final Runnable onRounding;

    private JsonEncoder(String json, JsonParser in, Descriptor root, AnyTypes types, Runnable onRounding) {
        this.json = json;
        this.in = in;
        this.root = root;
        this.types = types;
        this.onRounding = onRounding;
    }

    static Message read(String json, Descriptor type, AnyTypes types, Runnable onRounding) throws IOException {
        if (json.length() > SchemaLimits.JSON_BYTES_MAX) {
            throw new SchemaException("the JSON exceeds the limit of " + SchemaLimits.JSON_BYTES_MAX + " bytes");
        }
        try (JsonParser in = JSON.createParser(json)) {
            JsonEncoder encoder = new JsonEncoder(json, in, type, types, onRounding);
            try {
                in.nextToken();
                Message message = encoder.message(type, 0);
                if (in.nextToken() != null) {
                    throw encoder.error("more text follows the JSON value; send one value");
                }
                return message;
            } catch (JsonProcessingException e) {
                throw encoder.error("invalid JSON: " + e.getOriginalMessage());
            }
        }
    }

    private Message message(Descriptor type, int depth) throws IOException {
        budget.chargeMessage(type, depth);
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        if (WELL_KNOWN.contains(type.getFile().getName())) {
            return wellKnown(message, depth);
        } else if (type.getFile().getName().equals("google/protobuf/wrappers.proto")) {
            FieldDescriptor value = type.findFieldByNumber(1);
            return message.setField(value, value(value, depth)).buildPartial();
        }
        expect(in.hasToken(JsonToken.START_OBJECT), "an object");
        while (in.nextToken() == JsonToken.FIELD_NAME) {
            FieldDescriptor field = field(type, in.currentName());
            if (in.nextToken() != JsonToken.VALUE_NULL || takesNull(field)) {
                set(message, field, depth);
            }
        }
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRequired() && !message.hasField(field)) {
                throw error("the required field '" + field.getName() + "' is missing");
            }
        }
        return message.buildPartial();
    }

    private FieldDescriptor field(Descriptor type, String name) {
        FieldDescriptor field = fieldsByName
                .computeIfAbsent(type, unused -> {
                    Map<String, FieldDescriptor> fields = new HashMap<>();
                    type.getFields().forEach(each -> fields.put(each.getJsonName(), each));
                    type.getFields().forEach(each -> fields.put(each.getName(), each));
                    return fields;
                })
                .get(name);
        if (field == null) {
            throw error("unknown field; remove it, or add it to the schema. " + type.getName() + " has "
                    + type.getFields().stream()
                            .limit(30)
                            .map(FieldDescriptor::getName)
                            .toList());
        }
        return field;
    }

    private static boolean takesNull(FieldDescriptor field) {
        String type = ProtoPrinter.typeName(field);
        return !field.isRepeated()
                && (type.equals(".google.protobuf.Value") || type.equals(".google.protobuf.NullValue"));
    }

    private void set(DynamicMessage.Builder message, FieldDescriptor field, int depth) throws IOException {
        budget.charge(HeapBudget.FIELD_BYTES);
        OneofDescriptor oneof = field.getRealContainingOneof();
        if (field.isRepeated() ? message.getRepeatedFieldCount(field) > 0 : message.hasField(field)) {
            throw error("the field is given under both of its names; remove one");
        } else if (oneof != null && message.hasOneof(oneof)) {
            throw error("'" + message.getOneofFieldDescriptor(oneof).getName() + "' of oneof " + oneof.getName()
                    + " is already set; remove one of them");
        } else if (field.isMapField()) {
            expect(in.hasToken(JsonToken.START_OBJECT), "an object");
            Descriptor type = field.getMessageType();
            Set<Object> keys = new HashSet<>(); // the parser finds only keys that are spelled alike
            while (in.nextToken() == JsonToken.FIELD_NAME) {
                budget.chargeMessage(type, depth + 1);
                budget.charge(3 * HeapBudget.FIELD_BYTES);
                DynamicMessage.Builder entry = DynamicMessage.newBuilder(type);
                Object key = value(type.findFieldByNumber(1), depth + 1);
                if (!keys.add(key)) {
                    throw error("the map already has this key; remove one of them");
                }
                entry.setField(type.findFieldByNumber(1), key);
                in.nextToken();
                entry.setField(type.findFieldByNumber(2), value(type.findFieldByNumber(2), depth + 1));
                message.addRepeatedField(field, entry.buildPartial());
            }
        } else if (field.isRepeated()) {
            expect(in.hasToken(JsonToken.START_ARRAY), "an array");
            while (in.nextToken() != JsonToken.END_ARRAY) {
                budget.charge(field.isPacked() ? HeapBudget.ELEMENT_BYTES : HeapBudget.FIELD_BYTES);
                message.addRepeatedField(field, value(field, depth));
            }
        } else {
            message.setField(field, value(field, depth));
        }
    }

    /** Reads the current token, which is a name if the field is a map's key. */
    private Object value(FieldDescriptor field, int depth) throws IOException {
        String text = in.getText();
        boolean isKey = in.hasToken(JsonToken.FIELD_NAME);
        return switch (field.getType()) {
            case MESSAGE, GROUP -> message(field.getMessageType(), depth + 1);
            case INT32, SINT32, SFIXED32 -> integer(field, 32, true).intValue();
            case UINT32, FIXED32 -> integer(field, 32, false).intValue();
            case INT64, SINT64, SFIXED64 -> integer(field, 64, true).longValue();
            case UINT64, FIXED64 -> integer(field, 64, false).longValue();
            case FLOAT -> (float) floating(text, true);
            case DOUBLE -> floating(text, false);
            case ENUM -> constant(field);
            case BOOL -> {
                expect(
                        isKey
                                ? text.equals("true") || text.equals("false")
                                : in.currentToken().isBoolean(),
                        "true or false");
                yield text.equals("true");
            }
            case STRING -> {
                expect(isKey || in.hasToken(JsonToken.VALUE_STRING), "a string");
                expectUnicode(text);
                budget.charge(2L * text.length());
                yield text;
            }
            case BYTES -> bytes(text);
        };
    }

    private BigInteger integer(FieldDescriptor field, int bits, boolean signed) throws IOException {
        String text = in.getText();
        BigDecimal number = NUMBER.matcher(text).matches() ? new BigDecimal(text) : null;
        if (number != null
                && (number.scale() <= 0 || number.stripTrailingZeros().scale() <= 0)) {
            BigInteger value = number.toBigInteger();
            if (signed ? value.bitLength() < bits : value.signum() >= 0 && value.bitLength() <= bits) {
                return value;
            }
        }
        throw mismatch("an integer in the range of " + ProtoPrinter.typeName(field));
    }

    private double floating(String text, boolean isFloat) throws IOException {
        if (text.equals("NaN") || text.equals("Infinity") || text.equals("-Infinity")) {
            return Double.parseDouble(text);
        }
        expect(NUMBER.matcher(text).matches(), "a number");
        double value = isFloat ? Float.parseFloat(text) : Double.parseDouble(text);
        expect(Double.isFinite(value), isFloat ? "a number in the range of float" : "a number in the range of double");
        if (!FloatingPoint.holds(new BigDecimal(text), value, isFloat)) {
            throw error("a " + (isFloat ? "float" : "double") + " would change " + text + " to "
                    + (isFloat ? Float.toString((float) value) : Double.toString(value))
                    + "; round it, or use a string or a 64-bit integer");
        }
        if (isFloat) {
            reportRounding(text);
        }
        return value;
    }

    private void reportRounding(String number) {
        if (FloatingPoint.floatRounds(Double.parseDouble(number))) {
            onRounding.run();
        }
    }

    private ByteString bytes(String text) throws IOException {
        expect(in.hasToken(JsonToken.VALUE_STRING), "a string in Base64");
        try {
            return ByteString.copyFrom(
                    Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/')));
        } catch (IllegalArgumentException e) {
            throw mismatch("a string in Base64");
        }
    }

    private EnumValueDescriptor constant(FieldDescriptor field) throws IOException {
        EnumDescriptor type = field.getEnumType();
        EnumValueDescriptor value = null;
        if (in.hasToken(JsonToken.VALUE_NUMBER_INT)) {
            int number = integer(field, 32, true).intValue();
            budget.charge(type.findValueByNumber(number) == null ? HeapBudget.MESSAGE_BYTES : 0);
            value = type.isClosed() ? type.findValueByNumber(number) : type.findValueByNumberCreatingIfUnknown(number);
        } else if (in.hasToken(JsonToken.VALUE_STRING)) {
            value = type.findValueByName(in.getText());
        } else if (in.hasToken(JsonToken.VALUE_NULL) && type.getFullName().equals("google.protobuf.NullValue")) {
            value = type.findValueByNumber(0);
        }
        if (value == null) {
            throw mismatch("one of "
                    + type.getValues().stream()
                            .limit(30)
                            .map(EnumValueDescriptor::getName)
                            .toList());
        }
        return value;
    }

    /** Charges for the value before {@link JsonFormat} sees it. An object in a Struct nests three messages. */
    private Message wellKnown(DynamicMessage.Builder message, int depth) throws IOException {
        int start = (int) in.currentTokenLocation().getCharOffset();
        Descriptor type = message.getDescriptorForType();
        Descriptor charged = type.getFullName().equals(AnyTypes.ANY) ? types.widest() : type;
        for (int open = 0; ; in.nextToken()) {
            JsonToken token = in.currentToken();
            open += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
            budget.chargeMessage(charged, depth + 3 * open);
            budget.charge(HeapBudget.MESSAGE_BYTES + 4L * in.getTextLength());
            if (token.isNumeric()) {
                floating(in.getText(), false);
            } else if (token == JsonToken.VALUE_STRING || token == JsonToken.FIELD_NAME) {
                expectUnicode(in.getText());
            }
            // Only JsonFormat knows which fields in an Any are floats.
            if (type.getFullName().equals(AnyTypes.ANY)
                    && NUMBER.matcher(in.getText()).matches()) {
                reportRounding(in.getText());
            }
            if (open == 0) {
                break;
            }
        }
        try {
            JsonFormat.parser()
                    .usingTypeRegistry(types.registry())
                    .merge(json.substring(start, (int) in.currentLocation().getCharOffset()), message);
        } catch (InvalidProtocolBufferException e) {
            throw error("not a valid " + type.getFullName() + ": " + e.getMessage());
        }
        if (type.getFullName().equals("google.protobuf.Timestamp")) {
            try {
                OffsetDateTime.parse(in.getText()); // JsonFormat takes February 30 for a day in March
            } catch (DateTimeParseException e) {
                throw mismatch("a timestamp such as \"1970-01-01T00:00:00Z\"");
            }
        }
        return message.buildPartial();
    }

    private void expectUnicode(String text) throws IOException {
        expect(text.codePoints().noneMatch(c -> c >= 0xD800 && c <= 0xDFFF), "valid Unicode");
    }

    private void expect(boolean condition, String expected) throws IOException {
        if (!condition) {
            throw mismatch(expected);
        }
    }

    private SchemaException mismatch(String expected) throws IOException {
        String text = in.hasCurrentToken() ? in.getText() : "nothing";
        String shown = text.length() > 60 ? text.substring(0, 60) + "..." : text;
        return error("expected " + expected + ", but found "
                + (in.hasToken(JsonToken.VALUE_STRING) ? '"' + shown + '"' : shown));
    }

    private SchemaException error(String problem) {
        Deque<String> path = new ArrayDeque<>();
        for (var context = in.getParsingContext(); context != null; context = context.getParent()) {
            if (context.inArray() && context.hasCurrentIndex()) {
                path.addFirst("[" + context.getCurrentIndex() + "]");
            } else if (context.hasCurrentName()) {
                path.addFirst("." + context.getCurrentName());
            }
        }
        return new SchemaException(root.getName() + String.join("", path) + ": " + problem);
    }
}
