package io.flotilla.model.filter;

import io.flotilla.model.filter.Condition.Truth;
import io.flotilla.model.filter.FieldValue.Type;
import io.flotilla.model.id.SchemaKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies one filter to one record. It reads the headers, the key and the value at their first use, each in one pass
 * for all its operands.
 *
 * <p>A condition on an unreadable operand could have any result. The record is selected if the filter is true with the
 * least favourable results, skipped if it is not true with the most favourable ones, and otherwise unreadable.
 */
final class Evaluation {
    private static final int COPY_BYTES_MAX = 4 << 20;

    /** Unicode's replacement character. */
    private static final int MALFORMED = 0xFFFD;

    private final Operands operands;
    private final FilterInput record;

    /** By operand. */
    private final @Nullable FieldValue[] found;

    private boolean hasReadHeaders;
    private @Nullable Part key;
    private @Nullable Part value;

    /** The result of an unreadable condition. Each NOT above it inverts this. */
    private Truth assumed = Truth.FALSE;

    /** Of the last unreadable condition. */
    private @Nullable String problem;

    Evaluation(Operands operands, FilterInput record) {
        this.operands = operands;
        this.record = record;
        this.found = new FieldValue[operands.count()];
    }

    Verdict decide(Condition filter) {
        if (filter.test(this) == Truth.TRUE) {
            return Verdict.SELECTED;
        }
        assumed = Truth.TRUE;
        return problem != null && filter.test(this) == Truth.TRUE ? Verdict.unreadable(problem) : Verdict.SKIPPED;
    }

    Truth negate(Condition condition) {
        assumed = assumed.negate();
        Truth result = condition.test(this).negate();
        assumed = assumed.negate();
        return result;
    }

    /** Returns the result to assume for a condition whose operand has this defect. */
    Truth unreadable(int operand, String defect) {
        problem = operands.name(operand) + " " + defect;
        return assumed;
    }

    /** Applies the comparison unless the operand is null or unreadable. */
    Truth compare(int operand, Function<FieldValue, Truth> comparison) {
        FieldValue read = read(operand);
        if (read == null) {
            return Truth.UNKNOWN;
        } else if (read.type == Type.UNREADABLE) {
            return unreadable(operand, "cannot be read: " + StandardCharsets.UTF_8.decode(read.text.duplicate()));
        }
        return comparison.apply(read);
    }

    Truth isNull(int operand) {
        Part whole = whole(operand);
        if (whole != null) {
            return Truth.of(whole.bytes == null);
        }
        return read(operand) == null ? Truth.TRUE : compare(operand, any -> Truth.FALSE);
    }

    /** Whether the operand's value is binary data without a schema, which can encode any number, time or boolean. */
    boolean isBinary(int operand, FieldValue read) {
        Part whole = whole(operand);
        if (read.type != Type.UNTYPED || (whole != null && whole.isEncoded())) {
            return false;
        }
        // A negative integer may have no control character, but is not UTF-8.
        return isBinary(read.text)
                || (read.text.remaining() <= Long.BYTES
                        && StandardCharsets.UTF_8
                                        .decode(read.text.duplicate())
                                        .toString()
                                        .indexOf(MALFORMED)
                                >= 0);
    }

    /** Null unless the operand is the whole value. */
    @Nullable
    ByteBuffer storedValue(int operand) {
        return operand == operands.value.operand ? value().bytes : null;
    }

    private @Nullable FieldValue read(int operand) {
        return switch (operands.source(operand)) {
            case HEADER -> header(operand);
            case KEY -> key().whole();
            case VALUE -> value().whole();
            case KEY_FIELD -> key().field(operand);
            case VALUE_FIELD -> valueField(operand);
        };
    }

    private @Nullable FieldValue valueField(int operand) {
        JsonIndex index = record.valueIndex();
        JsonIndex.Known known = index == null ? null : index.known(operands.path(operand));
        if (known != null) {
            return known.value();
        }
        FieldValue read = value().field(operand);
        index = record.valueIndex();
        if (index != null && !value().isEncoded()) { // with a schema, the result depends on the registry
            index.remember(operands.path(operand), read);
        }
        return read;
    }

    private @Nullable Part whole(int operand) {
        return operand == operands.key.operand ? key() : operand == operands.value.operand ? value() : null;
    }

