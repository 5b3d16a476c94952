package io.flotilla.model.filter;

import io.flotilla.model.filter.FieldValue.Type;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** A part of a filter, with SQL's three-valued logic. An {@code operand} is an index that {@link Operands} assigned. */
sealed interface Condition {
    Truth test(Evaluation record);

    enum Truth {
        TRUE,
        FALSE,
        UNKNOWN;

        static Truth of(boolean value) {
            return value ? TRUE : FALSE;
        }

        Truth negate() {
            return this == UNKNOWN ? UNKNOWN : of(this == FALSE);
        }
    }

    /** Whether a comparison asks which side is greater, and not only whether they are equal. */
    static boolean isOrdering(IntPredicate order) {
        return order.test(-1) != order.test(1);
    }

    record Not(Condition condition) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            return record.negate(condition);
        }
    }

    /** @param decisive the result of one part that decides the whole: FALSE for AND, and TRUE for OR */
    record Junction(Truth decisive, List<Condition> parts) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            Truth result = decisive.negate();
            for (Condition part : parts) {
                Truth next = part.test(record);
                if (next == decisive) {
                    return next;
                } else if (next == Truth.UNKNOWN) {
                    result = next;
                }
            }
            return result;
        }
    }

    record IsNull(int operand) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            return record.isNull(operand);
        }
    }

    /**
     * Compares times by time, and a schema's numbers by value. It compares all else by unsigned bytes, which orders
     * UTF-8 by code point.
     *
     * @param time the literal, if it is one
     * @param number likewise
     */
    record TextComparison(
            int operand,
            IntPredicate order,
            ByteBuffer literal,
            @Nullable Moment time,
            @Nullable Decimal number) implements Condition {
        TextComparison(int operand, IntPredicate order, ByteBuffer literal) {
            this(operand, order, literal, Moment.parse(literal), Decimal.parse(literal));
        }

        @Override
        public Truth test(Evaluation record) {
            return record.compare(operand, value -> {
                if (time != null && (time.hasDate() || value.type == Type.TIME)) {
                    Moment own = Moment.parse(value.text);
                    if (own != null && own.hasDate() == time.hasDate()) {
                        return Truth.of(order.test(own.compare(time)));
                    } else if (value.isNumber()) {
                        return record.unreadable(operand, "is a number without a unit; compare it with a number");
                    } else if (isOrdering(order) && mayBeOtherTime(value)) {
                        return record.unreadable(operand, "is not a time such as 2027-01-31T12:00:00Z");
                    }
                } else if (number != null && (value.type == Type.NUMBER || value.type == Type.TIME)) {
                    Decimal own = value.number();
                    // '2027' is a year if it is compared with a time.
                    if (own != null && (value.type == Type.NUMBER || literal.remaining() > 4)) {
                        return Truth.of(order.test(own.compare(number)));
                    }
                }
                return value.isContainer() ? Truth.UNKNOWN : Truth.of(order.test(compareBytes(value.text)));
            });
        }

        /** A text that starts with a date sorts among dates, but not among the times of its day. */
        private boolean mayBeOtherTime(FieldValue value) {
            return value.type == Type.JSON_CONTAINER
                    || (value.text.hasRemaining()
                            && !(literal.remaining() == Moment.DATE_LENGTH && Moment.startsWithYear(value.text)));
        }

        private int compareBytes(ByteBuffer text) {
            int at = text.mismatch(literal);
            return at < 0 || at == text.remaining() || at == literal.remaining()
                    ? text.remaining() - literal.remaining()
                    : Byte.compareUnsigned(text.get(text.position() + at), literal.get(at));
        }
    }

    record NumberComparison(int operand, IntPredicate order, Decimal literal) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            return record.compare(operand, value -> {
                Decimal number = value.number();
                if (number != null) {
                    return Truth.of(order.test(number.compare(literal)));
                }
                return mayBeOtherNumber(value) ? record.unreadable(operand, "is not a decimal number") : Truth.UNKNOWN;
            });
        }

        /** A filter that asks for an amount cannot tell what a binary integer, or "1,250.00", amounts to. */
        private boolean mayBeOtherNumber(FieldValue value) {
            if (value.isNumber()) {
                return !value.text.equals(Decimal.NAN);
            }
            return isOrdering(order)
                    && (value.type == Type.JSON_CONTAINER || (value.type == Type.UNTYPED && value.text.hasRemaining()));
        }
    }

    /** Ignores case, since Python and C# write {@code True}. */
    record BooleanComparison(int operand, IntPredicate order, boolean literal) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            return record.compare(
                    operand,
                    value -> is(value.text, "true") || is(value.text, "false")
                            ? Truth.of(order.test(Boolean.compare(is(value.text, "true"), literal)))
                            : Truth.UNKNOWN);
        }

        private static boolean is(ByteBuffer text, String word) {
            boolean equal = text.remaining() == word.length();
            for (int i = 0; equal && i < word.length(); i++) {
                equal = (text.get(text.position() + i) | 0x20) == word.charAt(i);
            }
            return equal;
        }
    }

    /** @param searches whether the pattern starts and ends with %. It then searches the value without its schema */
    record Like(int operand, LikePattern pattern, boolean searches) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            ByteBuffer bytes = searches ? record.storedValue(operand) : null;
            if (bytes != null) {
                return Truth.of(pattern.matches(bytes));
            }
            return record.compare(
                    operand, value -> value.isContainer() ? Truth.UNKNOWN : Truth.of(pattern.matches(value.text)));
        }
    }
}
