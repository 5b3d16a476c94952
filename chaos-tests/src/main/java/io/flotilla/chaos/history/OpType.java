package io.flotilla.chaos.history;

/** Whether an entry invokes an operation or completes it, and with which outcome. */
public enum OpType {
    INVOKE,
    /** The whole operation succeeded. */
    OK,
    /** The operation definitely had no effect. */
    FAIL,
    /** The outcome is unknown or mixed. Also used for events without an invocation, such as a leader change. */
    INFO
}
