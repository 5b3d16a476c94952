package io.flotilla.broker.replication.isr;

/** How the leader epoch in a request compares with the leader's own (R2). */
public enum EpochComparison {
    CURRENT,
    /** The sender's epoch is older: the request is fenced. */
    STALE,
    /** The sender's epoch is newer: this leader has been replaced, and the sender must retry. */
    NEWER
}
