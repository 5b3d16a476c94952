package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/** Records the result of one request, and fails if it is completed twice. */
public final class Response<T> implements ResultCallback<T> {
    private Optional<T> result = Optional.empty();
    private Optional<FlotillaError> error = Optional.empty();

    public boolean isPending() {
        return result.isEmpty() && error.isEmpty();
    }

    public T result() {
        return result.orElseThrow(() -> new AssertionError("no result, but " + error));
    }

    public FlotillaError error() {
        return error.orElseThrow(() -> new AssertionError("no error, but " + result));
    }

    @Override
    public void onResult(T value) {
        checkPending();
        result = Optional.of(value);
    }

    @Override
    public void onFailure(FlotillaError rejection) {
        checkPending();
        error = Optional.of(rejection);
    }

    private void checkPending() {
        if (!isPending()) {
            throw new AssertionError("completed twice");
        }
    }
}
