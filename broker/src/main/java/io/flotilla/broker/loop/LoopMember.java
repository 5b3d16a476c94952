package io.flotilla.broker.loop;

/** Receives an event loop's callbacks, on the loop thread. */
public interface LoopMember {
    /** Called after an iteration's tasks, to batch fsyncs, acknowledgements and responses. */
    void afterIteration(long nowNanos);

    /** Handles timeouts; returns whether another tick is needed. */
    boolean onTick(long nowNanos);

    /** Whether ticks may be skipped until that time, provided that the loop runs no task meanwhile. */
    default boolean isIdleUntil(long nanos) {
        return false;
    }
}
