package io.flotilla.gateway.stream;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.Position;
import java.util.concurrent.TimeUnit;

/** The checks that all streams share. They throw FlotillaException. */
public final class Limits {
    public static final int RESPONSE_RECORDS_MAX = 10_000;

    /** For the first request, topic and offset lookups, joining and commits. */
    public static final long TIMEOUT_MS = 30_000;

    public static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS);
    public static final Backoff.Limits RETRY_BACKOFF = new Backoff.Limits(50, 1_000);

    private Limits() {}

    public static int messageBytes(int requested) {
        return inRange("max_message_bytes", requested, 1 << 10, Integer.MAX_VALUE, 4 << 20);
    }

    public static int inRange(String field, int value, int min, int max, int whenZero) {
        if (value != 0 && (value < min || value > max)) {
            throw invalid(field + " is " + value + "; use " + min + " to " + max + ", or 0 for " + whenZero);
        }
        return value == 0 ? whenZero : value;
    }

    public static void requireNotNegative(String field, long value) {
        if (value < 0) {
            throw invalid(field + " is " + value + "; it must be at least 0");
        }
    }

    public static void requireKnownPosition(int position) {
        if (Position.forNumber(position) == null) {
            throw invalid("position " + position + " is unknown; use POSITION_EARLIEST or POSITION_LATEST");
        }
    }

    public static boolean isReadCommitted(int isolationLevel) {
        if (IsolationLevel.forNumber(isolationLevel) == null) {
            throw invalid("isolation_level " + isolationLevel + " is unknown; use ISOLATION_LEVEL_READ_COMMITTED or"
                    + " ISOLATION_LEVEL_READ_UNCOMMITTED");
        }
        return isolationLevel != IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED_VALUE;
    }

    public static FlotillaException invalid(String message) {
        return error(ErrorCode.INVALID_REQUEST, message);
    }

    public static FlotillaException tooLarge(String what, int bytes, int messageBytesMax) {
        return error(
                ErrorCode.MESSAGE_TOO_LARGE,
                what + " needs a response of " + bytes + " bytes, max_message_bytes is " + messageBytesMax
                        + "; raise it and the client's receive limit");
    }

    public static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
