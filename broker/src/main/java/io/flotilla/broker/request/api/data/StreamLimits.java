package io.flotilla.broker.request.api.data;

import io.flotilla.model.error.Invariant;

/**
 * Per-stream limits; requests beyond them wait in the transport.
 *
 * @param produceBytesMax bytes of produce requests not yet appended; one request is always accepted
 * @param produceRequestsMax in-flight produce requests
 * @param fetchesMax in-flight fetches
 * @param fetchBytesMax bytes of batches in one response, unless a single batch is larger
 * @param heartbeatNanos idle time after which a replica stream gets a heartbeat
 */
public record StreamLimits(
        long produceBytesMax, int produceRequestsMax, int fetchesMax, int fetchBytesMax, long heartbeatNanos) {
    public StreamLimits {
        Invariant.check(
                produceBytesMax > 0 && produceRequestsMax > 0 && fetchesMax > 0 && fetchBytesMax > 0,
                "stream limits must be positive: %d, %d, %d, %d",
                produceBytesMax,
                produceRequestsMax,
                fetchesMax,
                fetchBytesMax);
        Invariant.check(heartbeatNanos > 0, "heartbeat interval %d ns must be positive", heartbeatNanos);
    }

    /** 32 MiB and 4,096 requests of produce, 64 fetches of at most 16 MiB, a heartbeat after 500 ms. */
    public static StreamLimits defaults() {
        return new StreamLimits(32L << 20, 4_096, 64, 16 << 20, 500_000_000L);
    }
}
