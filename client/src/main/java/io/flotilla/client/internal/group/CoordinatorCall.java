package io.flotilla.client.internal.group;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A request to the coordinator that is retried until it completes or times out. Owned by the client's loop. */
public abstract class CoordinatorCall {
    static final long NEVER = Long.MAX_VALUE;

    private static final long ATTEMPT_TIMEOUT_MS = 5_000;

    /** Its times count from {@link #startedNanos}. */
    protected final RetryState retry;

    private final CoordinatorSearch search;
    private boolean started;
    private long startedNanos;
    private @Nullable Endpoint coordinator;

    protected CoordinatorCall(CoordinatorSearch search, Backoff backoff, long timeoutMs) {
        this.search = search;
        this.retry = new RetryState(backoff, TimeUnit.MILLISECONDS.toNanos(timeoutMs));
    }

    /** Sends one attempt, whose failure goes to {@link #failed}. */
    protected abstract void send(Endpoint endpoint, long timeoutMs);

    /** Fails the request. */
    protected abstract void end(FlotillaError error);

    protected boolean isRetriable(FlotillaError error) {
        return error.code().mayPass();
    }

    /** Ends the request or schedules a retry. Looks up the coordinator again if it may have moved. */
    public void failed(FlotillaError error) {
        retry.onFailure(error);
        if (!isRetriable(error)) {
            end(retry.finalError(error));
            return;
        }
        Endpoint failed = coordinator;
        boolean elsewhere = switch (error.code()) {
            case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, REQUEST_TIMED_OUT -> true;
            default -> false;
        };
        if (elsewhere && failed != null) {
            search.invalidate(failed, error);
        }
    }

    /** The error of the last failed attempt, or else of the coordinator lookup. */
    public final FlotillaError lastError() {
        FlotillaError last = retry.lastError();
        if (last == null && retry.isInFlight()) {
            return FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "no response from " + coordinator);
        }
        return last == null ? search.last() : last;
    }

    public final boolean isStarted() {
        return started;
    }

    /** Sends an attempt if one is due. Returns nanoseconds until the next timer. */
    public final long advance(long now) {
        if (!started) {
            started = true;
            startedNanos = now;
        }
        long left = retry.remainingNanos(now - startedNanos);
        if (left == 0) {
            end(retry.finalError(FlotillaError.notApplied(
                    ErrorCode.REQUEST_TIMED_OUT, "the coordinator request timed out; last error: " + lastError())));
            return NEVER;
        }
        long wait = retry.waitNanos(now - startedNanos);
        if (wait > 0) {
            return wait;
        }
        FlotillaError fatalError = search.fatalError();
        Endpoint known = search.coordinator();
        if (known == null) {
            if (fatalError != null) {
                end(retry.finalError(fatalError));
                return NEVER;
            }
            return left;
        }
        coordinator = known;
        retry.onSend();
        send(known, Math.max(1, Math.min(ATTEMPT_TIMEOUT_MS, TimeUnit.NANOSECONDS.toMillis(left))));
        return left;
    }
}
