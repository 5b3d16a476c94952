package io.flotilla.model.retry;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.wire.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The deadline, backoff and outcome of one request across its attempts, of which one is in flight at a time. The
 * request is NOT_APPLIED only if every attempt was. The caller decides which errors to retry. Not thread-safe.
 */
public final class RetryState {
    private final Backoff backoff;
    private final long deadlineNanos;
    private boolean inFlight;
    /** Whether an attempt has ended with the outcome UNKNOWN. Never reset. */
    private boolean inDoubt;

    private final AttemptErrors errors = new AttemptErrors();
    private boolean backingOff;
    private long retryAtNanos;

    public RetryState(Backoff backoff, long deadlineNanos) {
        this.backoff = backoff;
        this.deadlineNanos = deadlineNanos;
    }

    public void onSend() {
        inFlight = true;
    }

    /** Ends the attempt. Returns the response, in which the errors of single items have the request's outcome. */
    public <R> R onResponse(R response) {
        inFlight = false;
        return inDoubt ? Errors.withUnknownOutcomes(response) : response;
    }

    public void onFailure(FlotillaError error) {
        inFlight = false;
        inDoubt |= error.outcome() == Outcome.UNKNOWN;
        errors.add(error);
        backingOff = false;
    }

    /** The time until the deadline; 0 once it has passed. */
    public long remainingNanos(long nowNanos) {
        return Math.max(0, deadlineNanos - nowNanos);
    }

    /**
     * The time until the next attempt or the deadline, whichever is first. The backoff, or the error's longer retry
     * delay, counts from the first call after a failure.
     */
    public long waitNanos(long nowNanos) {
        FlotillaError lastError = errors.last();
        if (inFlight || lastError == null) {
            return inFlight ? remainingNanos(nowNanos) : 0;
        }
        if (!backingOff) {
            backingOff = true;
            retryAtNanos = nowNanos + Math.max(1, backoff.nextNanos(lastError));
        }
        return Math.min(Math.max(0, retryAtNanos - nowNanos), remainingNanos(nowNanos));
    }

    /** Whether the next attempt is due before the deadline. */
    public boolean hasTimeToRetry(long nowNanos) {
        return waitNanos(nowNanos) < remainingNanos(nowNanos);
    }

    public boolean isInFlight() {
        return inFlight;
    }

    public boolean mayBeApplied() {
        return inFlight || inDoubt;
    }

    /** A timeout also names the error for which the request was retried, as in {@link #finalError}. */
    public @Nullable FlotillaError lastError() {
        return errors.last();
    }

    /** The error with which to fail the request: its outcome becomes UNKNOWN if any attempt may have been applied. */
    public FlotillaError finalError(FlotillaError error) {
        return errors.withCause(
                mayBeApplied()
                        ? new FlotillaError(
                                error.code(), error.message(), Outcome.UNKNOWN, error.leader(), error.retryAfterMs())
                        : error);
    }

    /** The final error at the deadline. Appends the last attempt's error to the message. */
    public FlotillaError timedOut(String message) {
        FlotillaError lastError = errors.last();
        String last = lastError == null ? "" : "; the last error was " + lastError.code() + ": " + lastError.message();
        return finalError(FlotillaError.notApplied(ErrorCode.REQUEST_TIMED_OUT, message + last));
    }
}
