package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import org.jspecify.annotations.Nullable;

/** Records the result of a request, and fails if it completes twice. */
final class RecordingCallback<T> implements ResultCallback<T>, AppendCallback, ReplicaResponseCallback {
    private @Nullable Object response;
    private @Nullable FlotillaError error;
    private int consumed;
    private int appended;

    @Override
    public void onResult(T result) {
        complete(result);
    }

    @Override
    public void onAcknowledged(AppendResult result) {
        complete(result);
    }

    @Override
    public void onResult(ReplicaResponse result) {
        complete(result);
    }

    @Override
    public void onFailure(FlotillaError failure) {
        if (!isPending()) {
            throw new AssertionError("completed twice: " + failure);
        }
        error = failure;
    }

    @Override
    public void onFailed(FlotillaError failure) {
        onFailure(failure);
    }

    @Override
    public void onConsumed() {
        consumed++;
    }

    @Override
    public void onLocalAppend() {
        if (consumed == 0 || !isPending()) {
            throw new AssertionError("onLocalAppend must follow onConsumed and precede the result");
        }
        appended++;
    }

    private void complete(Object result) {
        if (!isPending()) {
            throw new AssertionError("completed twice: " + result);
        }
        response = result;
    }

    boolean isPending() {
        return response == null && error == null;
    }

    int timesConsumed() {
        return consumed;
    }

    int timesAppended() {
        return appended;
    }

    @SuppressWarnings("unchecked") // each instance serves one request type
    T get() {
        if (response == null) {
            throw new AssertionError("expected a result, but got " + error);
        }
        return (T) response;
    }

    FlotillaError error() {
        if (error == null) {
            throw new AssertionError("expected an error, but got " + response);
        }
        return error;
    }

    ErrorCode code() {
        return error().code();
    }

    Outcome outcome() {
        return error().outcome();
    }
}
