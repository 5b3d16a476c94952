package io.flotilla.broker.coordinator.share.core;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** A set of pairs of a key hash and an offset, in 16 bytes each. A map of sets would take ten times as much. */
final class ParkedKeys {

    private static final int BUCKETS = 1_021;
    private static final long[] EMPTY = {};

    /** Hashes and offsets alternate, and the pairs ascend. */
    private final Map<Integer, long[]> buckets = new LinkedHashMap<>();

    /** The key's lowest offset; Long.MAX_VALUE if it has none. */
    long firstOffset(long hash) {
        long[] pairs = buckets.getOrDefault(bucket(hash), EMPTY);
        int at = ceiling(pairs, hash, 0);
        return at < pairs.length && pairs[at] == hash ? pairs[at + 1] : Long.MAX_VALUE;
    }

    void add(long hash, long offset) {
        long[] pairs = buckets.getOrDefault(bucket(hash), EMPTY);
        int at = ceiling(pairs, hash, offset);
        long[] next = Arrays.copyOf(pairs, pairs.length + 2);
        System.arraycopy(pairs, at, next, at + 2, pairs.length - at);
        next[at] = hash;
        next[at + 1] = offset;
        buckets.put(bucket(hash), next);
    }

    /** The pair must be in the set. */
    void remove(long hash, long offset) {
        long[] pairs = Objects.requireNonNull(buckets.remove(bucket(hash)));
        int at = ceiling(pairs, hash, offset);
        long[] next = Arrays.copyOf(pairs, pairs.length - 2);
        System.arraycopy(pairs, at + 2, next, at, next.length - at);
        if (next.length > 0) {
            buckets.put(bucket(hash), next);
        }
    }

    private static int bucket(long hash) {
        return Math.floorMod(hash, BUCKETS);
    }

    private static int ceiling(long[] pairs, long hash, long offset) {
        int low = 0;
        int high = pairs.length / 2;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (pairs[2 * middle] < hash || (pairs[2 * middle] == hash && pairs[2 * middle + 1] < offset)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return 2 * low;
    }
}
