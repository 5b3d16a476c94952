package io.flotilla.broker.coordinator.manifest;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.wire.StatusErrors;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats an asynchronous task on a loop, with a pause after each run. Thread-safe. */
public final class PeriodicTask {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);
    private static final long WARNING_INTERVAL_MS = 60_000;
    private static final long RETRY_MS_MIN = 1_000;

    private final ControlLoop loop;
    private final long pauseMs;
    private final String action;
    private final Supplier<CompletableFuture<?>> task;
    private volatile boolean stopped;
    private long untilWarningMs;

    /** @param action completes "Failed to" */
    public PeriodicTask(ControlLoop loop, long pauseMs, String action, Supplier<CompletableFuture<?>> task) {
        this.loop = loop;
        this.pauseMs = pauseMs;
        this.action = action;
        this.task = task;
    }

    /** The first run follows a pause. */
    public void start() {
        runAfter(pauseMs);
    }

    private void runAfter(long delayMs) {
        untilWarningMs = Math.max(0, untilWarningMs - delayMs);
        loop.after(TimeUnit.MILLISECONDS.toNanos(delayMs), () -> {
            if (!stopped) {
                var unused = task.get().whenComplete((result, failure) -> onEnd(failure));
            }
        });
    }

    public void stop() {
        stopped = true;
    }

    private void onEnd(@Nullable Throwable failure) {
        if (failure != null && StatusErrors.unwrap(failure) instanceof Invariant.InvariantBroken broken) {
            loop.execute(
                    () -> { // a future would hide it from the thread's fault handler
                        throw broken;
                    });
            return;
        }
        if (failure != null && untilWarningMs <= 0 && !stopped) {
            untilWarningMs = WARNING_INTERVAL_MS;
            LOG.warn(
                    "Failed to {}, will retry: {}",
                    action,
                    StatusErrors.unwrap(failure).getMessage());
        }
        runAfter(failure == null ? pauseMs : Math.max(pauseMs, RETRY_MS_MIN));
    }
}
