package io.flotilla.bench.load;

import java.util.Arrays;

/** Checks that a consumer gets each partition's offsets from 0, in order and without gaps. Used by one thread. */
public final class OffsetLedger {
    private long[] nextOffsets = new long[0];

    public void receive(int partition, long offset) {
        if (partition >= nextOffsets.length) {
            nextOffsets = Arrays.copyOf(nextOffsets, partition + 1);
        }
        if (offset != nextOffsets[partition]) {
            throw new IllegalStateException("received offset " + offset + " of partition " + partition + " instead of "
                    + nextOffsets[partition]);
        }
        nextOffsets[partition]++;
    }

    /** Starts another pass. */
    public void clear() {
        Arrays.fill(nextOffsets, 0);
    }
}
