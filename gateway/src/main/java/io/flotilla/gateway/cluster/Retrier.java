package io.flotilla.gateway.cluster;

import io.flotilla.broker.loop.CallLoop;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.wire.StatusErrors;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Repeats requests to coordinators while they fail with a retriable error. Thread-safe.
 *
 * @param giveUp checked before each retry, with the last error
 */
public record Retrier(GatewayContext context, ControlLoop loop, long deadlineNanos, Predicate<ErrorCode> giveUp) {
    /** Starts low, because a transaction often waits for the markers of the one before it. */
    private static final Backoff.Limits BACKOFF = new Backoff.Limits(2, 250);

    /**
     * Sends the request on the loop, where the result also completes. A failure is a FlotillaException, whose outcome
     * is UNKNOWN if any of the tries may have been applied.
     *
     * @param awaited names the other side in the message of a timeout
     */
    public <T> CompletableFuture<T> call(String awaited, Supplier<CompletableFuture<T>> request) {
        return call(awaited, request, response -> Optional.empty());
    }

    /** @param refusal may fail an attempt for its response, in the step that would otherwise complete the result */
    public <T> CompletableFuture<T> call(
            String awaited, Supplier<CompletableFuture<T>> request, Function<T, Optional<FlotillaError>> refusal) {
        var call = new Call<>(awaited, request, refusal);
        call.steps.execute(call::start);
        return call.result;
    }

    private final class Call<T> {
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final ControlLoop steps = new CallLoop(loop, "a forwarded request", this::fail);
        private final String awaited;
        private final Supplier<CompletableFuture<T>> request;
        private final Function<T, Optional<FlotillaError>> refusal;
        private final RetryState retry =
                new RetryState(new Backoff(BACKOFF, () -> context.newRandom().nextDouble()), deadlineNanos);
        private ControlLoop.Timer timeout = ControlLoop.Timer.NONE;

        Call(String awaited, Supplier<CompletableFuture<T>> request, Function<T, Optional<FlotillaError>> refusal) {
            this.awaited = awaited;
            this.request = request;
            this.refusal = refusal;
        }

        void start() {
            timeout = steps.after(
                    retry.remainingNanos(context.clock().nanos()),
                    () -> fail(retry.timedOut("timed out waiting for " + awaited)));
            send();
        }

        private void send() {
            if (!result.isDone()) {
                retry.onSend();
                // Composed, so that an exception from the supplier fails this call and not the loop.
                var unused = CompletableFuture.completedFuture(request)
                        .thenCompose(Supplier::get)
                        .whenComplete((response, failure) -> steps.execute(() -> onResponse(response, failure)));
            }
        }

        private void onResponse(T response, @Nullable Throwable failure) {
            FlotillaError error =
                    failure == null ? refusal.apply(response).orElse(null) : StatusErrors.ofFailure(failure);
            if (error == null) {
                timeout.cancel();
                result.complete(retry.onResponse(response));
                return;
            }
            // Markers take a few milliseconds, much less than the delay that coordinators suggest to clients.
            boolean awaitsMarkers = error.code() == ErrorCode.CONCURRENT_TRANSACTIONS
                    || error.code() == ErrorCode.UNSTABLE_OFFSET_COMMIT;
            retry.onFailure(awaitsMarkers ? error.withRetryAfterMs(0) : error);
            long nowNanos = context.clock().nanos();
            if (!error.code().mayPass() || giveUp.test(error.code())) {
                fail(retry.finalError(FlotillaError.notApplied(error.code(), error.message()))); // drops a peer's hint
            } else if (retry.hasTimeToRetry(nowNanos)) {
                steps.after(retry.waitNanos(nowNanos), this::send);
            }
        }

        private void fail(FlotillaError error) {
            timeout.cancel();
            result.completeExceptionally(error.exception());
        }
    }
}
