package io.flotilla.broker.replication.isr;

/** The result of validating a follower's request on the leader. */
public enum ReportStatus {
    ACCEPTED,
    /** Superseded by a later request of the same replica; needs no response. */
    LATE,
    /** From an earlier incarnation of the follower's broker. */
    STALE_BROKER_EPOCH,
    /** The broker or its log revision is unknown to this leader: one of them has stale metadata. */
    UNKNOWN_REPLICA
}
