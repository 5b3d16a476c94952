package io.flotilla.model.wire;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Converts errors to and from gRPC statuses with google.rpc.ErrorInfo and RetryInfo details. */
public final class StatusErrors {
    /** ErrorInfo's domain of every Flotilla error. */
    public static final String DOMAIN = "flotilla";

    /** A character that needs percent-encoding takes up to 13 bytes: 9 in the status, and 4 in its details. */
    private static final int ENCODED_CHARS_MAX = 500;

    private static final Metadata.Key<String> REASON = trailer("flotilla-reason");
    private static final Metadata.Key<String> OUTCOME = trailer("flotilla-outcome");
    private static final Metadata.Key<String> RETRIABLE = trailer("flotilla-retriable");

    private StatusErrors() {}

    private static Metadata.Key<String> trailer(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    public static StatusRuntimeException toStatus(FlotillaError error) {
        String retriable = Boolean.toString(Errors.isRetriable(error.code()));
        ErrorInfo.Builder info = ErrorInfo.newBuilder()
                .setDomain(DOMAIN)
                .setReason(error.code().name())
                .putMetadata("code", Integer.toString(error.code().number()))
                .putMetadata("outcome", error.outcome().name())
                .putMetadata("retriable", retriable);
        error.leader()
                .ifPresent(hint -> info.putMetadata("leader_id", Integer.toString(hint.brokerId()))
                        .putMetadata("leader_endpoint", hint.endpoint())
                        .putMetadata("leader_epoch", Integer.toString(hint.leaderEpoch())));
        com.google.rpc.Status.Builder status = com.google.rpc.Status.newBuilder()
                .setCode(statusCode(error.code().kind()).value())
                .setMessage(fitTrailers(error.message()))
                .addDetails(Any.pack(info.build()));
        if (error.retryAfterMs() > 0) {
            status.addDetails(Any.pack(RetryInfo.newBuilder()
                    .setRetryDelay(Errors.duration(error.retryAfterMs()))
                    .build()));
        }
        // Most languages need another library to decode the details.
        var trailers = new Metadata();
        trailers.put(REASON, error.code().name());
        trailers.put(OUTCOME, error.outcome().name());
        trailers.put(RETRIABLE, retriable);
        return StatusProto.toStatusRuntimeException(status.build(), trailers);
    }

    /** A stock client accepts 8 KiB of trailers, and reports a protocol error in place of a longer status. */
    private static String fitTrailers(String message) {
        String text = ErrorText.abbreviate(message);
        long encoded = text.chars().filter(c -> c < ' ' || c >= '~' || c == '%').count();
        return encoded <= ENCODED_CHARS_MAX / 4 ? text : ErrorText.abbreviate(text, ENCODED_CHARS_MAX);
    }

    /** The status for any failure of a call: a FlotillaException keeps its error, anything else is a server error. */
    public static StatusRuntimeException toStatus(Throwable thrown) {
        Throwable failure = unwrap(thrown);
        if (failure instanceof FlotillaException known) {
            return toStatus(known.error());
        }
        if (failure instanceof StatusRuntimeException status) {
            return status;
        }
        return toStatus(FlotillaError.unknown(
                ErrorCode.UNKNOWN_SERVER_ERROR, "the server failed: " + failure + "; its log has the details"));
    }

    /**
     * Extracts the error of a failed call. A status without Flotilla's details is a transport failure. Its outcome is
     * UNKNOWN even for an unreachable peer, because gRPC does not report whether the request was sent.
     */
    public static FlotillaError ofFailure(Throwable thrown) {
        Throwable failure = unwrap(thrown);
        if (failure instanceof FlotillaException known) {
            return known.error();
        }
        Status status = Status.fromThrowable(failure);
        Metadata trailers = Status.trailersFromThrowable(failure);
        com.google.rpc.Status details = StatusProto.fromStatusAndTrailers(status, trailers);
        if (details != null) {
            Optional<FlotillaError> error = ofDetails(details);
            if (error.isPresent()) {
                return error.get();
            }
        }
        ErrorCode code =
                status.getCode() == Status.Code.DEADLINE_EXCEEDED || status.getCode() == Status.Code.UNAVAILABLE
                        ? ErrorCode.REQUEST_TIMED_OUT
                        : ErrorCode.UNKNOWN_SERVER_ERROR;
        return FlotillaError.unknown(code, status.getCode() + describe(status));
    }

    /** Whether the peer lacks the method that was called. */
    public static boolean isUnimplemented(Throwable failure) {
        return Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED;
    }

    /** The exception for a failed call. No error code stands for {@link #isUnimplemented}, so that status is kept. */
    public static FlotillaException toException(FlotillaError error, @Nullable Throwable failure) {
        return failure != null && isUnimplemented(failure) ? new FlotillaException(error, failure) : error.exception();
    }

    /** Strips the CompletionExceptions in which the stages of a future wrap its failure. */
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? unwrap(cause) : failure;
    }

    private static String describe(Status status) {
        String cause = status.getCause() == null ? "" : " (" + status.getCause().getMessage() + ")";
        return status.getDescription() == null ? cause : ": " + status.getDescription() + cause;
    }

    private static Optional<FlotillaError> ofDetails(com.google.rpc.Status details) {
        ErrorInfo info = null;
        long retryAfterMs = 0;
        try {
            for (Any detail : details.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    info = detail.unpack(ErrorInfo.class);
                } else if (detail.is(RetryInfo.class)) {
                    retryAfterMs = Errors.ms(detail.unpack(RetryInfo.class).getRetryDelay());
                }
            }
            if (info == null || !info.getDomain().equals(DOMAIN)) {
                return Optional.empty();
            }
            Map<String, String> metadata = info.getMetadataMap();
            return Optional.of(new FlotillaError(
                    ErrorCode.ofNumber(Integer.parseInt(metadata.getOrDefault("code", "-1"))),
                    details.getMessage(),
                    Outcome.NOT_APPLIED.name().equals(metadata.get("outcome")) ? Outcome.NOT_APPLIED : Outcome.UNKNOWN,
                    leader(metadata),
                    retryAfterMs));
        } catch (InvalidProtocolBufferException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    private static Optional<LeaderHint> leader(Map<String, String> metadata) {
        if (!metadata.containsKey("leader_id")) {
            return Optional.empty();
        }
        return Optional.of(new LeaderHint(
                Integer.parseInt(metadata.getOrDefault("leader_id", "-1")),
                metadata.getOrDefault("leader_endpoint", ""),
                Integer.parseInt(metadata.getOrDefault("leader_epoch", "-1"))));
    }

    private static Status.Code statusCode(ErrorKind kind) {
        return switch (kind) {
            case NOT_FOUND -> Status.Code.NOT_FOUND;
            case OUT_OF_RANGE -> Status.Code.OUT_OF_RANGE;
            case INVALID_ARGUMENT -> Status.Code.INVALID_ARGUMENT;
            case UNAVAILABLE -> Status.Code.UNAVAILABLE;
            case PERMISSION_DENIED -> Status.Code.PERMISSION_DENIED;
            case ALREADY_EXISTS -> Status.Code.ALREADY_EXISTS;
            case FAILED_PRECONDITION -> Status.Code.FAILED_PRECONDITION;
            case RESOURCE_EXHAUSTED -> Status.Code.RESOURCE_EXHAUSTED;
            case DEADLINE_EXCEEDED -> Status.Code.DEADLINE_EXCEEDED;
            case UNAUTHENTICATED -> Status.Code.UNAUTHENTICATED;
            case INTERNAL -> Status.Code.INTERNAL;
        };
    }
}
