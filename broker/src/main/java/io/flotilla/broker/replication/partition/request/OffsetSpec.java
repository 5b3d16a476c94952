package io.flotilla.broker.replication.partition.request;

/** Selects the offset that a ListOffsets request returns. */
public enum OffsetSpec {
    /** The log start offset. */
    EARLIEST,
    /** The high watermark, or the last stable offset. */
    LATEST,
    /** The first record at or after a timestamp. */
    TIMESTAMP,
    /** The record with the largest timestamp. */
    MAX_TIMESTAMP,
    /** The first offset on the leader's disk. */
    EARLIEST_LOCAL,
    /** The last offset in remote storage. */
    LATEST_TIERED
}
