package io.flotilla.broker.peer;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** One method of the brokers' internal listener. Thread-safe; never blocks or retries. */
@FunctionalInterface
public interface PeerMethod<Q, R> {
    /** Fails with a FlotillaException. Cancel or fail the result to cancel the call. */
    CompletableFuture<R> call(int brokerId, Q request, long timeoutMs);

    /** Passes the calls for this broker straight to its handler, and times them out on the loop. */
    default PeerMethod<Q, R> withLocal(int self, Function<Q, CompletableFuture<R>> handler, ControlLoop timers) {
        return (brokerId, request, timeoutMs) -> {
            if (brokerId != self) {
                return call(brokerId, request, timeoutMs);
            }
            CompletableFuture<R> response = handler.apply(request);
            ControlLoop.Timer timer = timers.after(
                    TimeUnit.MILLISECONDS.toNanos(timeoutMs),
                    () -> response.completeExceptionally(FlotillaError.unknown(
                                    ErrorCode.REQUEST_TIMED_OUT, "no response within " + timeoutMs + " ms")
                            .exception()));
            var unused = response.whenComplete((done, failure) -> timer.cancel());
            return response;
        };
    }
}
