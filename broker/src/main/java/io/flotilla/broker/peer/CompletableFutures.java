package io.flotilla.broker.peer;

import io.flotilla.model.wire.StatusErrors;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Combinators that {@link CompletableFuture} lacks. */
public final class CompletableFutures {
    private CompletableFutures() {}

    /** The results of all futures, in order. */
    public static <T> CompletableFuture<List<T>> allAsList(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new))
                .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
    }

    /** Null if the future is incomplete or has failed. */
    public static <T> @Nullable T resultNow(CompletableFuture<T> future) {
        return future.isDone() && !future.isCompletedExceptionally() ? future.join() : null;
    }

    /** Like {@code thenApply}, but cancelling the result also cancels the source. */
    public static <T, R> CompletableFuture<R> transform(CompletableFuture<T> source, Function<T, R> function) {
        CompletableFuture<R> result = source.thenApply(function);
        var unused = result.whenComplete((value, failure) -> source.cancel(false));
        return result;
    }

    /** Like {@code thenCompose}, but cancelling the result also cancels both steps. */
    @SuppressWarnings("FutureReturnValueIgnored") // the nested future becomes the result
    public static <T, R> CompletableFuture<R> compose(
            CompletableFuture<T> source, Function<T, CompletableFuture<R>> function) {
        CompletableFuture<CompletableFuture<R>> second = source.thenApply(function);
        CompletableFuture<R> result = second.thenCompose(step -> step);
        var unused = result.whenComplete((value, failure) -> {
            if (result.isCancelled()) {
                source.cancel(false);
                var unusedCancel = second.thenAccept(step -> step.cancel(false));
            }
        });
        return result;
    }

    /**
     * Ends a chain of callbacks whose result is not read, and that would therefore hide their exceptions. A
     * cancellation is not logged.
     *
     * @param action completes "unexpected error while", and is followed by the subject
     */
    public static void logFailure(CompletableFuture<?> chain, Logger log, String action, Object subject) {
        var unused = chain.whenComplete((value, failure) -> {
            if (failure != null && !(StatusErrors.unwrap(failure) instanceof CancellationException)) {
                log.error("unexpected error while {} {}", action, subject, failure);
            }
        });
    }
}
