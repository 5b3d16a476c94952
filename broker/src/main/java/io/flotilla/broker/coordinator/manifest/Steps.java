package io.flotilla.broker.coordinator.manifest;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the asynchronous steps of background work. The result fails if any step does, but all of them run, so that one
 * bad object blocks no other.
 */
record Steps(Executor loop) {
    static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(null);

    /** Runs the step only if the condition holds. */
    static CompletableFuture<?> when(boolean condition, Supplier<CompletableFuture<?>> step) {
        return condition ? step.get() : DONE;
    }

    <T> CompletableFuture<?> forEach(List<T> items, int inFlight, Function<T, CompletableFuture<?>> action) {
        CompletableFuture<?>[] lanes = new CompletableFuture<?>[inFlight];
        Arrays.fill(lanes, DONE);
        for (int i = 0; i < items.size(); i++) {
            T item = items.get(i);
            lanes[i % inFlight] = andThen(lanes[i % inFlight], () -> action.apply(item));
        }
        return CompletableFuture.allOf(lanes);
    }

    CompletableFuture<?> andThen(CompletableFuture<?> first, Supplier<CompletableFuture<?>> second) {
        return first.handle((result, failure) -> true)
                .thenComposeAsync(ended -> CompletableFuture.allOf(first, second.get()), loop);
    }
}
