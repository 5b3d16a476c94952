package io.flotilla.model.filter;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntPredicate;

/** A part of a filter, with SQL's three-valued logic. An {@code operand} is an index that {@link Operands} assigned. */
sealed interface Condition {
    Truth test(Operands.Values record);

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

    record Not(Condition condition) implements Condition {
        @Override
        public Truth test(Operands.Values record) {
            return condition.test(record).negate();
        }
    }

    /** @param decisive the result of one part that decides the whole: FALSE for AND, and TRUE for OR */
    record Junction(Truth decisive, List<Condition> parts) implements Condition {
        @Override
        public Truth test(Operands.Values record) {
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
        public Truth test(Operands.Values record) {
            return Truth.of(record.isNull(operand));
        }
    }

    /** Compares unsigned bytes, which orders UTF-8 by code point. */
    record TextComparison(int operand, IntPredicate order, ByteBuffer literal) implements Condition {
        @Override
        public Truth test(Operands.Values record) {
            ByteBuffer text = record.text(operand);
            if (text == null) {
                return Truth.UNKNOWN;
            }
            int at = text.mismatch(literal);
            boolean isPrefix = at < 0 || at == text.remaining() || at == literal.remaining();
            return Truth.of(order.test(
                    isPrefix
                            ? text.remaining() - literal.remaining()
                            : Byte.compareUnsigned(text.get(text.position() + at), literal.get(at))));
        }
    }

    record NumberComparison(int operand, IntPredicate order, Decimal literal) implements Condition {
        @Override
        public Truth test(Operands.Values record) {
            Decimal number = record.number(operand);
            return number == null ? Truth.UNKNOWN : Truth.of(order.test(number.compare(literal)));
        }
    }

    /** Ignores case, since Python and C# write {@code True}. */
    record BooleanComparison(int operand, IntPredicate order, boolean literal) implements Condition {
        @Override
        public Truth test(Operands.Values record) {
            ByteBuffer text = record.text(operand);
            if (text == null || !(is(text, "true") || is(text, "false"))) {
                return Truth.UNKNOWN;
            }
            return Truth.of(order.test(Boolean.compare(is(text, "true"), literal)));
        }

        private static boolean is(ByteBuffer text, String word) {
            boolean equal = text.remaining() == word.length();
            for (int i = 0; equal && i < word.length(); i++) {
                equal = (text.get(text.position() + i) | 0x20) == word.charAt(i);
            }
            return equal;
        }
    }

    record Like(int operand, LikePattern pattern) implements Condition {
        @Override
        public Truth test(Operands.Values record) {
            ByteBuffer text = record.text(operand);
            return text == null ? Truth.UNKNOWN : Truth.of(pattern.matches(text));
        }
    }
}
