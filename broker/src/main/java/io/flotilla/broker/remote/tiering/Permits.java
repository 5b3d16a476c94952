package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.ControlLoop;
import java.util.ArrayDeque;
import java.util.Queue;

/** Limits concurrent operations, and starts the waiting ones in arrival order. Confined to its loop. */
final class Permits {
    private final ControlLoop loop;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int free;

    Permits(ControlLoop loop, int count) {
        this.loop = loop;
        this.free = count;
    }

    /** The operation must call {@link #release} once. */
    void acquire(Runnable operation) {
        if (free > 0) {
            free--;
            loop.execute(operation);
        } else {
            waiting.add(operation);
        }
    }

    void release() {
        free++;
        if (!waiting.isEmpty()) {
            acquire(waiting.remove());
        }
    }
}
