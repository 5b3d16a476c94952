package io.flotilla.mirror.source;

import com.google.common.util.concurrent.Futures;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Blocks one thread until a result arrives or its work is cancelled. It polls, because an interrupt would close any
 * file channel that the thread is using.
 */
public record Task(Clock clock, BooleanSupplier cancelled) {
    private static final long POLL_MS = 50;
    public static final long TIMEOUT_MS = 15_000;

    /** Waits for a call within this cluster, and throws its error. */
    public <T> T await(CompletionStage<T> call) {
        return await(call.toCompletableFuture(), StatusErrors::ofFailure);
    }

    public <T> T await(Future<T> call, Function<Throwable, FlotillaError> translate) {
        try {
            if (!poll(call, TIMEOUT_MS)) {
                throw translate
                        .apply(timedOut("no response within " + TIMEOUT_MS + " ms"))
                        .exception();
            }
            return Objects.requireNonNull(Futures.getDone(call));
        } catch (ExecutionException e) {
            throw translate.apply(Objects.requireNonNullElse(e.getCause(), e)).exception();
        }
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos());
    }

    /** The context of one call within this cluster. */
    public CallContext caller() {
        checkCancelled();
        return CallContext.internal("mirror").until(clock.nanos() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS));
    }

    private boolean poll(Future<?> call, long ms) {
        long endMs = nowMs() + ms;
        do {
            checkCancelled();
            try {
                call.get(POLL_MS, TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
                // The caller reads the outcome.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        } while (!call.isDone() && nowMs() < endMs);
        return call.isDone();
    }

    public void checkCancelled() {
        if (cancelled.getAsBoolean() || Thread.currentThread().isInterrupted()) {
            throw timedOut("the deadline has passed, or the broker is stopping");
        }
    }

    public static FlotillaException timedOut(String message) {
        return FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, message).exception();
    }
}