    private Part key() {
        if (key == null) {
            key = new Part(record.key(), operands.key, operands.keySchemaHeader);
        }
        return key;
    }

    private Part value() {
        if (value == null) {
            value = new Part(record.value(), operands.value, operands.valueSchemaHeader);
        }
        return value;
    }

    private @Nullable FieldValue header(int operand) {
        if (!hasReadHeaders) {
            hasReadHeaders = true;
            record.forEachHeader(this::onHeader);
        }
        return found[operand];
    }

    private void onHeader(ByteBuffer name, @Nullable ByteBuffer bytes) {
        Integer operand = operands.ofHeader(name);
        if (operand != null) {
            found[operand] = bytes == null ? null : FieldValue.untyped(bytes);
        }
    }

    /** The key or the value. */
    private final class Part {
        final @Nullable ByteBuffer bytes;
        private final Fields fields;
        private final int schemaHeader;

        /** Whether it names a schema; null until that is needed. */
        private @Nullable Boolean encoded;

        private boolean hasReadJson;
        private @Nullable FieldValue untyped;

        Part(@Nullable ByteBuffer bytes, Field root, int schemaHeader) {
            this.bytes = bytes;
            this.fields = new Fields(root, found);
            this.schemaHeader = schemaHeader;
        }

        /** What it decodes to if that is a single value, such as an Avro string, and otherwise its bytes. */
        @Nullable
        FieldValue whole() {
            if (isEncoded()) {
                FieldValue decoded = field(fields.root().operand);
                if (decoded == null || !decoded.isContainer()) {
                    return decoded;
                }
            }
            if (untyped == null && bytes != null) {
                untyped = FieldValue.untyped(bytes);
            }
            return untyped;
        }

        @Nullable
        FieldValue field(int operand) {
            if (bytes != null && !isEncoded() && !hasReadJson) {
                hasReadJson = true;
                if (JsonFields.startsAsObject(bytes)) {
                    allowIndex(bytes);
                    fields.setJson(fields.root(), bytes);
                } else if (isBinary(bytes)) {
                    String part = fields.root() == operands.key ? "key" : "value";
                    fields.fail("the " + part + " is binary, and names no schema");
                }
            }
            String failure = fields.problem();
            return failure == null ? found[operand] : FieldValue.unreadable(failure);
        }

        private void allowIndex(ByteBuffer json) {
            if (fields.root() == operands.value) {
                fields.allowIndex(record, json);
            }
        }

        /** The first call decodes it. */
        private boolean isEncoded() {
            if (encoded == null) {
                encoded = bytes != null && decode(bytes.slice());
            }
            return encoded;
        }

        private boolean decode(ByteBuffer stored) {
            FieldValue header = header(schemaHeader);
            ByteBuffer prefix = header == null ? null : header.text.slice();
            SchemaKey schema = prefix == null ? null : SchemaKey.readValid(prefix);
            ByteBuffer payload = stored;
            if (prefix == null || schema == null) {
                schema = SchemaKey.readValid(stored);
            } else if (prefix.hasRemaining() && stored.remaining() > COPY_BYTES_MAX) {
                fields.fail("it has over " + COPY_BYTES_MAX + " bytes, and its message indexes are in a header");
                return true;
            } else if (prefix.hasRemaining()) { // Protobuf's message indexes
                payload = ByteBuffer.allocate(prefix.remaining() + stored.remaining())
                        .put(prefix)
                        .put(stored)
                        .flip();
            }
            if (schema != null) {
                allowIndex(stored);
                record.decode(schema, payload, fields);
            }
            return schema != null;
        }
    }

    /** Text plainly has no fields, but compressed JSON, MessagePack or Protobuf without a schema may have some. */
    private static boolean isBinary(ByteBuffer bytes) {
        boolean binary = bytes.hasRemaining() && (bytes.get(bytes.position()) & 0xC0) == 0x80;
        for (int i = bytes.position(); !binary && i < Math.min(bytes.limit(), bytes.position() + 256); i++) {
            byte next = bytes.get(i);
            binary = next >= 0 && next < ' ' && "\t\n\f\r\033".indexOf(next) < 0;
        }
        return binary;
    }
}
