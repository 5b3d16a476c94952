package io.flotilla.schema.avro;

import com.fasterxml.jackson.core.io.NumberOutput;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.text.Output;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.avro.Schema;

/** Converts one Avro value to plain JSON in a single pass. Every value adds output, so the output bounds the work. */
final class AvroDecoder {
    private final Map<Schema, UnionWrapping> unions;
    private final byte[] in;
    private final int end;
    private final Output out;
    private int position;

    private AvroDecoder(Map<Schema, UnionWrapping> unions, ByteBuffer payload, int bytesMax) {
        this.unions = unions;
        if (payload.hasArray()) {
            in = payload.array();
            position = payload.arrayOffset() + payload.position();
        } else {
            in = new byte[payload.remaining()];
            payload.get(payload.position(), in);
        }
        end = position + payload.remaining();
        out = new Output(
                64 + 3 * Math.min(payload.remaining(), 1 << 16), Math.min(bytesMax, SchemaLimits.JSON_BYTES_MAX));
    }

    static byte[] decode(Schema root, Map<Schema, UnionWrapping> unions, ByteBuffer payload, int bytesMax) {
        AvroDecoder decoder = new AvroDecoder(unions, payload, bytesMax);
        try {
            if (root.getType() == Schema.Type.BYTES) {
                // Confluent's serializers write a top-level byte array without its length.
                decoder.bytes(root, payload.remaining());
            } else {
                decoder.value(root, 0);
            }
            if (decoder.position < decoder.end) {
                throw new Mismatch(decoder.end - decoder.position + " bytes follow the value; another schema wrote it");
            }
            return decoder.out.toArray();
        } catch (Mismatch e) {
            throw e.toException(root);
        }
    }

    private void value(Schema type, int depth) throws Mismatch {
        switch (type.getType()) {
            case NULL -> out.putAscii("null");
            case BOOLEAN -> out.putAscii(index(in[skip(1)], 2, "boolean") == 1 ? "true" : "false");
            case INT, LONG -> integer(type);
            case FLOAT -> real(NumberOutput.toString(Float.intBitsToFloat((int) littleEndian(4)), true));
            case DOUBLE -> real(NumberOutput.toString(Double.longBitsToDouble(littleEndian(8)), true));
            case STRING -> string();
            case BYTES -> bytes(type, varint());
            case FIXED -> bytes(type, type.getFixedSize());
            case ENUM -> {
                List<String> symbols = type.getEnumSymbols();
                byte[] symbol =
                        symbols.get(index(varint(), symbols.size(), "enum")).getBytes(StandardCharsets.UTF_8);
                out.putQuoted(symbol, 0, symbol.length);
            }
            case UNION -> union(type, depth);
            case RECORD -> record(type.getFields(), deeper(depth));
            case ARRAY -> blocks(type.getElementType(), false, deeper(depth));
            case MAP -> blocks(type.getValueType(), true, deeper(depth));
        }
    }

    private void union(Schema union, int depth) throws Mismatch {
        int index = index(varint(), union.getTypes().size(), "union");
        Schema branch = union.getTypes().get(index);
        UnionWrapping wrapping = Objects.requireNonNull(unions.get(union));
        if (wrapping.wraps(index) || (wrapping.hasText && UnionWrapping.isReal(branch) && !nextIsFinite(branch))) {
            byte[] name = branch.getFullName().getBytes(StandardCharsets.UTF_8);
            out.put('{');
            out.putQuoted(name, 0, name.length);
            out.put(':');
            value(branch, depth);
            out.put('}');
        } else {
            value(branch, depth);
        }
    }

    private boolean nextIsFinite(Schema real) throws Mismatch {
        int length = real.getType() == Schema.Type.FLOAT ? 4 : 8;
        long bits = littleEndian(length);
        position -= length;
        return Double.isFinite(length == 4 ? Float.intBitsToFloat((int) bits) : Double.longBitsToDouble(bits));
    }

