package io.flotilla.model.filter;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a record has under one name of a filter. The buffers are not copied, and never changed. Thread-safe. */
public final class FieldValue {
    /** A record, a message, a map or an array of a schema. */
    public static final FieldValue CONTAINER = new FieldValue(Type.CONTAINER, ByteBuffer.allocate(0), null);

    static final FieldValue JSON_CONTAINER = new FieldValue(Type.JSON_CONTAINER, ByteBuffer.allocate(0), null);

    private static final int BINARY_BYTES_MAX = 3 << 20;

    /** Every integer up to this one is a float, and prints as itself. */
    private static final int FLOAT_INTEGER_MAX = 1 << 24;

    enum Type {
        /** A header, a key, a JSON string or binary data. It may stand for a value of any type. */
        UNTYPED,
        /** A string, a symbol or a boolean of a schema. */
        STRING,
        /** As it is written in JSON, where {@code 1.50} and {@code 1.5} are different texts. */
        JSON_NUMBER,
        NUMBER,
        /**
         * A date, a time of day or an instant: its text is as in ISO 8601, and its number is the stored one, if any.
         */
        TIME,
        /** Its text is as in {@code 1.5s}. */
        DURATION,
        CONTAINER,
        /** An object or an array. It may stand for a number, as {@code {"scale": 2, "value": "Bfc="}} does. */
        JSON_CONTAINER,
        /** The text says why. */
        UNREADABLE
    }

    final Type type;

    /** UTF-8. */
    final ByteBuffer text;

    /** Null until {@link #number} is called, since most filters compare only texts. */
    private @Nullable Decimal number;

    /** The value of a large float or double, whose text has only its first digits. */
    private @Nullable Decimal exact;

    private FieldValue(Type type, ByteBuffer text, @Nullable Decimal number) {
        this.type = type;
        this.text = text;
        this.number = number;
    }

    static FieldValue untyped(ByteBuffer bytes) {
        return new FieldValue(Type.UNTYPED, bytes, null);
    }

    /** Bytes of a schema, which compare as their Base64. */
    public static FieldValue binary(ByteBuffer bytes) {
        return bytes.remaining() > BINARY_BYTES_MAX
                ? unreadable("it has over " + BINARY_BYTES_MAX + " bytes")
                : untyped(Base64.getEncoder().encode(bytes));
    }

    public static FieldValue string(ByteBuffer utf8) {
        return new FieldValue(Type.STRING, utf8, null);
    }

    public static FieldValue string(String text) {
        return string(Operands.utf8(text));
    }

    /** @param decimal as Java prints an integer, a double or a BigDecimal */
    public static FieldValue number(String decimal) {
        return new FieldValue(Type.NUMBER, Operands.utf8(decimal), null);
    }

    /** @param printed the fewest digits that identify this float or double */
    public static FieldValue real(String printed, double value) {
        FieldValue real = number(printed);
        if (Math.abs(value) > FLOAT_INTEGER_MAX && Double.isFinite(value) && value == Math.rint(value)) {
            real.exact = Decimal.parseNumber(Operands.utf8(new BigDecimal(value).toString()));
        }
        return real;
    }

    /** @param stored the days or fractions of a second that the record holds */
    public static FieldValue time(String iso8601, long stored) {
        return new FieldValue(Type.TIME, Operands.utf8(iso8601), Decimal.parse(Operands.utf8(Long.toString(stored))));
    }

    /** A date or an instant that is not stored as one count. */
    public static FieldValue time(ByteBuffer iso8601) {
        return new FieldValue(Type.TIME, iso8601, null);
    }

    public static FieldValue duration(ByteBuffer seconds) {
        return new FieldValue(Type.DURATION, seconds, null);
    }

    static FieldValue jsonNumber(ByteBuffer token) {
        return new FieldValue(Type.JSON_NUMBER, token, null);
    }

    static FieldValue unreadable(String problem) {
        return new FieldValue(Type.UNREADABLE, Operands.utf8(problem), null);
    }

    boolean isContainer() {
        return type == Type.CONTAINER || type == Type.JSON_CONTAINER;
    }

    boolean isNumber() {
        return type == Type.NUMBER || type == Type.JSON_NUMBER;
    }

    /**
     * Compares the value, which must have a number. A float or double equals both its value and the number that it
     * prints as, since either may have been published, and so also those in between.
     */
    int compare(Decimal literal) {
        int order = Integer.signum(Objects.requireNonNull(number()).compare(literal));
        return exact == null || order == Integer.signum(exact.compare(literal)) ? order : 0;
    }

    /** Null if the value cannot be read as a number. */
    @Nullable
    Decimal number() {
        if (number == null) {
            number = isNumber() ? Decimal.parseNumber(text) : Decimal.parse(text);
        }
        return number;
    }
}
