package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An exact number, {@code sign * 0.digits * 10^exponent}. A double would confuse 64-bit ids, and BigDecimal takes
 * quadratic time to parse and to compare. Immutable.
 */
final class Decimal {
    /** Longer text is not a number. Any double fits, even without exponent. */
    static final int LENGTH_MAX = 400;

    static final int EXPONENT_DIGITS_MAX = 4;

    static final ByteBuffer NAN = Operands.utf8("NaN");

    private static final ByteBuffer INFINITY = Operands.utf8("Infinity");
    private static final ByteBuffer NEGATIVE_INFINITY = Operands.utf8("-Infinity");

    /** Exceeds the exponent of any number in a record. */
    private static final int EXPONENT_OF_INFINITY = 1 << 30;

    private final int sign;
    private final int exponent;

    /** Without leading or trailing zeros. */
    private final byte[] digits;

    private Decimal(int sign, int exponent, byte[] digits) {
        this.sign = sign;
        this.exponent = exponent;
        this.digits = digits;
    }

    /** Accepts an optional sign, digits with an optional point, and an optional exponent. Null for other text. */
    static @Nullable Decimal parse(ByteBuffer text) {
        return text.remaining() > LENGTH_MAX ? null : parseFinite(text);
    }

    /** For a text that is known to be a number: it may have any length, or be infinite. */
    static @Nullable Decimal parseNumber(ByteBuffer text) {
        return text.equals(INFINITY) || text.equals(NEGATIVE_INFINITY)
                ? new Decimal(text.equals(INFINITY) ? 1 : -1, EXPONENT_OF_INFINITY, new byte[0])
                : parseFinite(text);
    }

    /** Accepts a duration as Protobuf's JSON has it, such as {@code 1.5s}. Null for other text. */
    static @Nullable Decimal parseSeconds(ByteBuffer text) {
        return text.hasRemaining() && text.get(text.limit() - 1) == 's'
                ? parse(text.slice(text.position(), text.remaining() - 1))
                : null;
    }

    private static @Nullable Decimal parseFinite(ByteBuffer text) {
        var bytes = new byte[text.remaining()];
        text.get(text.position(), bytes);
        int start = skipSign(bytes, 0);
        int point = skipDigits(bytes, start);
        int fraction = point < bytes.length && bytes[point] == '.' ? point + 1 : point;
        int end = skipDigits(bytes, fraction);
        Integer exponent = end == bytes.length ? Integer.valueOf(0) : parseExponent(bytes, end);
        if (exponent == null || (start == point && fraction == end)) {
            return null;
        }
        int sign = bytes[0] == '-' ? -1 : 1;
        System.arraycopy(bytes, fraction, bytes, point, end - fraction);
        end -= fraction - point;
        while (start < end && bytes[start] == '0') {
            start++;
        }
        while (start < end && bytes[end - 1] == '0') {
            end--;
        }
        return new Decimal(start == end ? 0 : sign, exponent + point - start, Arrays.copyOfRange(bytes, start, end));
    }

    /** Negative, zero or positive, as this number is less than, equal to or greater than the other. */
    int compare(Decimal other) {
        if (sign != other.sign) {
            return sign - other.sign;
        }
        return sign * (exponent != other.exponent ? exponent - other.exponent : Arrays.compare(digits, other.digits));
    }

    private static @Nullable Integer parseExponent(byte[] bytes, int from) {
        int start = skipSign(bytes, from + 1);
        int count = bytes.length - start;
        if ((bytes[from] != 'e' && bytes[from] != 'E')
                || count == 0
                || count > EXPONENT_DIGITS_MAX
                || skipDigits(bytes, start) < bytes.length) {
            return null;
        }
        return Integer.valueOf(new String(bytes, from + 1, bytes.length - from - 1, StandardCharsets.US_ASCII));
    }

    private static int skipSign(byte[] bytes, int at) {
        return at < bytes.length && (bytes[at] == '-' || bytes[at] == '+') ? at + 1 : at;
    }

    private static int skipDigits(byte[] bytes, int from) {
        int at = from;
        while (at < bytes.length && bytes[at] >= '0' && bytes[at] <= '9') {
            at++;
        }
        return at;
    }
}
