package io.flotilla.broker.storage.truncation;

/** Finds where leader epochs end in a log. */
@FunctionalInterface
public interface EpochEnds {
    /** The log's largest epoch not above the requested one, and its end offset. */
    EpochEnd endOf(int requestedEpoch);
}
