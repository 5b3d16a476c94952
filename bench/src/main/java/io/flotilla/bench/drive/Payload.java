package io.flotilla.bench.drive;

import java.util.Arrays;
import java.util.Random;

/** A pool of equally sized record values, generated before the measurement and used cyclically. Immutable. */
final class Payload {
    private static final int POOL_BYTES = 16 << 20;
    private static final long SEED = 42;

    private final byte[][] values;

    /** @param valueBytes length of each value, 1 to 1 MiB */
    Payload(int valueBytes) {
        this(new byte[POOL_BYTES / valueBytes][valueBytes]);
        Random random = new Random(SEED);
        for (byte[] value : values) {
            random.nextBytes(value);
        }
    }

    private Payload(byte[][] values) {
        this.values = values;
    }

    /** Zeroes the second half of each value, so that batches compress about 2:1. */
    static Payload compressible(int valueBytes) {
        Payload payload = new Payload(valueBytes);
        for (byte[] value : payload.values) {
            Arrays.fill(value, valueBytes / 2, valueBytes, (byte) 0);
        }
        return payload;
    }

    static Payload json(int valueBytes) {
        JsonEvents events = new JsonEvents(new Random(SEED));
        byte[][] values = new byte[POOL_BYTES / valueBytes][];
        Arrays.setAll(values, i -> events.next(valueBytes));
        return new Payload(values);
    }

    /** The value of the i-th record. */
    byte[] value(long i) {
        return values[(int) (i % values.length)];
    }
}
