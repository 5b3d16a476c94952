package io.flotilla.server.http;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A failed request: an error and its HTTP status. */
public final class HttpException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final Logger LOG = LoggerFactory.getLogger(HttpException.class);
    private static final int QUOTED_CHARS_MAX = 100;

    private final int status;
    private final transient FlotillaError error;

    /** For a request that had no effect: the outcome is NOT_APPLIED. */
    public HttpException(int status, ErrorCode code, String message) {
        this(status, FlotillaError.notApplied(code, message));
    }

    public HttpException(FlotillaError error) {
        this(statusOf(error.code()), error);
    }

    private HttpException(int status, FlotillaError error) {
        super(error.message(), null, false, false);
        this.status = status;
        this.error = error;
    }

    public static HttpException invalid(int status, String message) {
        return new HttpException(status, ErrorCode.INVALID_REQUEST, message);
    }

    public static HttpException overloaded(String message) {
        return new HttpException(FlotillaError.notApplied(ErrorCode.OVERLOADED, message));
    }

    /** Throws the error of a response's entry, if it has one. */
    public static void throwIfSet(io.flotilla.proto.v1.Error error) {
        if (!error.equals(io.flotilla.proto.v1.Error.getDefaultInstance())) {
            throw new HttpException(Errors.ofMessage(error));
        }
    }

    /** Converts any failure to an HTTP error. An unexpected one is logged and becomes a 500. */
    public static HttpException of(Throwable thrown) {
        Throwable failure = StatusErrors.unwrap(thrown);
        if (failure instanceof HttpException known) {
            return known;
        } else if (failure instanceof FlotillaException || failure instanceof StatusRuntimeException) {
            return new HttpException(StatusErrors.ofFailure(failure));
        }
        LOG.error("an HTTP request failed unexpectedly", failure);
        return new HttpException(
                FlotillaError.unknown(ErrorCode.UNKNOWN_SERVER_ERROR, "internal error; see the node's log"));
    }

    /** Quotes and truncates client input for an error message. */
    public static String quote(String input) {
        return "'" + (input.length() > QUOTED_CHARS_MAX ? input.substring(0, QUOTED_CHARS_MAX) + "..." : input) + "'";
    }

    private static int statusOf(ErrorCode code) {
        return switch (code.kind()) {
            case INVALID_ARGUMENT, OUT_OF_RANGE -> code == ErrorCode.MESSAGE_TOO_LARGE ? 413 : 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, FAILED_PRECONDITION -> code.retriable() ? 503 : 409;
            case RESOURCE_EXHAUSTED -> 429;
            case INTERNAL -> 500;
            case UNAVAILABLE, DEADLINE_EXCEEDED -> 503;
        };
    }

    public int status() {
        return status;
    }

    public FlotillaError error() {
        return error;
    }

    /** Retry-After if waiting can help, or the challenge of a 401. */
    public Map<String, String> headers() {
        if (status == 401) {
            return Map.of("WWW-Authenticate", "Basic realm=\"flotilla\", charset=\"UTF-8\"");
        }
        long seconds = Math.max(1, (error.retryAfterMs() + 999) / 1000);
        return status == 429 || status == 503 ? Map.of("Retry-After", Long.toString(seconds)) : Map.of();
    }
}
