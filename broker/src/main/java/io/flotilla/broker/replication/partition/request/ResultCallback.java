package io.flotilla.broker.replication.partition.request;

import io.flotilla.model.error.FlotillaError;
import java.util.function.Consumer;

/**
 * Receives the single result of a request. Called on the loop, or on the caller's thread when the queue is full; must
 * not block.
 */
public interface ResultCallback<T> {
    void onResult(T result);

    void onFailure(FlotillaError error);

    /** A callback that calls one of two functions. */
    static <T> ResultCallback<T> of(Consumer<T> onResult, Consumer<FlotillaError> onFailure) {
        return new ResultCallback<>() {
            @Override
            public void onResult(T result) {
                onResult.accept(result);
            }

            @Override
            public void onFailure(FlotillaError error) {
                onFailure.accept(error);
            }
        };
    }
}
