package io.flotilla.chaos.history;

/**
 * The amount of money in a record's value. Each partition is an account. A debit has a negative amount, a credit a
 * positive one, and a receipt has none.
 */
public final class Money {
    public static final int AMOUNT_MAX = 499;

    private static final int SCALE = 1_000;

    private Money() {}

    /** @param serial positive and unique in the partition, so that the value is too */
    public static long value(long serial, int amount) {
        return serial * SCALE + amount;
    }

    public static int amount(long value) {
        return Math.floorMod(value + AMOUNT_MAX, SCALE) - AMOUNT_MAX;
    }
}
