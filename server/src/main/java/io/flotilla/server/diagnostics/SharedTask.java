package io.flotilla.server.diagnostics;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs one task at a time, however many callers ask: those who come while it runs get its result. Thread-safe. */
final class SharedTask<T> {
    private final Supplier<CompletableFuture<T>> task;
    private @Nullable CompletableFuture<T> running;

    /** @param task must not block, and its future must complete in bounded time */
    SharedTask(Supplier<CompletableFuture<T>> task) {
        this.task = task;
    }

    synchronized CompletableFuture<T> run() {
        if (running == null || running.isDone()) {
            running = task.get();
        }
        return running.copy();
    }
}
