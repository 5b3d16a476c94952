package io.flotilla.broker.loop;

/** A single-threaded event loop that owns a set of partitions. Thread-safe unless noted. */
public interface Loop {
    /** Enqueues a client request. Returns false if the queue is full; the caller must then respond with OVERLOADED. */
    boolean offer(Runnable task);

    /**
     * Enqueues an internal event: a completion, metadata or a leader's response. Never rejected; the number is bounded
     * by the operations that the partitions have in flight.
     */
    void execute(Runnable task);

    /**
     * Like {@link #execute}, for a short task that does no I/O and never waits. If the loop is idle, the task runs on
     * the calling thread, which may be a network thread. Members that it marks dirty are still called on a worker.
     */
    void executeNonBlocking(Runnable task);

    /** Enqueues a slow task. Each iteration runs only a few, so other tasks overtake them. Loop thread only. */
    void executeLater(Runnable task);

    /** Bounds the leaders' first appends that are not committed yet. Loop thread only. */
    TaskWindow firstAppends();

    /** Calls the member at the end of the current iteration. Loop thread only. */
    void markDirty(LoopMember member);

    /** Ticks the member until {@link LoopMember#onTick} returns false. Loop thread only. */
    void keepTicking(LoopMember member);
}
