package io.flotilla.broker.request.api;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A callback that completes a future; an error becomes a {@link io.flotilla.model.error.FlotillaException}. */
public final class CallbackFuture<T> implements ResultCallback<T> {
    private final CompletableFuture<T> future = new CompletableFuture<>();

    /** Starts a request, and returns the future of its callback. */
    public static <T> CompletableFuture<T> of(Consumer<ResultCallback<T>> request) {
        var reply = new CallbackFuture<T>();
        request.accept(reply);
        return reply.future;
    }

    public CompletableFuture<T> future() {
        return future;
    }

    @Override
    public void onResult(T response) {
        future.complete(response);
    }

    @Override
    public void onFailure(FlotillaError error) {
        future.completeExceptionally(error.exception());
    }
}
