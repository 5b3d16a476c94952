package io.flotilla.schema.json;

import io.flotilla.schema.api.SchemaException;

/** Bounds the time and the stack of one validation or comparison, which references can make exponential or endless. */
final class Budget {
    /** A step takes about 100 ns. */
    private static final int STEPS_MAX = 5_000_000;

    /** A value at the limit of nesting passes about four keywords at each level. */
    private static final int DEPTH_MAX = 500;

    private static final int CHARS_PER_STEP = 16;

    private long steps;
    private int depth;

    void spend(long count) {
        steps += count;
        if (steps > STEPS_MAX) {
            throw new SchemaException("the check takes more than the limit of " + STEPS_MAX
                    + " steps; use fewer nested allOf, anyOf and oneOf, simpler patterns or smaller values");
        }
    }

    /** @param passes how often each character is visited */
    void spendOn(String text, long passes) {
        spend(1 + text.length() * passes / CHARS_PER_STEP);
    }

    void enter() {
        if (++depth > DEPTH_MAX) {
            throw new SchemaException("the check goes deeper than the limit of " + DEPTH_MAX
                    + " keywords; remove any $ref that leads back to itself without a property or an item in between");
        }
    }

    void leave() {
        depth--;
    }
}
