package io.flotilla.chaos.fault;

import io.flotilla.chaos.fault.Target.Victim;
import io.flotilla.model.error.FlotillaException;
import java.util.function.Supplier;

/** Retries the lookup of a fault's target until a node has the role, up to ten times. Not thread-safe. */
final class VictimSearch {
    static final int ATTEMPTS_MAX = 10;

    private final Supplier<Victim> target;
    private final Pause pause;

    /** @param target looks up the node that has the role; the node id is not positive while there is none */
    VictimSearch(Supplier<Victim> target, Pause pause) {
        this.target = target;
        this.pause = pause;
    }

    /** The backoff between two attempts. */
    interface Pause {
        void take() throws InterruptedException;
    }

    /** @throws IllegalStateException if no attempt found a node; the message includes the last result */
    Victim find() throws InterruptedException {
        String last = "";
        for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
            try {
                Victim victim = target.get();
                if (victim.node() > 0) {
                    return victim;
                }
                last = "node " + victim.node() + ", " + victim.role();
            } catch (FlotillaException e) {
                last = e.error().toString();
            }
            if (attempt < ATTEMPTS_MAX) {
                pause.take();
            }
        }
        throw new IllegalStateException(
                "found no node to kill after " + ATTEMPTS_MAX + " attempts; last result: " + last);
    }
}
