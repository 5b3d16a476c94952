package io.flotilla.gateway.cluster;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.wire.StatusErrors;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats requests to coordinators while they fail with a retriable error. Thread-safe.
 *
 * @param cancelled checked before each retry
 */
public record Retrier(GatewayContext context, ControlLoop loop, long deadlineNanos, BooleanSupplier cancelled) {
    /** Starts low, because a transaction often waits for the markers of the one before it. */
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(2, 250);

    /**
     * Sends the request on the loop, where the result also completes. A failure is a FlotillaException, whose outcome
     * is UNKNOWN if any of the tries may have been applied.
     *
     * @param awaited names the other side in the message of a timeout
     */
    public <T> CompletableFuture<T> call(String awaited, Supplier<CompletableFuture<T>> request) {
        var call = new Call<>(awaited, request);
        loop.execute(call::start);
        return call.result;
    }

    private final class Call<T> {
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final String awaited;
        private final Supplier<CompletableFuture<T>> request;
        private @Nullable Backoff backoff;
        private ControlLoop.Timer timeout = ControlLoop.Timer.NONE;
        private String lastError = "";
        private boolean inFlight;
        private boolean inDoubt;

        Call(String awaited, Supplier<CompletableFuture<T>> request) {
            this.awaited = awaited;
            this.request = request;
        }

        void start() {
            timeout = loop.after(
                    Math.max(0, deadlineNanos - context.clock().nanos()),
                    () -> fail(ErrorCode.REQUEST_TIMED_OUT, "timed out waiting for " + awaited + lastError));
            send();
        }

        private void send() {
            if (!result.isDone()) {
                inFlight = true;
                // Composed, so that an exception from the supplier fails this call and not the loop.
                var unused = CompletableFuture.completedFuture(request)
                        .thenCompose(Supplier::get)
                        .whenComplete((response, failure) -> loop.execute(() -> onResponse(response, failure)));
            }
        }

        private void onResponse(T response, @Nullable Throwable failure) {
            inFlight = false;
            if (failure == null) {
                timeout.cancel();
                result.complete(response);
                return;
            }
            FlotillaError error = StatusErrors.ofFailure(failure);
            inDoubt |= error.outcome() == Outcome.UNKNOWN;
            if (!error.code().mayPass() || cancelled.getAsBoolean()) {
                fail(error.code(), error.message());
            } else {
                lastError = "; the last error was " + error.code() + ": " + error.message();
                backoff = backoff == null ? new Backoff(BACKOFF, context.newRandom()::nextDouble) : backoff;
                loop.after(backoff.nextNanos(), this::send);
            }
        }

        private void fail(ErrorCode code, String message) {
            timeout.cancel();
            result.completeExceptionally((inFlight || inDoubt
                            ? FlotillaError.unknown(code, message)
                            : FlotillaError.notApplied(code, message))
                    .exception());
        }
    }
}
