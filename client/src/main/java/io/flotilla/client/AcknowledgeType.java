package io.flotilla.client;

/** What a {@link QueueConsumer} does with a record. */
public enum AcknowledgeType {
    /** The record was processed. */
    ACCEPT,
    /** Deliver it again, unless it has reached the group's {@code share.delivery.count.limit}. */
    RELEASE,
    /** Dead-letter it, or drop it if the group has no dead-letter topic. */
    REJECT,
    /** Restart its processing timeout. The record must be acknowledged again. */
    RENEW,
    /** Deliver it again after a delay, without counting this delivery. Needs feature level 16. */
    POSTPONE
}
