package io.flotilla.schema.api;

import io.flotilla.model.filter.FieldValue;
import java.math.BigDecimal;
import java.math.BigInteger;

/** A decimal that is stored as a record of its scale and its unscaled value, as Debezium and Confluent write some. */
public final class ScaledDecimal {
    /** Printing takes more than linear time. These hold over 2,000 digits. */
    public static final int BYTES_MAX = 1_000;

    public static final int SCALE_MAX = 2_000;

    private ScaledDecimal() {}

    /** Whether a record or message of this full name has the fields {@code scale} and {@code value}. */
    public static boolean hasName(String fullName) {
        return fullName.endsWith(".VariableScaleDecimal") || fullName.equals("confluent.type.Decimal");
    }

    /** @param unscaled big-endian, in two's complement */
    public static FieldValue of(long scale, byte[] unscaled) {
        if (unscaled.length > BYTES_MAX || scale < -SCALE_MAX || scale > SCALE_MAX) {
            throw new SchemaException("a decimal has " + unscaled.length + " bytes and the scale " + scale
                    + ", and the limits are " + BYTES_MAX + " and " + SCALE_MAX);
        }
        BigInteger digits = unscaled.length == 0 ? BigInteger.ZERO : new BigInteger(unscaled);
        return FieldValue.number(new BigDecimal(digits, (int) scale).toPlainString());
    }
}
