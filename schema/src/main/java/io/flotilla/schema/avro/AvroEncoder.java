package io.flotilla.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.FloatingPoint;
import io.flotilla.schema.text.JsonReader;
import io.flotilla.schema.text.Output;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Converts one plain JSON value to Avro. Avro's own JSON decoder needs wrapped unions, and drops unknown fields. */
final class AvroEncoder {
    /** Trying the branches of nested unions, and filling in nested defaults, can take exponential time. */
    private static final int STEPS_MAX = 10_000_000;

    private static final int STEPS_PER_FAILED_BRANCH = 40;
    private static final int CHARS_PER_STEP = 16;
    private static final int DECIMAL_DIGITS_PER_STEP = 2;
    private static final List<Pass> PASSES = List.of(Pass.values());
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    /** The order in which a union's branches are tried. Within a pass, the union's own order applies. */
    private enum Pass {
        /** The value is {@code {"type": value}}, and the decoder writes that branch in this form. */
        WRAPPED_AS_DECODED,
        /** Branches that take the value for what it is. */
        EXACT,
        /** A double may round an integer, a map also takes a record, and a decimal also takes text. */
        AMBIGUOUS,
        /** A float rounds more than a double, and bytes take text for base64. */
        LAST_RESORT,
        /** The value is {@code {"type": value}}, for a branch that the decoder writes without a wrapper. */
        WRAPPED
    }

    private final Output out = new Output(256, 2 * SchemaLimits.JSON_BYTES_MAX);
    private final Map<Schema, UnionWrapping> unions;
    private final Runnable onRounding;
    private long steps;

    /** Whether the value is from a default, where bytes are Latin-1 and logical types have no form of their own. */
    private boolean inDefault;

    private AvroEncoder(Map<Schema, UnionWrapping> unions, Runnable onRounding) {
        this.unions = unions;
        this.onRounding = onRounding;
    }

    static byte[] encode(Schema root, Map<Schema, UnionWrapping> unions, JsonNode value, Runnable onRounding) {
        AvroEncoder encoder = new AvroEncoder(unions, onRounding);
        try {
            if (root.getType() == Schema.Type.BYTES) {
                // Confluent's serializers write a top-level byte array without its length.
                return encoder.bytes(root, value);
            }
            encoder.value(root, value, 0);
            return encoder.out.toArray();
        } catch (Mismatch e) {
            throw e.toException(root);
        }
    }

    private void value(Schema type, JsonNode value, int depth) throws Mismatch {
        if (type.isUnion()) {
            union(type, value, depth);
            return;
        }
        spend(value.isTextual() ? 1 + value.textValue().length() / CHARS_PER_STEP : 1);
        if (value.isBigDecimal() || value.isBigInteger()) {
            long digits = value.decimalValue().precision()
                    + Math.abs((long) value.decimalValue().scale());
            spend(digits * digits / 256);
        }
        expect(hasShape(type, value), type, value);
        if (value.isContainerNode() && depth >= SchemaLimits.DEPTH_MAX) {
            throw new Mismatch("values are nested deeper than the limit of " + SchemaLimits.DEPTH_MAX);
        }
        switch (type.getType()) {
            case BOOLEAN -> out.put(value.booleanValue() ? 1 : 0);
            case INT, LONG -> varint(integer(type, value));
            case FLOAT, DOUBLE -> real(type, value);
            case STRING -> string(value.textValue());
            case BYTES -> withLength(bytes(type, value));
            case FIXED -> out.put(bytes(type, value));
            case ENUM -> {
                if (!type.hasEnumSymbol(value.textValue())) {
                    var symbols = type.getEnumSymbols().stream().limit(10).map(JsonReader::abbreviate);
                    throw new Mismatch(JsonReader.describe(value) + " is not a symbol of " + Mismatch.describe(type)
                            + "; use one such as " + symbols.toList());
                }
                varint(type.getEnumOrdinal(value.textValue()));
            }
            case RECORD -> record(type, value, depth + 1);
            case ARRAY -> array(type.getElementType(), value, depth + 1);
            case MAP -> map(type.getValueType(), value, depth + 1);
            case NULL, UNION -> {}
        }
    }

