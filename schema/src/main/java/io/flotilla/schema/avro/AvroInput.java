package io.flotilla.schema.avro;

import io.flotilla.schema.api.SchemaLimits;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.avro.Schema;

/** Reads the primitives of Avro's binary encoding from one payload. One thread. */
final class AvroInput {
    final byte[] bytes;
    private final int end;

    /** In {@link #bytes}. It may be set back, to read a value again. */
    int position;

    AvroInput(ByteBuffer payload) {
        if (payload.hasArray()) {
            bytes = payload.array();
            position = payload.arrayOffset() + payload.position();
        } else {
            bytes = new byte[payload.remaining()];
            payload.get(payload.position(), bytes);
        }
        end = position + payload.remaining();
    }

    /** Confluent's serializers write a top-level byte array without its length. */
    static boolean lacksLength(Schema root) {
        return root.getType() == Schema.Type.BYTES;
    }

    void checkEnd() throws Mismatch {
        if (position < end) {
            throw new Mismatch(end - position + " bytes follow the value; another schema wrote it");
        }
    }

    boolean readBoolean() throws Mismatch {
        return index(bytes[skip(1)], 2, "boolean") == 1;
    }

    /** An int or a long. */
    long integer(Schema type) throws Mismatch {
        long value = varint();
        if (type.getType() == Schema.Type.INT && value != (int) value) {
            throw new Mismatch(value + " is out of range for an int");
        }
        return value;
    }

    float readFloat() throws Mismatch {
        return Float.intBitsToFloat((int) littleEndian(4));
    }

    double readDouble() throws Mismatch {
        return Double.longBitsToDouble(littleEndian(8));
    }

    String symbol(Schema enumeration) throws Mismatch {
        List<String> symbols = enumeration.getEnumSymbols();
        return symbols.get(index(varint(), symbols.size(), "enum"));
    }

    int branch(Schema union) throws Mismatch {
        return index(varint(), union.getTypes().size(), "union");
    }

    /** The items in the next block of an array or a map; 0 at its end. */
    long blockCount() throws Mismatch {
        long count = varint();
        if (count < 0) {
            varint(); // the block's size in bytes
        }
        return Math.abs(Math.max(count, -Long.MAX_VALUE));
    }

    long varint() throws Mismatch {
        long zigzag = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte b = bytes[skip(1)];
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
            bits = bits << 8 | (bytes[i] & 0xff);
        }
        return bits;
    }

    /** Returns the position of the skipped bytes. */
    int skip(long length) throws Mismatch {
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

    static int deeper(int depth) throws Mismatch {
        if (depth >= SchemaLimits.DEPTH_MAX) {
            throw new Mismatch("values are nested deeper than the limit of " + SchemaLimits.DEPTH_MAX);
        }
        return depth + 1;
    }
}
