package io.flotilla.model.filter;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads decimal numbers exactly, since a double would confuse 64-bit ids. */
final class Decimals {
    /** Parsing is quadratic in the digits, so longer text is not a number. Any double fits, even without exponent. */
    static final int LENGTH_MAX = 400;

    static final int EXPONENT_DIGITS_MAX = 4;

    private Decimals() {}

    /** Accepts an optional sign, digits with an optional point, and an optional exponent. Null for other text. */
    static @Nullable BigDecimal parse(ByteBuffer text) {
        if (text.remaining() > LENGTH_MAX) {
            return null;
        }
        var chars = new char[text.remaining()];
        for (int i = 0; i < chars.length; i++) {
            chars[i] = (char) text.get(text.position() + i);
        }
        int start = skipSign(chars, 0);
        int at = skipDigits(chars, start);
        int digits = at - start;
        if (at < chars.length && chars[at] == '.') {
            at = skipDigits(chars, at + 1);
            digits = at - start - 1;
        }
        if (at < chars.length && (chars[at] == 'e' || chars[at] == 'E')) {
            int exponent = skipSign(chars, at + 1);
            at = skipDigits(chars, exponent);
            if (at == exponent || at - exponent > EXPONENT_DIGITS_MAX) {
                return null;
            }
        }
        return digits > 0 && at == chars.length ? new BigDecimal(chars) : null;
    }

    private static int skipSign(char[] chars, int at) {
        return at < chars.length && (chars[at] == '-' || chars[at] == '+') ? at + 1 : at;
    }

    private static int skipDigits(char[] chars, int from) {
        int at = from;
        while (at < chars.length && chars[at] >= '0' && chars[at] <= '9') {
            at++;
        }
        return at;
    }
}
