package io.flotilla.model.wire;

import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.proto.v1.Error;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Converts errors to and from the message that responses carry. */
public final class Errors {
    private static final int MS_PER_SECOND = 1000;
    private static final int NANOS_PER_MS = 1_000_000;

    private Errors() {}

    /**
     * What clients are told. A missing topic is not retriable, unlike in Kafka: StreamService has already waited for
     * current metadata, and a program must not retry a misspelt name forever.
     */
    public static boolean isRetriable(ErrorCode code) {
        return code.mayPass() && code.kind() != ErrorKind.NOT_FOUND;
    }

    /** Abbreviates a long message. */
    public static Error toMessage(FlotillaError error) {
        return forClient(toStoredMessage(error));
    }

    /**
     * For a response that the controller caches in the metadata, where voters of all versions must store the same
     * bytes.
     */
    public static Error toStoredMessage(FlotillaError error) {
        Error.Builder message = Error.newBuilder()
                .setCode(error.code().number())
                .setReason(error.code().name())
                .setMessage(error.message())
                .setOutcome(
                        error.outcome() == Outcome.NOT_APPLIED
                                ? io.flotilla.proto.v1.Outcome.OUTCOME_NOT_APPLIED
                                : io.flotilla.proto.v1.Outcome.OUTCOME_UNKNOWN);
        error.leader()
                .ifPresent(hint -> message.setLeader(io.flotilla.proto.v1.LeaderHint.newBuilder()
                        .setBrokerId(hint.brokerId())
                        .setEndpoint(hint.endpoint())
                        .setLeaderEpoch(hint.leaderEpoch())));
        if (error.retryAfterMs() > 0) {
            message.setRetryAfter(duration(error.retryAfterMs()));
        }
        return message.build();
    }

    /** The error that a message carries; an outcome that is not NOT_APPLIED counts as UNKNOWN. */
    public static FlotillaError ofMessage(Error message) {
        Optional<LeaderHint> leader = message.hasLeader()
                ? Optional.of(new LeaderHint(
                        message.getLeader().getBrokerId(),
                        message.getLeader().getEndpoint(),
                        message.getLeader().getLeaderEpoch()))
                : Optional.empty();
        return new FlotillaError(
                ErrorCode.ofNumber(message.getCode()),
                message.getMessage(),
                message.getOutcome() == io.flotilla.proto.v1.Outcome.OUTCOME_NOT_APPLIED
                        ? Outcome.NOT_APPLIED
                        : Outcome.UNKNOWN,
                leader,
                message.hasRetryAfter() ? ms(message.getRetryAfter()) : 0);
    }

    /** Sets the outcome of every error in a protobuf message, at any depth, to UNKNOWN. Returns other values as is. */
    public static <R> R withUnknownOutcomes(R response) {
        return mapErrors(
                response,
                error -> error.toBuilder()
                        .setOutcome(io.flotilla.proto.v1.Outcome.OUTCOME_UNKNOWN)
                        .build());
    }

    /** Completes every {@link #toStoredMessage stored} error in a protobuf message. Returns other values as is. */
    public static <R> R withClientErrors(R response) {
        return mapErrors(response, Errors::forClient);
    }

    private static Error forClient(Error stored) {
        return stored.toBuilder()
                .setMessage(ErrorText.abbreviate(stored.getMessage()))
                .setRetriable(isRetriable(ErrorCode.ofNumber(stored.getCode())))
                .build();
    }

    /** Copies only the messages that change. */
    @SuppressWarnings("unchecked") // a message's builder builds the same type
    private static <R> R mapErrors(R value, UnaryOperator<Error> change) {
        if (value instanceof Error error && error.getCode() != 0) {
            return (R) change.apply(error);
        } else if (value instanceof List<?> items) {
            return (R) items.stream().map(item -> mapErrors(item, change)).toList();
        } else if (value instanceof Message message) {
            Message result = message;
            for (var field : message.getAllFields().entrySet()) {
                Object mapped = mapErrors(field.getValue(), change);
                if (!mapped.equals(field.getValue())) {
                    result = result.toBuilder().setField(field.getKey(), mapped).build();
                }
            }
            return (R) result;
        }
        return value;
    }

    static Duration duration(long ms) {
        return Duration.newBuilder()
                .setSeconds(ms / MS_PER_SECOND)
                .setNanos((int) (ms % MS_PER_SECOND) * NANOS_PER_MS)
                .build();
    }

    static long ms(Duration duration) {
        return duration.getSeconds() * MS_PER_SECOND + duration.getNanos() / NANOS_PER_MS;
    }
}
