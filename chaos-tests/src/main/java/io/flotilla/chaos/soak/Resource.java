package io.flotilla.chaos.soak;

import java.util.Locale;

/** What a node must not accumulate. */
public enum Resource {
    /** KiB that are live after a full collection. */
    HEAP(2_048),
    DESCRIPTORS(10),
    THREADS(4),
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
