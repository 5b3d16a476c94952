package io.flotilla.chaos.soak;

import java.util.Locale;

/** What a node must not accumulate. */
public enum Resource {
    /** KiB that are live after a full collection. Buffers that are allocated on first use add steps of 2 MiB. */
    HEAP(3_072),
    DESCRIPTORS(10),
    /** Cached pools add and drop a few. */
    THREADS(8),
    /** Files and directories on the node's disk. */
    FILES(25);

    private final long tolerance;

    Resource(long tolerance) {
        this.tolerance = tolerance;
    }

    /** Returns the rise from one third of the samples to the next that does not count as growth. */
    long tolerance() {
        return tolerance;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
