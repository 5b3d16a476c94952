package io.flotilla.cli.common;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Prints a tool's current step every two seconds, so a fast command prints nothing. Created and closed by the tool's
 * thread; prints from a thread of its own.
 */
public final class Progress implements AutoCloseable {
    private static final long INTERVAL_MS = 2_000;

    private final Consumer<String> out;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "progress");
        thread.setDaemon(true);
        return thread;
    });
    private volatile String step;

    /** @param step the first step */
    public Progress(Consumer<String> out, String step) {
        this(out, step, INTERVAL_MS);
    }

    Progress(Consumer<String> out, String step, long intervalMs) {
        this.out = out;
        this.step = step;
        var unused = timer.scheduleAtFixedRate(this::print, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
    }

    /** Sets the current step. */
    public void at(String next) {
        step = next;
    }

    private void print() {
        out.accept("still " + step + " ...");
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
