package io.flotilla.gateway.consume;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import java.util.HexFormat;

/**
 * Finds a text in bytes, ignoring the case of ASCII letters, and the ways in which JSON can be spaced and escaped. The
 * console's search.js has the same rules. Matching takes linear time (Knuth-Morris-Pratt), because it runs on a loop
 * that other streams share. Immutable.
 */
final class TextMatcher {
    private static final int ESCAPE_BYTES = 6;

    private final Needle literal;
    private final Needle normalized;

    /** Whether the text can be spelled differently in bytes that have no escape. */
    private final boolean hasVariants;

    /** @param fallback for each length of a partial match, that of its longest proper prefix that is also its suffix */
    @SuppressWarnings("ArrayRecordComponent") // never compared or exposed
    private record Needle(byte[] text, int length, int[] fallback) {
        static Needle of(byte[] text, int length) {
            Needle needle = new Needle(text, length, new int[length + 1]);
            for (int i = 0; i < length; i++) {
                text[i] = lowerCase(text[i]);
                needle.fallback[i + 1] = i == 0 ? 0 : needle.extend(needle.fallback[i], text[i]);
            }
            return needle;
        }

        boolean isIn(byte[] bytes, int end) {
            int matched = 0;
            for (int i = 0; i < end && matched < length; i++) {
                matched = extend(matched, lowerCase(bytes[i]));
            }
            return matched == length && length > 0;
        }

        /** The length of the partial match after one more byte. */
        private int extend(int matched, byte next) {
            int prefix = matched;
            while (prefix > 0 && text[prefix] != next) {
                prefix = fallback[prefix];
            }
            return text[prefix] == next ? prefix + 1 : 0;
        }
    }

    TextMatcher(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        this.literal = Needle.of(bytes.clone(), bytes.length);
        this.hasVariants = text.chars().anyMatch(c -> isSpace(c) || isPunctuation(c) || c == '\\');
        this.normalized = Needle.of(bytes, normalize(bytes));
    }

    boolean isIn(ByteString data) {
        byte[] bytes = data.toByteArray();
        return literal.isIn(bytes, bytes.length)
                || ((hasVariants || Bytes.contains(bytes, (byte) '\\')) && normalized.isIn(bytes, normalize(bytes)));
    }

    /**
     * Resolves escapes, removes white space beside punctuation, and shortens other white space to one space. Works in
     * place, and returns the new length.
     */
    private static int normalize(byte[] bytes) {
        int length = 0;
        for (int i = 0, end = unescape(bytes); i < end; i++) {
            byte next = isSpace(bytes[i]) ? (byte) ' ' : bytes[i];
            boolean afterSpace = length > 0 && bytes[length - 1] == ' ';
            if (afterSpace && (next == ' ' || isPunctuation(next))) {
                bytes[length - 1] = next;
            } else if (next != ' ' || length == 0 || !isPunctuation(bytes[length - 1])) {
                bytes[length++] = next;
            }
        }
        return length;
    }

    /** Leaves the short escapes of control characters, which are shown as they are. */
    private static int unescape(byte[] bytes) {
        int length = 0;
        for (int i = 0; i < bytes.length; ) {
            int unit = escapedUnit(bytes, i);
            if (unit >= 0) {
                int low = escapedUnit(bytes, i + ESCAPE_BYTES);
                boolean pair = Character.isSurrogatePair((char) unit, (char) low);
                i += pair ? 2 * ESCAPE_BYTES : ESCAPE_BYTES;
                int codePoint = pair ? Character.toCodePoint((char) unit, (char) low) : unit;
                for (byte encoded : Character.toString(codePoint).getBytes(UTF_8)) {
                    bytes[length++] = encoded;
                }
            } else {
                i += bytes[i] == '\\' && i + 1 < bytes.length && "\"\\/".indexOf(bytes[i + 1]) >= 0 ? 1 : 0;
                bytes[length++] = bytes[i++];
            }
        }
        return length;
    }

    /** The UTF-16 unit of the hexadecimal escape at the index; negative if there is none. */
    private static int escapedUnit(byte[] bytes, int index) {
        if (index + ESCAPE_BYTES > bytes.length || bytes[index] != '\\' || bytes[index + 1] != 'u') {
            return -1;
        }
        int unit = 0;
        for (int i = index + 2; i < index + ESCAPE_BYTES; i++) {
            if (!HexFormat.isHexDigit(bytes[i])) {
                return -1;
            }
            unit = unit << 4 | HexFormat.fromHexDigit(bytes[i]);
        }
        return unit;
    }

    static boolean isSpace(int c) {
        return c == ' ' || c == '\t' || c == '\n' || c == '\r';
    }

    private static boolean isPunctuation(int c) {
        return c == '{' || c == '}' || c == '[' || c == ']' || c == ':' || c == ',';
    }

    private static byte lowerCase(byte c) {
        return (byte) Ascii.toLowerCase((char) c);
    }
}
