package io.flotilla.broker.replication.isr;

/** The outcome of one attempt to send an ISR proposal. */
public enum ProposalOutcome {
    /** Committed. It takes effect when the leader applies that metadata. */
    ACCEPTED,
    /** Rejected, and definitely not applied. */
    REFUSED,
    /** Rejected because a member is fenced, is shutting down or has a stale broker epoch. */
    INELIGIBLE,
    /** Sent without a definite result; it may still commit at any later time. */
    UNKNOWN,
    /** Definitely never reached a controller. */
    NOT_SENT
}
