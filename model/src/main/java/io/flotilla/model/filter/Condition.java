package io.flotilla.model.filter;

import io.flotilla.model.filter.FieldValue.Type;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntPredicate;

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
     * Compares times by time, and a schema's numbers and durations by value. It compares all else by unsigned bytes,
     * which orders UTF-8 by code point.
     */
    record TextComparison(int operand, IntPredicate order, TextLiteral literal) implements Condition {
        private static final String NO_TIME = "is not a time such as 2027-01-31T12:00:00Z";

        @Override
        public Truth test(Evaluation record) {
            return record.compare(operand, value -> switch (value.type) {
                case TIME -> testTime(record, value);
                case DURATION -> testDuration(record, value);
                default -> testOther(record, value);
            });
        }

        private Truth testTime(Evaluation record, FieldValue value) {
            Decimal count = literal.count == null ? null : value.number();
            if (count != null && literal.count != null) {
                return Truth.of(order.test(count.compare(literal.count)));
            }
            Moment own = Moment.parse(value.text);
            if (own != null && literal.time != null && own.hasDate() == literal.time.hasDate()) {
                return Truth.of(order.test(own.compare(literal.time)));
            } else if (own != null && own.hasDate() && literal.periodStart != null) {
                // A period sorts before all its times.
                return Truth.of(order.test(own.compare(literal.periodStart) < 0 ? -1 : 1));
            } else if (own == null && isOrdering(order)) {
                return record.unreadable(operand, NO_TIME);
            }
            return testEquality(record, value, "a time");
        }

        private Truth testDuration(Evaluation record, FieldValue value) {
            Decimal own = Decimal.parseSeconds(value.text);
            return own != null && literal.seconds != null
                    ? Truth.of(order.test(own.compare(literal.seconds)))
                    : testEquality(record, value, "a duration");
        }

        /** For a value whose text is not in its order. */
        private Truth testEquality(Evaluation record, FieldValue value, String type) {
            return isOrdering(order)
                    ? record.unreadable(operand, "is " + type + ", and cannot be compared with '" + literal.text + "'")
                    : Truth.of(holdsFor(value.text));
        }

        private Truth testOther(Evaluation record, FieldValue value) {
            if (literal.time != null && literal.time.hasDate()) {
                Moment own = Moment.parse(value.text);
                if (own != null && own.hasDate()) {
                    return Truth.of(order.test(own.compare(literal.time)));
                } else if (value.isNumber()) {
                    return record.unreadable(operand, "is a number without a unit; compare it with a number");
                } else if ((isOrdering(order) && mayBeOtherTime(value)) || record.isBinary(operand, value)) {
                    return record.unreadable(operand, NO_TIME);
                }
            } else if (literal.number != null && value.type == Type.NUMBER) {
                if (value.number() != null) {
                    return Truth.of(order.test(value.compare(literal.number)));
                }
            }
            return value.isContainer() ? Truth.UNKNOWN : Truth.of(holdsFor(value.text));
        }

        /** A text that starts with a date sorts among dates, but not among the times of its day. */
        private boolean mayBeOtherTime(FieldValue value) {
            return value.type == Type.JSON_CONTAINER
                    || (value.text.hasRemaining()
                            && !(literal.bytes.remaining() == Moment.DATE_LENGTH && Moment.startsWithYear(value.text)));
        }

        /** Compares the bytes. */
        boolean holdsFor(ByteBuffer text) {
            ByteBuffer other = literal.bytes;
            int at = text.mismatch(other);
            return order.test(
                    at < 0 || at == text.remaining() || at == other.remaining()
                            ? text.remaining() - other.remaining()
                            : Byte.compareUnsigned(text.get(text.position() + at), other.get(at)));
        }
    }

    record NumberComparison(int operand, IntPredicate order, Decimal literal) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            return record.compare(operand, value -> {
                if (value.number() != null) {
                    return Truth.of(order.test(value.compare(literal)));
                }
                return mayBeOtherNumber(value) || record.isBinary(operand, value)
                        ? record.unreadable(operand, "is not a decimal number")
                        : Truth.UNKNOWN;
            });
        }

        /** A filter that asks for an amount cannot tell what "1,250.00", or a time without a count, amounts to. */
        private boolean mayBeOtherNumber(FieldValue value) {
            if (value.isNumber()) {
                return !value.text.equals(Decimal.NAN);
            }
            return isOrdering(order)
                    && switch (value.type) {
                        case JSON_CONTAINER, TIME, DURATION -> true;
                        case UNTYPED -> value.text.hasRemaining();
                        default -> false;
                    };
        }
    }

    /** Ignores case, since Python and C# write {@code True}. */
    record BooleanComparison(int operand, IntPredicate order, boolean literal) implements Condition {
        @Override
        public Truth test(Evaluation record) {
            return record.compare(operand, value -> {
                if (is(value.text, "true") || is(value.text, "false")) {
                    return Truth.of(order.test(Boolean.compare(is(value.text, "true"), literal)));
                }
                return record.isBinary(operand, value)
                        ? record.unreadable(operand, "is not the text true or false")
                        : Truth.UNKNOWN;
            });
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
