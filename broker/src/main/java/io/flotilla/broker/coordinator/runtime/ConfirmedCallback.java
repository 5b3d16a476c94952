package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import org.jspecify.annotations.Nullable;

/**
 * Withholds a response until the log has confirmed, after the request arrived, that this broker still leads it (R15).
 * Otherwise an isolated coordinator would serve state that its successor has already changed. Loop thread only.
 */
final class ConfirmedCallback<R> implements ResultCallback<R> {
    private final ResultCallback<R> delegate;
    private boolean confirmed;
    private boolean completed;
    private @Nullable Runnable withheld;

    private ConfirmedCallback(ResultCallback<R> delegate) {
        this.delegate = delegate;
    }

    /** Starts the confirmation. If that fails, the delegate gets its error instead of the response. */
    static <R> ResultCallback<R> of(ResultCallback<R> delegate, ShardLog log, Loop loop, ShardErrors errors) {
        ConfirmedCallback<R> callback = new ConfirmedCallback<>(delegate);
        log.confirmLeadership(new ResultCallback<>() {
            @Override
            public void onResult(Long highWatermark) {
                loop.execute(callback::onConfirmed);
            }

            @Override
            public void onFailure(FlotillaError error) {
                loop.execute(() -> callback.complete(() -> delegate.onFailure(errors.unconfirmed(error))));
            }
        });
        return callback;
    }

    private void onConfirmed() {
        confirmed = true;
        if (withheld != null) {
            complete(withheld);
        }
    }

    @Override
    public void onResult(R response) {
        completeIfConfirmed(() -> delegate.onResult(response));
    }

    @Override
    public void onFailure(FlotillaError error) {
        completeIfConfirmed(() -> delegate.onFailure(error));
    }

    private void completeIfConfirmed(Runnable completion) {
        if (confirmed) {
            complete(completion);
        } else {
            withheld = completion;
        }
    }

    private void complete(Runnable completion) {
        if (!completed) {
            completed = true;
            completion.run();
        }
    }
}
