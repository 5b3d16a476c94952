package io.flotilla.client;

/** Thrown by a blocking consumer call after {@link Consumer#wakeup}, or if its thread is interrupted. */
public final class WakeupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    WakeupException() {
        super("the call was aborted by wakeup()");
    }
}
