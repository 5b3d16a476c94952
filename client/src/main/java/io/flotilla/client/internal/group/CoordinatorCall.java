package io.flotilla.client.internal.group;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A request to the coordinator that is retried until it completes or times out. Owned by the client's loop. */
public abstract class CoordinatorCall {
    static final long NEVER = Long.MAX_VALUE;

    private static final long ATTEMPT_TIMEOUT_MS = 5_000;

    private final CoordinatorSearch search;
    private final Backoff backoff;
    private final long timeoutNanos;
    private boolean started;
    private long startedNanos;
    private boolean inFlight;
    private @Nullable Endpoint coordinator;
    private long pauseNanos;
    private long notBeforeNanos = Long.MIN_VALUE;
    private @Nullable FlotillaError last;

    protected CoordinatorCall(CoordinatorSearch search, Backoff backoff, long timeoutMs) {
        this.search = search;
        this.backoff = backoff;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    }

    /** Sends one attempt. After a retriable failure, the subclass calls {@link #retry}. */
    protected abstract void send(Endpoint endpoint, long timeoutMs);

    /** Fails the request. */
    protected abstract void end(FlotillaError error);

    /** Schedules a retry, and looks up the coordinator again if the error suggests that it has moved. */
    protected final void retry(FlotillaError error) {
        inFlight = false;
        last = error;
        pauseNanos = Math.max(1, backoff.nextNanos(error));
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
        if (last == null && inFlight) {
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
        long left = startedNanos + timeoutNanos - now;
        if (inFlight && left > 0) {
            return left;
        }
        if (left <= 0) {

            end(FlotillaError.unknown(
                    ErrorCode.REQUEST_TIMED_OUT, "the coordinator request timed out; last error: " + lastError()));
            return NEVER;
        }
        if (pauseNanos > 0) {
            notBeforeNanos = now + pauseNanos;
            pauseNanos = 0;
        }
        if (now < notBeforeNanos) {
            return Math.min(left, notBeforeNanos - now);
        }
        FlotillaError fatalError = search.fatalError();
        Endpoint known = search.coordinator();
        if (known == null) {
            if (fatalError != null) {
                end(fatalError);
                return NEVER;
            }
            return left;
        }
        coordinator = known;
        inFlight = true;
        send(known, Math.max(1, Math.min(ATTEMPT_TIMEOUT_MS, TimeUnit.NANOSECONDS.toMillis(left))));
        return left;
    }
}
