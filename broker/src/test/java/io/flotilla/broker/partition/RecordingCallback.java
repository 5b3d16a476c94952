package io.flotilla.broker.partition;

import io.flotilla.broker.partition.replication.ReplicaResponse;
import io.flotilla.broker.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.partition.request.AppendCallback;
import io.flotilla.broker.partition.request.AppendResult;
import io.flotilla.broker.partition.request.ResultCallback;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import org.jspecify.annotations.Nullable;

/** Records the result of a request, and fails if it completes twice. */
final class RecordingCallback<T> implements ResultCallback<T>, AppendCallback, ReplicaResponseCallback {
    private @Nullable Object answer;
    private @Nullable FlotillaError error;
    private int consumed;
    private int placed;

    @Override
    public void onResult(T heard) {
        hear(heard);
    }

    @Override
    public void onAcknowledged(AppendResult result) {
        hear(result);
    }

    @Override
    public void onResult(ReplicaResponse heard) {
        hear(heard);
    }

    @Override
    public void onFailure(FlotillaError refusal) {
        if (!isSilent()) {
            throw new AssertionError("completed twice: " + refusal);
        }
        error = refusal;
    }

    @Override
    public void onFailed(FlotillaError refusal) {
        onFailure(refusal);
    }

    @Override
    public void onConsumed() {
        consumed++;
    }

    @Override
    public void onLocalAppend() {
        if (consumed == 0 || !isSilent()) {
            throw new AssertionError("onLocalAppend must follow onConsumed and precede the result");
        }
        placed++;
    }

    private void hear(Object heard) {
        if (!isSilent()) {
            throw new AssertionError("completed twice: " + heard);
        }
        answer = heard;
    }

    boolean isSilent() {
        return answer == null && error == null;
    }

    int timesConsumed() {
        return consumed;
    }

    int timesPlaced() {
        return placed;
    }

    @SuppressWarnings("unchecked") // each instance serves one request type
    T get() {
        if (answer == null) {
            throw new AssertionError("expected a result, but got " + error);
        }
        return (T) answer;
    }

    FlotillaError error() {
        if (error == null) {
            throw new AssertionError("expected an error, but got " + answer);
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
