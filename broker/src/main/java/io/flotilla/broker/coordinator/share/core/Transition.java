package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_AVAILABLE;
import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_DEAD_LETTERING;
import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_LOCKED;
import static io.flotilla.proto.internal.v1.ShareState.SHARE_STATE_WAITING;

import io.flotilla.model.error.Invariant;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.EnumSet;
import java.util.Set;

/**
 * The changes of an unfinished record's state, each with its target and the states that it may start from. Kafka's
 * RecordState allows fewer, because there an acknowledgement needs the lock. Here a receipt also counts after it.
 */
enum Transition {
    ACQUIRE(SHARE_STATE_LOCKED, SHARE_STATE_AVAILABLE),

    /** The leader moves the deadline of a lock. */
    EXTEND(SHARE_STATE_LOCKED, SHARE_STATE_LOCKED),

    /** The holder of the latest receipt moves the deadline, or takes back its expired lock. */
    RENEW(SHARE_STATE_LOCKED, SHARE_STATE_LOCKED, SHARE_STATE_AVAILABLE, SHARE_STATE_WAITING),

    /** A delivery ends, and the next one may start at once. */
    RELEASE(SHARE_STATE_AVAILABLE, SHARE_STATE_LOCKED, SHARE_STATE_AVAILABLE, SHARE_STATE_WAITING),

    /** A delivery ends, and the next one waits. */
    BACK_OFF(SHARE_STATE_WAITING, SHARE_STATE_LOCKED, SHARE_STATE_AVAILABLE, SHARE_STATE_WAITING),

    END_WAIT(SHARE_STATE_AVAILABLE, SHARE_STATE_WAITING),

    /** The record is rejected, or has passed its delivery limit or its TTL. */
    DEAD_LETTER(SHARE_STATE_DEAD_LETTERING, SHARE_STATE_LOCKED, SHARE_STATE_AVAILABLE, SHARE_STATE_WAITING),

    /** The record has failed under {@link FailurePolicy#RETRY}. Nothing else takes back a pending dead letter. */
    RETRY_FAILED(
            SHARE_STATE_WAITING,
            SHARE_STATE_LOCKED,
            SHARE_STATE_AVAILABLE,
            SHARE_STATE_WAITING,
            SHARE_STATE_DEAD_LETTERING);

    final ShareState target;

    private final Set<ShareState> sources;

    Transition(ShareState target, ShareState source, ShareState... otherSources) {
        this.target = target;
        this.sources = EnumSet.of(source, otherSources);
    }

    /** Stops the process if the record must not make this transition, since it could then be delivered twice. */
    void validate(ShareRecord record) {
        boolean needsDelivery = this == RENEW || this == RELEASE || this == BACK_OFF;
        if (!sources.contains(record.state) || (needsDelivery && !record.isLocked() && !record.wasDelivered())) {
            Invariant.check(
                    false, "%s of offset %d in state %s with %s", this, record.offset, record.state, record.lock);
        }
    }
}
