package io.flotilla.schema.text;

import io.flotilla.schema.api.SchemaException;
import java.util.Arrays;

/** A byte buffer that grows up to a limit, and throws {@link SchemaException} beyond it. Not thread-safe. */
public final class Output {
    private final int bytesMax;
    private byte[] bytes;
    private int size;

    public Output(int bytesExpected, int bytesMax) {
        this.bytesMax = Math.max(0, bytesMax);
        this.bytes = new byte[Math.min(bytesExpected, this.bytesMax)];
    }

    public void put(int b) {
        reserve(1);
        bytes[size++] = (byte) b;
    }

    public void put(byte[] source) {
        put(source, 0, source.length);
    }

    public void put(byte[] source, int offset, int length) {
        reserve(length);
        System.arraycopy(source, offset, bytes, size, length);
        size += length;
    }

    public void putAscii(String text) {
        reserve(text.length());
        for (int i = 0; i < text.length(); i++) {
            bytes[size++] = (byte) text.charAt(i);
        }
    }

    /** Writes valid UTF-8 as a JSON string. */
    public void putQuoted(byte[] utf8, int offset, int length) {
        put('"');
        int start = offset;
        for (int i = offset; i < offset + length; i++) {
            int b = utf8[i] & 0xff;
            if (b < ' ' || b == '"' || b == '\\') {
                put(utf8, start, i - start);
                start = i + 1;
                int shortForm = "\"\\\n\r\t".indexOf(b);
                put('\\');
                if (shortForm >= 0) {
                    put("\"\\nrt".charAt(shortForm));
                } else {
                    putAscii(b < 16 ? "u000" : "u001");
                    put(Character.forDigit(b & 15, 16));
                }
            }
        }
        put(utf8, start, offset + length - start);
        put('"');
    }

    /** Throws unless this many more bytes are within the limit. */
    public void checkRoom(long length) {
        if (length > bytesMax - size) {
            throw new SchemaException("the converted value is longer than the limit of " + bytesMax + " bytes");
        }
    }

    public int size() {
        return size;
    }

    public void truncate(int newSize) {
        size = newSize;
    }

    public byte[] toArray() {
        return Arrays.copyOf(bytes, size);
    }

    private void reserve(int length) {
        if (length > bytes.length - size) {
            checkRoom(length);
            bytes = Arrays.copyOf(bytes, (int) Math.min(bytesMax, Math.max(2L * bytes.length, size + length + 64L)));
        }
    }
}
