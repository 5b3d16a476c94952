package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.function.Consumer;

/**
 * The result of an operation on a {@link CoordinatorStateMachine}.
 *
 * @param records to append in one batch, unless they exceed 8 MiB; empty if the operation changed nothing
 * @param onCommitted runs on the loop once these records and those of all earlier operations are committed, and never
 *     if one of those appends fails. It completes the callback exactly once, and may have other effects
 */
public record CoordinatorResult<R>(List<CoordinatorRecord> records, Consumer<ResultCallback<R>> onCommitted) {
    /** A result whose only effect is the response. */
    public static <R> CoordinatorResult<R> of(List<CoordinatorRecord> records, R response) {
        return new CoordinatorResult<>(records, callback -> callback.onResult(response));
    }

    /** A rejection. Like a response, it is deferred, because it may depend on uncommitted state. */
    public static <R> CoordinatorResult<R> rejected(FlotillaError error) {
        return new CoordinatorResult<>(List.of(), callback -> callback.onFailure(error));
    }
}
