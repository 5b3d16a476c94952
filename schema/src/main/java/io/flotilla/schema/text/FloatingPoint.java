package io.flotilla.schema.text;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Decides whether a float or a double keeps a number of JSON. Few decimals are exact in binary, not even 0.1. */
public final class FloatingPoint {
    /** Every decimal of this many digits has a double of its own, within the normal range. */
    private static final int SAFE_DIGITS = 15;

    private FloatingPoint() {}

    /**
     * Whether the stored value can be printed as the written one. A float also holds a fraction that a double would
     * hold, because Python and JavaScript compute only doubles, and a schema that says float asks for their rounding.
     *
     * @param stored the nearest float or double, which is finite
     */
    public static boolean holds(BigDecimal written, double stored, boolean isFloat) {
        if (stored == 0) {
            return written.signum() == 0;
        } else if (!isFloat) {
            return (written.precision() <= SAFE_DIGITS && Math.abs(stored) >= Double.MIN_NORMAL)
                    || printsAs(written, stored, Double.toString(stored));
        }
        return printsAs(written, stored, Float.toString((float) stored))
                || (holds(written, written.doubleValue(), /* isFloat= */ false)
                        && (written.doubleValue() == stored || written.doubleValue() % 1 != 0));
    }

    /** Whether the number is a fraction, and the nearest float neither equals it nor prints as it. */
    public static boolean floatRounds(double number) {
        float stored = (float) number;
        return number != stored && number != Math.rint(number) && number != Double.parseDouble(Float.toString(stored));
    }

    /** Programs print either the fewest digits that identify a value, or a fixed number of them. */
    private static boolean printsAs(BigDecimal written, double stored, String shortest) {
        if (written.compareTo(new BigDecimal(shortest)) == 0) {
            return true;
        }
        var digits = new MathContext(written.stripTrailingZeros().precision(), RoundingMode.HALF_EVEN);
        return written.compareTo(new BigDecimal(stored).round(digits)) == 0;
    }
}