    static boolean hasShape(Schema type, JsonNode value) {
        boolean logical = type.getLogicalType() != null;
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT, LONG -> value.isNumber() || (logical && value.isTextual());
            case FLOAT, DOUBLE -> value.isNumber() || (value.isTextual() && NOT_FINITE.contains(value.textValue()));
            case BYTES, FIXED -> value.isTextual() || (logical && value.isNumber());
            case STRING, ENUM -> value.isTextual();
            case RECORD, MAP -> value.isObject();
            case ARRAY -> value.isArray();
            case UNION -> false;
        };
    }

    /** Takes the first branch that holds the value, in the order of {@link Pass}. */
    private void union(Schema union, JsonNode value, int depth) throws Mismatch {
        List<Schema> branches = union.getTypes();
        String wrapper =
                value.isObject() && value.size() == 1 ? value.fieldNames().next() : null;
        int start = out.size();
        Mismatch closest = null;
        Integer named = wrapper == null || inDefault ? null : union.getIndexNamed(wrapper);
        int decoderWraps =
                named != null && Objects.requireNonNull(unions.get(union)).wraps(named) ? named : -1;
        for (Pass pass : decoderWraps < 0 ? PASSES.subList(1, PASSES.size()) : PASSES) {
            for (int i = 0; i < branches.size(); i++) {
                spend(1);
                Schema branch = branches.get(i);
                boolean tried = switch (pass) {
                    case WRAPPED_AS_DECODED -> i == decoderWraps;
                    case EXACT, AMBIGUOUS, LAST_RESORT -> passOf(branch) == pass && hasShape(branch, value);
                    case WRAPPED -> i != decoderWraps && isNamed(branch, wrapper);
                };
                if (tried) {
                    boolean wrapped = pass == Pass.WRAPPED_AS_DECODED || pass == Pass.WRAPPED;
                    try {
                        varint(i);
                        value(branch, wrapped ? value.get(wrapper) : value, depth);
                        return;
                    } catch (Mismatch e) {
                        spend(STEPS_PER_FAILED_BRANCH * (1L + e.depth()));
                        out.truncate(start);
                        boolean rounds = UnionWrapping.isReal(branch);
                        closest = closest == null || wrapped || rounds || e.depth() > closest.depth() ? e : closest;
                    }
                }
            }
        }
        throw closest != null ? closest : unexpected(union, value);
    }

    private static boolean isNamed(Schema branch, @Nullable String name) {
        return branch.getFullName().equals(name) || branch.getName().equals(name);
    }

    /** The pass in which a branch is tried with the value as it stands. */
    private static Pass passOf(Schema branch) {
        return switch (branch.getType()) {
            case FLOAT -> Pass.LAST_RESORT;
            case DOUBLE, MAP -> Pass.AMBIGUOUS;
            case BYTES, FIXED -> branch.getLogicalType() == null ? Pass.LAST_RESORT : Pass.AMBIGUOUS;
            default -> Pass.EXACT;
        };
    }

    private void record(Schema type, JsonNode value, int depth) throws Mismatch {
        for (var property : value.properties()) {
            spend(1 + property.getKey().length() / CHARS_PER_STEP);
            if (type.getField(property.getKey()) == null) {
                throw new Mismatch(Mismatch.describe(type) + " has no such field; remove it, or add it to the schema")
                        .inField(property.getKey());
            }
        }
        for (Schema.Field field : type.getFields()) {
            try {
                JsonNode given = value.get(field.name());
                if (given != null) {
                    value(field.schema(), given, depth);
                } else {
                    absent((AvroField) field, depth);
                }
            } catch (Mismatch e) {
                throw e.inField(field.name());
            }
        }
    }

    private void absent(AvroField field, int depth) throws Mismatch {
        if (field.defaultJson == null) {
            throw new Mismatch("the field is missing and has no default; set it to a value of type "
                    + Mismatch.describe(field.schema()));
        }
        boolean outer = inDefault;
        inDefault = true;
        try {
            value(field.schema(), field.defaultJson, depth);
        } catch (Mismatch e) {
            throw outer
                    ? e
                    : new Mismatch("the field is missing and its default is invalid (" + e.getMessage() + "); set it");
        } finally {
            inDefault = outer;
        }
    }

    private void array(Schema element, JsonNode value, int depth) throws Mismatch {
        if (!value.isEmpty()) {
            varint(value.size());
        }
        for (int i = 0; i < value.size(); i++) {
            try {
                value(element, value.get(i), depth);
            } catch (Mismatch e) {
                throw e.inItem(i);
            }
        }
        out.put(0);
    }

    private void map(Schema element, JsonNode value, int depth) throws Mismatch {
        if (!value.isEmpty()) {
            varint(value.size());
        }
        for (var entry : value.properties()) {
            try {
                spend(entry.getKey().length() / CHARS_PER_STEP);
                string(entry.getKey());
                value(element, entry.getValue(), depth);
            } catch (Mismatch e) {
                throw e.inField(entry.getKey());
            }
        }
        out.put(0);
    }

    private long integer(Schema type, JsonNode value) throws Mismatch {
        if (value.isTextual()) {
            spend(STEPS_PER_FAILED_BRANCH);
            return LogicalValues.parseTime(type.getLogicalType(), value);
        }
        boolean fits = type.getType() == Schema.Type.INT ? value.canConvertToInt() : value.canConvertToLong();
        expect(fits && value.canConvertToExactIntegral(), type, value);
        return value.longValue();
    }

    private void real(Schema type, JsonNode value) throws Mismatch {
        boolean single = type.getType() == Schema.Type.FLOAT;
        double number = value.isTextual() ? value.asDouble() : single ? value.floatValue() : value.doubleValue();
        expect(value.isTextual() || Double.isFinite(number), type, value);
        if (value.isNumber() && !inDefault && !FloatingPoint.holds(value.decimalValue(), number, single)) {
            throw new Mismatch("a " + type.getName() + " would change " + JsonReader.describe(value) + " to "
                    + (single ? Float.toString((float) number) : Double.toString(number))
                    + "; round it, or use a long or a decimal in the schema");
        }
        if (single && value.isNumber() && !inDefault && FloatingPoint.floatRounds(value.doubleValue())) {
            onRounding.run();
        }
        long bits = single ? Float.floatToIntBits((float) number) : Double.doubleToLongBits(number);
        for (int shift = 0; shift < (single ? 32 : 64); shift += 8) {
            out.put((int) (bits >>> shift));
        }
    }

    private void string(String text) throws Mismatch {
        for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
            if (Character.isSurrogate(text.charAt(i)) && Character.isBmpCodePoint(text.codePointAt(i))) {
                throw new Mismatch("the string has half of a surrogate pair, which UTF-8 cannot hold; remove it");
            }
        }
        withLength(text.getBytes(StandardCharsets.UTF_8));
    }

    private byte[] bytes(Schema type, JsonNode value) throws Mismatch {
        expect(hasShape(type, value), type, value);
        byte[] bytes;
        if (inDefault && value.isTextual()) {
            expect(value.textValue().chars().allMatch(c -> c <= 0xff), type, value);
            bytes = value.textValue().getBytes(StandardCharsets.ISO_8859_1);
        } else if (type.getLogicalType() != null) {
            int scale = type.getLogicalType() instanceof LogicalTypes.Decimal decimal ? decimal.getScale() : 0;
            spend(STEPS_PER_FAILED_BRANCH + (value.asText().length() + scale) / DECIMAL_DIGITS_PER_STEP);
            bytes = LogicalValues.parseBytes(type, value);
        } else {
            LogicalValues.checkIsBase64(type, value);
            try {
                bytes = Base64.getDecoder().decode(value.textValue());
            } catch (IllegalArgumentException e) {
                throw new Mismatch("expected bytes in base64, but found " + JsonReader.describe(value));
            }
        }
        if (type.getType() == Schema.Type.FIXED && bytes.length != type.getFixedSize()) {
            throw new Mismatch("expected " + type.getFixedSize() + " bytes, but found " + bytes.length);
        }
        return bytes;
    }

    private void withLength(byte[] bytes) {
        varint(bytes.length);
        out.put(bytes);
    }

    private void varint(long value) {
        long zigzag = (value << 1) ^ (value >> 63);
        for (; (zigzag & ~0x7fL) != 0; zigzag >>>= 7) {
            out.put((int) zigzag | 0x80);
        }
        out.put((int) zigzag);
    }

    private void spend(long count) {
        steps += count;
        if (steps > STEPS_MAX) {
            throw new SchemaException("encoding takes more than the limit of " + STEPS_MAX + " steps; split the"
                    + " record, or name the branches of its unions, as in {\"TypeName\": value}");
        }
    }

    private static void expect(boolean matches, Schema type, JsonNode value) throws Mismatch {
        if (!matches) {
            throw unexpected(type, value);
        }
    }

    private static Mismatch unexpected(Schema type, JsonNode value) {
        return new Mismatch("expected " + Mismatch.describe(type) + ", but found " + JsonReader.describe(value));
    }
}
