package io.flotilla.mirror.admin;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.time.Clock;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The threads and timers of all {@link AsyncTask}s of a broker, which stops it. Thread-safe. */
public final class Scheduler {
    private final Clock clock;
    private final ControlLoop timers;
    private final Executor threads;
    private final Set<CompletableFuture<?>> waiting = Collections.synchronizedSet(new LinkedHashSet<>());
    private volatile boolean stopped;

    /** @param threads run the steps, since comparing a large cluster would hold up a loop */
    public Scheduler(Clock clock, ControlLoop timers, Executor threads) {
        this.clock = clock;
        this.timers = timers;
        this.threads = threads;
    }

    public Clock clock() {
        return clock;
    }

    public Executor threads() {
        return threads;
    }

    boolean isStopped() {
        return stopped;
    }

    /** Runs {@code action} after the delay, unless the future has completed. A stop cancels the future. */
    void after(long delayNanos, CompletableFuture<?> future, Runnable action) {
        waiting.add(future);
        ControlLoop.Timer timer = timers.after(delayNanos, action);
        var unused = future.whenComplete((value, failure) -> {
            timer.cancel();
            waiting.remove(future);
        });
        if (stopped) {
            future.cancel(false);
        }
    }

    /** Ends every wait, so that the tasks close their connections. */
    public void stop() {
        stopped = true;
        List.copyOf(waiting).forEach(future -> future.cancel(false));
    }
}
