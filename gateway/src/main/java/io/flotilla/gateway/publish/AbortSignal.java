package io.flotilla.gateway.publish;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Aborts the remaining requests of one call after a cancellation or a failure. If a request with a token were appended
 * after an earlier one had failed, the earlier one could never be resent. Thread-safe.
 */
final class AbortSignal {
    private static final FlotillaError CANCELLED =
            FlotillaError.notApplied(ErrorCode.OPERATION_NOT_ATTEMPTED, "the call was cancelled");
    private static final FlotillaError EARLIER_FAILED = FlotillaError.notApplied(
            ErrorCode.OPERATION_NOT_ATTEMPTED,
            "an earlier request with a producer_token failed; resend from that request on a new stream");

    private final AtomicLong firstFailed = new AtomicLong(Long.MAX_VALUE);
    private volatile boolean cancelled;

    void cancel() {
        cancelled = true;
    }

    boolean isCancelled() {
        return cancelled;
    }

    /** @param ordinal the request's position in the call */
    void onTokenRequestFailed(long ordinal) {
        firstFailed.accumulateAndGet(ordinal, Math::min);
    }

    /** Why the request must send nothing more; null if it may continue. */
    @Nullable
    FlotillaError reason(long ordinal, boolean hasToken) {
        if (cancelled) {
            return CANCELLED;
        }
        return hasToken && ordinal > firstFailed.get() ? EARLIER_FAILED : null;
    }
}
