package io.flotilla.mirror.admin;

import io.flotilla.mirror.source.Task;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.wire.StatusErrors;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * A chain of steps, of which one runs at a time, so that they share state without locks. Its futures complete on the
 * scheduler's threads, and fail with a FlotillaException once the task is cancelled.
 */
public record AsyncTask(Scheduler scheduler, BooleanSupplier cancelled) {
    public static CompletableFuture<Void> done() {
        return CompletableFuture.completedFuture(null);
    }

    /** Runs the steps in turn, until one fails. */
    static <T> CompletableFuture<Void> forEach(Iterable<T> items, Function<T, CompletableFuture<Void>> step) {
        CompletableFuture<Void> chain = done();
        for (T item : items) {
            chain = chain.thenCompose(previous -> step.apply(item));
        }
        return chain;
    }

    /** Continues after a call within this cluster. */
    public <T> CompletableFuture<T> call(CompletionStage<T> call) {
        return call(call, Task.TIMEOUT_MS);
    }

    public <T> CompletableFuture<T> call(CompletionStage<T> call, long timeoutMs) {
        CompletableFuture<T> result = call.toCompletableFuture().copy();
        scheduler.after(
                TimeUnit.MILLISECONDS.toNanos(timeoutMs),
                result,
                () -> result.completeExceptionally(Task.timedOut("no response within " + timeoutMs + " ms")));
        return resume(result);
    }

    CompletableFuture<Void> delay(long nanos) {
        var result = new CompletableFuture<Void>();
        scheduler.after(Math.max(0, nanos), result, () -> result.complete(null));
        return resume(result);
    }

    private <T> CompletableFuture<T> resume(CompletableFuture<T> result) {
        return result.handleAsync(
                (value, failure) -> {
                    blocking().checkCancelled();
                    if (failure != null) {
                        throw StatusErrors.ofFailure(failure).exception();
                    }
                    return value;
                },
                scheduler.threads());
    }

    long nowNanos() {
        return scheduler.clock().nanos();
    }

    /** The context of one call within this cluster. */
    public CallContext caller() {
        return blocking().caller();
    }

    /** For a step that blocks its thread. */
    public Task blocking() {
        return new Task(scheduler.clock(), () -> scheduler.isStopped() || cancelled.getAsBoolean());
    }
}
