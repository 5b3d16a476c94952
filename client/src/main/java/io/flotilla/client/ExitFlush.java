package io.flotilla.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The shutdown hook of an open producer, whose daemon threads would otherwise end with its records unsent. Thread-safe.
 * It writes to stderr, because the logging system stops in a hook of its own.
 */
final class ExitFlush implements AutoCloseable {
    private static final long WAIT_SECONDS = 5;

    private final Thread hook;
    private volatile boolean closed;

    /** @param unacknowledged counts the records that have no outcome */
    ExitFlush(Supplier<CompletableFuture<Void>> flush, LongSupplier unacknowledged) {
        hook = ClientWiring.threads("flotilla-producer-exit").newThread(() -> run(flush, unacknowledged));
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException | SecurityException e) {
            // Another hook has created the producer, or the application allows none.
            closed = true;
        }
    }

    private void run(Supplier<CompletableFuture<Void>> flush, LongSupplier unacknowledged) {
        if (unacknowledged.getAsLong() == 0) {
            return;
        }
        flush.get().completeOnTimeout(null, WAIT_SECONDS, TimeUnit.SECONDS).join();
        long records = unacknowledged.getAsLong();
        if (records > 0 && !closed) {
            System.err.println("flotilla: " + records + " records are not acknowledged " + WAIT_SECONDS
                    + " s after the JVM began to exit, and may be lost; close the producer first");
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException | SecurityException e) {
            // The hooks have started.
        }
    }
}
