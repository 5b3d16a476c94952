package io.flotilla.model.record.bytes;

import java.nio.ByteBuffer;

/** Protobuf variable-length integers in buffers, without allocation. A read returns value and width in one long. */
public final class Varint {
    /** The varint is truncated, too large, or not minimal. */
    public static final long MALFORMED = -1;

    /** Most bytes of a value below 2^31. */
    public static final int MAX_LENGTH_BYTES = 5;

    private Varint() {}

    /**
     * Reads a minimal unsigned varint below 2^31 at {@code position}, without reading at or past {@code limit}. Returns
     * {@link #MALFORMED}, or a long to unpack with {@link #value} and {@link #width}.
     */
    public static long readMinimal(ByteBuffer buffer, int position, int limit) {
        long value = 0;
        for (int width = 1; width <= MAX_LENGTH_BYTES && position + width <= limit; width++) {
            int next = buffer.get(position + width - 1);
            value |= (long) (next & 0x7F) << (7 * (width - 1));
            if (next >= 0) {
                boolean shortest = next != 0 || width == 1;
                return shortest && value <= Integer.MAX_VALUE ? value << 3 | width : MALFORMED;
            }
        }
        return MALFORMED;
    }

    public static int value(long read) {
        return (int) (read >>> 3);
    }

    public static int width(long read) {
        return (int) (read & 7);
    }

    /** Bytes that a value takes; {@code value} counts as unsigned 64 bits. */
    public static int widthOf(long value) {
        return (63 - Long.numberOfLeadingZeros(value | 1)) / 7 + 1;
    }

    /** Writes {@code value} as unsigned 64 bits and returns the position after it. */
    public static int write(byte[] target, int position, long value) {
        // Most values have one or two bytes, for which the loop's setup costs more than its work.
        if (value >>> 7 == 0) {
            target[position] = (byte) value;
            return position + 1;
        }
        if (value >>> 14 == 0) {
            target[position] = (byte) (value | 0x80);
            target[position + 1] = (byte) (value >>> 7);
            return position + 2;
        }
        int at = position;
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            target[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        target[at++] = (byte) rest;
        return at;
    }

    /** Writes a value below 2^31 at an absolute position and returns the position after it. */
    public static int write(ByteBuffer target, int position, int value) {
        int at = position;
        int rest = value;
        while (rest > 0x7F) {
            target.put(at++, (byte) (rest | 0x80));
            rest >>>= 7;
        }
        target.put(at++, (byte) rest);
        return at;
    }

    public static long zigZag(long value) {
        return value << 1 ^ value >> 63;
    }

    public static long unZigZag(long value) {
        return value >>> 1 ^ -(value & 1);
    }
}
