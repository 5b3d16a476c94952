package io.flotilla.broker.storage;

import java.util.stream.LongStream;

/**
 * The seeds of the random tests: the first few by default, others with {@code -Dflotilla.log.seeds=FROM-TO}. A change
 * to a log's disk operations shifts every crash point, so a bug may need a new seed.
 */
public final class Seeds {
    private static final String RANGE = System.getProperty("flotilla.log.seeds", "");

    private Seeds() {}

    public static LongStream first(int count) {
        if (RANGE.isEmpty()) {
            return LongStream.rangeClosed(1, count);
        }
        String[] bounds = RANGE.split("-", 2);
        return LongStream.rangeClosed(Long.parseLong(bounds[0]), Long.parseLong(bounds[bounds.length - 1]));
    }
}
