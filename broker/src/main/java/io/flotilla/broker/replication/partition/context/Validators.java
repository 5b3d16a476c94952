package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.storage.segment.DecompressionLimit;
import java.util.concurrent.Executor;

/**
 * A broker's threads for validating produced batches. A thread holds one decompressed batch at a time, so the thread
 * counts bound the memory. Does not own the executors.
 *
 * @param small a few threads, for requests that need at most {@link DecompressionLimit#SMALL_BYTES_MAX}
 * @param large one thread for all others, which therefore cannot delay the small ones
 * @param compressors validate the requests that must also be recompressed, within their own memory
 */
public record Validators(Executor small, Executor large, Compressors compressors) {
    /** One executor for all sizes. */
    public Validators(Executor all) {
        this(all, all, new Compressors(all, 1, DecompressionLimit.SMALL_BYTES_MAX));
    }

    public Executor forCost(long bytes) {
        return bytes <= DecompressionLimit.SMALL_BYTES_MAX ? small : large;
    }
}
