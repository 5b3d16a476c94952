package io.flotilla.broker.coordinator.share.core;

/** What the holder of a lock does with its record. */
public enum LockAction {
    ACCEPT,
    RELEASE,
    REJECT,
    RENEW,
    /** Returns a record for later, without counting the delivery. */
    POSTPONE,
    /** Finishes an offset whose record is no longer in the log. */
    GAP,
    /** Returns a record that never reached its consumer, without counting the delivery. */
    UNDO
}
