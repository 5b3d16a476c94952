package io.flotilla.broker.membership.registration;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import java.util.concurrent.CompletionException;

/** Extracts the error of a failed future. */
public final class CallFailure {
    private CallFailure() {}

    /** Unwraps any number of CompletionExceptions. */
    public static FlotillaError error(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return StatusErrors.ofFailure(cause);
    }
}
