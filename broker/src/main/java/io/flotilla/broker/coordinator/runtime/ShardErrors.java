package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;

/** Builds the errors that one shard returns. */
final class ShardErrors {
    private static final long RETRY_AFTER_MS = 100;

    private final ShardId id;

    ShardErrors(ShardId id) {
        this.id = id;
    }

    FlotillaError loading() {
        return FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
                        "the coordinator is loading the " + id.keys() + " of " + id + " from its log")
                .withRetryAfterMs(RETRY_AFTER_MS);
    }

    FlotillaError noSpace(FlotillaError cause) {
        return withCode(ErrorCode.COORDINATOR_NOT_AVAILABLE, cause).withRetryAfterMs(cause.retryAfterMs());
    }

    FlotillaError belowMinIsr(FlotillaError cause) {
        return FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        "the coordinator for " + id + " is unavailable: " + cause.message())
                .withRetryAfterMs(RETRY_AFTER_MS);
    }

    FlotillaError overloaded() {
        return FlotillaError.notApplied(ErrorCode.OVERLOADED, "too many pending writes to " + id + "; retry later")
                .withRetryAfterMs(RETRY_AFTER_MS);
    }

    /** Maps a failed append to the error code that Kafka's coordinators return. The outcome is unchanged. */
    FlotillaError afterAppend(FlotillaError error) {
        return switch (error.code()) {
            case NOT_LEADER_OR_FOLLOWER, LEADER_NOT_AVAILABLE, FENCED_LEADER_EPOCH, KAFKA_STORAGE_ERROR ->
                withCode(ErrorCode.NOT_COORDINATOR, error);
            case NOT_ENOUGH_REPLICAS, REQUEST_TIMED_OUT, UNKNOWN_LEADER_EPOCH ->
                withCode(ErrorCode.COORDINATOR_NOT_AVAILABLE, error);
            default -> error;
        };
    }

    /**
     * Maps a failed check that this broker still leads the partition to a coordinator error. Only operations that write
     * no records need the check, so the outcome is NOT_APPLIED.
     */
    FlotillaError unconfirmed(FlotillaError error) {
        ErrorCode code = switch (error.code()) {
            case NOT_LEADER_OR_FOLLOWER, LEADER_NOT_AVAILABLE, FENCED_LEADER_EPOCH, KAFKA_STORAGE_ERROR ->
                ErrorCode.NOT_COORDINATOR;
            case OVERLOADED -> ErrorCode.OVERLOADED;
            default -> ErrorCode.COORDINATOR_NOT_AVAILABLE;
        };
        String message =
                "could not confirm that this broker is still the coordinator for " + id + ": " + error.message();
        return new FlotillaError(code, message, Outcome.NOT_APPLIED, error.leader(), RETRY_AFTER_MS);
    }

    private FlotillaError withCode(ErrorCode code, FlotillaError error) {
        String outcome =
                error.outcome() == Outcome.NOT_APPLIED ? " was not written: " : " may or may not have been written: ";
        return new FlotillaError(
                code,
                "the " + id.topic().keyType() + " update" + outcome + error.message(),
                error.outcome(),
                error.leader(),
                RETRY_AFTER_MS);
    }
}
