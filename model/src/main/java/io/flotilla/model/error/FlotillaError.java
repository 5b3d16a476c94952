package io.flotilla.model.error;

import java.util.Optional;

/**
 * An expected rejection or failure, as a value.
 *
 * @param code what went wrong
 * @param message human-readable: the offending value, the limit, and the remedy
 * @param outcome whether the request may have had an effect
 * @param leader the node to retry on, if known
 * @param retryAfterMs how long to wait before a retry; 0 if no delay is suggested
 */
public record FlotillaError(
        ErrorCode code, String message, Outcome outcome, Optional<LeaderHint> leader, long retryAfterMs) {

    /** A rejection that certainly had no effect. */
    public static FlotillaError notApplied(ErrorCode code, String message) {
        return new FlotillaError(code, message, Outcome.NOT_APPLIED, Optional.empty(), 0);
    }

    /** A failure after which the request may or may not have had an effect. */
    public static FlotillaError unknown(ErrorCode code, String message) {
        return new FlotillaError(code, message, Outcome.UNKNOWN, Optional.empty(), 0);
    }

    public FlotillaError withLeader(LeaderHint hint) {
        return new FlotillaError(code, message, outcome, Optional.of(hint), retryAfterMs);
    }

    public FlotillaError withRetryAfterMs(long ms) {
        return new FlotillaError(code, message, outcome, leader, ms);
    }

    /** Wraps the error in an exception, for code that cannot return it as a value. */
    public FlotillaException exception() {
        return new FlotillaException(this);
    }

    @Override
    public String toString() {
        return code + " (" + outcome + "): " + message;
    }
}
