package io.flotilla.model.retry;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import org.jspecify.annotations.Nullable;

/**
 * Remembers why a request was retried. Its last attempts have little time left, so their timeouts say less than the
 * error before them. Not thread-safe.
 */
public final class AttemptErrors {
    private @Nullable FlotillaError last;

    /** The last error other than a timeout, or else the first timeout. */
    private @Nullable FlotillaError cause;

    public void add(FlotillaError error) {
        last = error;
        if (cause == null || error.code() != ErrorCode.REQUEST_TIMED_OUT) {
            cause = error;
        }
    }

    public void clear() {
        last = null;
        cause = null;
    }

    /** The last error, {@link #withCause with the cause}; null if no attempt has failed. */
    public @Nullable FlotillaError last() {
        return last == null ? null : withCause(last);
    }

    /** Appends the cause to the message of a timeout that lacks it. Changes neither the code nor the outcome. */
    public FlotillaError withCause(FlotillaError error) {
        if (cause == null || error.code() != ErrorCode.REQUEST_TIMED_OUT || names(error.toString(), cause)) {
            return error;
        }
        String message = error.message() + "; an earlier attempt failed with " + cause.code() + ": " + cause.message();
        return new FlotillaError(error.code(), message, error.outcome(), error.leader(), error.retryAfterMs());
    }

    private static boolean names(String text, FlotillaError error) {
        return text.contains(error.code().name()) && text.contains(error.message());
    }
}
