package io.flotilla.client.internal.batch;

import java.util.random.RandomGenerator;

/** The built-in partitioning strategies. */
public enum PartitionChoice {
    /** By key hash; records without a key use adaptive sticky partitioning. */
    KEYS_BY_LOAD,
    /** By key hash; records without a key use uniform sticky partitioning. */
    KEYS_UNIFORM,
    /** Adaptive sticky partitioning, ignoring keys. */
    BY_LOAD,
    /** Uniform sticky partitioning, ignoring keys. */
    UNIFORM,
    /** The next partition for each record, ignoring keys. */
    ROUND_ROBIN;

    /** @param batchBytes the configured batch.size */
    public PartitionChooser.Factory factory(int batchBytes, RandomGenerator random) {
        return topic -> switch (this) {
            case KEYS_BY_LOAD -> new KeyHashChooser(new StickyChooser(batchBytes, true, random));
            case KEYS_UNIFORM -> new KeyHashChooser(new StickyChooser(batchBytes, false, random));
            case BY_LOAD -> new StickyChooser(batchBytes, true, random);
            case UNIFORM -> new StickyChooser(batchBytes, false, random);
            case ROUND_ROBIN -> new RoundRobinChooser();
        };
    }
}