    private void record(List<Schema.Field> fields, int depth) throws Mismatch {
        out.put('{');
        for (int i = 0; i < fields.size(); i++) {
            AvroField field = (AvroField) fields.get(i);
            if (i > 0) {
                out.put(',');
            }
            out.put(field.jsonKey);
            try {
                value(field.schema(), depth);
            } catch (Mismatch e) {
                throw e.inField(field.name());
            }
        }
        out.put('}');
    }

    private void blocks(Schema element, boolean map, int depth) throws Mismatch {
        out.put(map ? '{' : '[');
        long index = 0;
        for (long count = varint(); count != 0; count = varint()) {
            if (count < 0) {
                // A negative count is followed by the block's size in bytes.
                varint();
                count = -Math.max(count, -Long.MAX_VALUE);
            }
            out.checkRoom(count);
            for (long last = index + count; index < last; index++) {
                try {
                    if (index > 0) {
                        out.put(',');
                    }
                    if (map) {
                        string();
                        out.put(':');
                    }
                    value(element, depth);
                } catch (Mismatch e) {
                    throw e.inItem(index);
                }
            }
        }
        out.put(map ? '}' : ']');
    }

    private void integer(Schema type) throws Mismatch {
        long value = varint();
        if (type.getType() == Schema.Type.INT && value != (int) value) {
            throw new Mismatch(value + " is out of range for an int");
        }
        String time = type.getLogicalType() == null ? null : LogicalValues.formatTime(type.getLogicalType(), value);
        if (time == null) {
            out.putAscii(Long.toString(value));
        } else {
            quoted(time);
        }
    }

    /** JSON has no number for NaN and the infinities, which end in a letter. */
    private void real(String text) {
        if (text.charAt(text.length() - 1) > '9') {
            quoted(text);
        } else {
            out.putAscii(text);
        }
    }

    private void string() throws Mismatch {
        int start = skip(varint());
        int length = position - start;
        out.checkRoom(length);
        int highBits = 0;
        for (int i = start; i < position; i++) {
            highBits |= in[i];
        }
        if (highBits < 0) {
            try {
                StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(in, start, length));
            } catch (CharacterCodingException e) {
                throw new Mismatch("the string is not valid UTF-8");
            }
        }
        out.putQuoted(in, start, length);
    }

    private void bytes(Schema type, long length) throws Mismatch {
        int start = skip(length);
        if (type.getLogicalType() != null) {
            quoted(LogicalValues.formatBytes(type.getLogicalType(), in, start, position - start));
        } else {
            out.checkRoom(length);
            out.put('"');
            out.put(Base64.getEncoder().encode(Arrays.copyOfRange(in, start, position)));
            out.put('"');
        }
    }

    private void quoted(String ascii) {
        out.put('"');
        out.putAscii(ascii);
        out.put('"');
    }

    private long varint() throws Mismatch {
        long zigzag = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte b = in[skip(1)];
            zigzag |= (b & 0x7fL) << shift;
            if (b >= 0 && (shift < 63 || b <= 1)) {
                return (zigzag >>> 1) ^ -(zigzag & 1);
            }
        }
        throw new Mismatch("an integer has more than 64 bits");
    }

    private long littleEndian(int length) throws Mismatch {
        int start = skip(length);
        long bits = 0;
        for (int i = position - 1; i >= start; i--) {
            bits = bits << 8 | (in[i] & 0xff);
        }
        return bits;
    }

    /** Returns the position of the skipped bytes. */
    private int skip(long length) throws Mismatch {
        if (length < 0 || length > end - position) {
            throw new Mismatch(
                    "the value needs " + length + " bytes, but the record has " + (end - position) + " left");
        }
        position += (int) length;
        return position - (int) length;
    }

    private static int index(long index, int count, String kind) throws Mismatch {
        if (index < 0 || index >= count) {
            throw new Mismatch("the " + kind + " has " + count + " choices, but the record selects index " + index);
        }
        return (int) index;
    }

    private static int deeper(int depth) throws Mismatch {
        if (depth >= SchemaLimits.DEPTH_MAX) {
            throw new Mismatch("values are nested deeper than the limit of " + SchemaLimits.DEPTH_MAX);
        }
        return depth + 1;
    }
}
