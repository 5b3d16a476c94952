package io.flotilla.cli.common;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a tool shut down cleanly on Ctrl-C or SIGTERM. A shutdown hook runs the tool's stop action, then delays the exit
 * until this is closed or a timeout expires. The tool's thread creates it before its clients and closes it after them.
 */
public final class Interrupt implements AutoCloseable {
    private static final long TIMEOUT_MS = 5_000;

    private final long timeoutMs;
    private final CompletableFuture<Runnable> stop = new CompletableFuture<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread hook = new Thread(this::runHook, "interrupted");

    public Interrupt() {
        this(TIMEOUT_MS);
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** For a tool that may need longer than 5 s to stop. */
    public Interrupt(Duration timeout) {
        this(timeout.toMillis());
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** @param timeoutMs how long the tool may take to stop */
    Interrupt(long timeoutMs) {
        this.timeoutMs = timeoutMs;
    }

    /** @param action stops the tool; runs on the hook's thread, or immediately if the signal has already arrived */
    public void onInterrupt(Runnable action) {
        stop.complete(action);
    }

    /** The shutdown hook. */
    void runHook() {
        var unused = stop.thenAccept(Runnable::run);
        try {
            // Joining the tool's thread could deadlock: it may be in System.exit, waiting for this hook.
            closed.await(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The JVM is shutting down, and the latch has released the hook.
        }
    }
}
