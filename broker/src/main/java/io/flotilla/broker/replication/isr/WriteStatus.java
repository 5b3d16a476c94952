package io.flotilla.broker.replication.isr;

/** Whether a leader accepts writes (R13, R14). */
public enum WriteStatus {
    WRITABLE,
    /** A newer leader epoch exists. */
    DEPOSED,
    /** No contact with the controller or with enough replicas for a session timeout: a newer leader may exist. */
    ISOLATED,
    /** The leadership is about to move. */
    DRAINING
}
