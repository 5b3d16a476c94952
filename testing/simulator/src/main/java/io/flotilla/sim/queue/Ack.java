package io.flotilla.sim.queue;

import io.flotilla.proto.v1.AcknowledgeType;

/**
 * An acknowledgement that a worker has sent.
 *
 * @param delayMs of a renewal or a retry; -1 for the group's back-off
 * @param stale whether its lock was superseded when it was sent
 */
record Ack(Delivery delivery, AcknowledgeType type, int delayMs, long sentMs, boolean stale) {
    static final AcknowledgeType ACCEPT = AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
    static final AcknowledgeType RELEASE = AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE;
    static final AcknowledgeType REJECT = AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT;
    static final AcknowledgeType RENEW = AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW;
    static final AcknowledgeType POSTPONE = AcknowledgeType.ACKNOWLEDGE_TYPE_POSTPONE;

    @Override
    public String toString() {
        return type + " of " + delivery;
    }
}
