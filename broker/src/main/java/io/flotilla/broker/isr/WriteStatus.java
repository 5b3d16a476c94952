package io.flotilla.broker.isr;

/** Whether a leader accepts writes (R13, R14). */
public enum WriteStatus {
    WRITABLE,
    /** A newer leader epoch exists. */
    DEPOSED,
    /** Neither the controller nor enough replicas were heard for a session timeout: a newer leader may exist. */
    ISOLATED,
    /** The leadership is about to move. */
    DRAINING
}
