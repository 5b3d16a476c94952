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
    private final AvroInput in;
    private final Output out;

    private AvroDecoder(Map<Schema, UnionWrapping> unions, ByteBuffer payload, int bytesMax) {
        this.unions = unions;
        in = new AvroInput(payload);
        out = new Output(
                64 + 3 * Math.min(payload.remaining(), 1 << 16), Math.min(bytesMax, SchemaLimits.JSON_BYTES_MAX));
    }

    static byte[] decode(Schema root, Map<Schema, UnionWrapping> unions, ByteBuffer payload, int bytesMax) {
        AvroDecoder decoder = new AvroDecoder(unions, payload, bytesMax);
        try {
            if (AvroInput.lacksLength(root)) {
                decoder.bytes(root, payload.remaining());
            } else {
                decoder.value(root, 0);
            }
            decoder.in.checkEnd();
            return decoder.out.toArray();
        } catch (Mismatch e) {
            throw e.toException(root);
        }
    }

    private void value(Schema type, int depth) throws Mismatch {
        switch (type.getType()) {
            case NULL -> out.putAscii("null");
            case BOOLEAN -> out.putAscii(in.readBoolean() ? "true" : "false");
            case INT, LONG -> integer(type);
            case FLOAT -> real(NumberOutput.toString(in.readFloat(), true));
            case DOUBLE -> real(NumberOutput.toString(in.readDouble(), true));
            case STRING -> string();
            case BYTES -> bytes(type, in.varint());
            case FIXED -> bytes(type, type.getFixedSize());
            case ENUM -> {
                byte[] symbol = in.symbol(type).getBytes(StandardCharsets.UTF_8);
                out.putQuoted(symbol, 0, symbol.length);
            }
            case UNION -> union(type, depth);
            case RECORD -> record(type.getFields(), AvroInput.deeper(depth));
            case ARRAY -> blocks(type.getElementType(), false, AvroInput.deeper(depth));
            case MAP -> blocks(type.getValueType(), true, AvroInput.deeper(depth));
        }
    }

    private void union(Schema union, int depth) throws Mismatch {
        int index = in.branch(union);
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
        int start = in.position;
        boolean finite = Double.isFinite(real.getType() == Schema.Type.FLOAT ? in.readFloat() : in.readDouble());
        in.position = start;
        return finite;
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
        for (long count = in.blockCount(); count != 0; count = in.blockCount()) {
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
        long value = in.integer(type);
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
        int start = in.skip(in.varint());
        int length = in.position - start;
        out.checkRoom(length);
        int highBits = 0;
        for (int i = start; i < in.position; i++) {
            highBits |= in.bytes[i];
        }
        if (highBits < 0) {
            try {
                StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(in.bytes, start, length));
            } catch (CharacterCodingException e) {
                throw new Mismatch("the string is not valid UTF-8");
            }
        }
        out.putQuoted(in.bytes, start, length);
    }

    private void bytes(Schema type, long length) throws Mismatch {
        int start = in.skip(length);
        if (type.getLogicalType() != null) {
            quoted(LogicalValues.formatBytes(type.getLogicalType(), in.bytes, start, in.position - start));
        } else {
            out.checkRoom(length);
            out.put('"');
            out.put(Base64.getEncoder().encode(Arrays.copyOfRange(in.bytes, start, in.position)));
            out.put('"');
        }
    }

    private void quoted(String ascii) {
        out.put('"');
        out.putAscii(ascii);
        out.put('"');
    }
}
