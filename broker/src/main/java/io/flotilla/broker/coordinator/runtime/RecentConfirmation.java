package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import java.util.function.Consumer;

/**
 * Lets the heartbeats of a shard share one confirmation of leadership (R15). No successor was serving when a successful
 * confirmation started, so a replaced coordinator accepts heartbeats for at most {@link #AGE_NANOS_MAX}. Loop thread
 * only.
 */
final class RecentConfirmation {
    private static final long AGE_NANOS_MAX = 500_000_000L;

    private final CoordinatorShard<?> shard;
    private final Clock clock;

    /** When the last successful confirmation started. */
    private long startedNanos;

    private boolean renewing;

    RecentConfirmation(CoordinatorShard<?> shard, Clock clock) {
        this.shard = shard;
        this.clock = clock;
        this.startedNanos = clock.nanos() - AGE_NANOS_MAX;
    }

    /** Returns a callback that passes a success at once if leadership was confirmed recently. An error always waits. */
    <R> ResultCallback<R> require(ResultCallback<R> callback) {
        return ResultCallback.of(
                response -> respond(response, callback),
                error -> shard.afterConfirmation(callback).onFailure(error));
    }

    private <R> void respond(R response, ResultCallback<R> callback) {
        long ageNanos = clock.nanos() - startedNanos;
        if (ageNanos >= AGE_NANOS_MAX) {
            confirm(() -> callback.onResult(response), callback::onFailure);
            return;
        }
        if (ageNanos >= AGE_NANOS_MAX / 2 && !renewing) {
            renewing = true;
            confirm(() -> renewing = false, error -> renewing = false);
        }
        callback.onResult(response);
    }

    private void confirm(Runnable onConfirmed, Consumer<FlotillaError> onFailure) {
        Consumer<Long> record = nanos -> {
            startedNanos = nanos;
            onConfirmed.run();
        };
        long nowNanos = clock.nanos();
        shard.afterConfirmation(ResultCallback.of(record, onFailure)).onResult(nowNanos);
    }
}
