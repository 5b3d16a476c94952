package io.flotilla.client.internal.fetch;

import io.flotilla.model.retry.Backoff;

/**
 * The settings of a {@link Fetcher}.
 *
 * @param waitMsMax how long a broker may wait for the minimum fetch size
 * @param reset the policy for a missing or out-of-range position
 * @param requestTimeoutMs the timeout of one attempt; a fetch gets {@code waitMsMax} in addition
 * @param rack lets leaders redirect fetches to a follower in this rack; empty if there is none
 */
public record FetchSettings(
        Sizes sizes, int waitMsMax, ResetPolicy reset, long requestTimeoutMs, Pauses pauses, String rack) {
    /** Fetches only from leaders. */
    public FetchSettings(Sizes sizes, int waitMsMax, ResetPolicy reset, long requestTimeoutMs, Pauses pauses) {
        this(sizes, waitMsMax, reset, requestTimeoutMs, pauses, "");
    }

    /**
     * Fetch and buffer sizes, in bytes.
     *
     * @param readMin the amount that a broker waits for
     * @param readMax the limit for one partition in one response
     * @param bufferMax the limit on fetched but unconsumed data, across all partitions
     * @param distantReadMax what readMax may grow to while the round trip to a broker limits a partition
     */
    public record Sizes(int readMin, int readMax, long bufferMax, int distantReadMax) {
        /** Fetches do not grow. */
        public Sizes(int readMin, int readMax, long bufferMax) {
            this(readMin, readMax, bufferMax, readMax);
        }

        public Sizes {
            if (readMin < 0 || readMax < 1 || bufferMax < 1) {
                throw new IllegalArgumentException("fetch.min.bytes must be at least 0, and fetch.max.bytes and"
                        + " max.partition.fetch.bytes at least 1");
            }
        }
    }

    /** The backoffs between a partition's retries and between connection attempts. */
    public record Pauses(Backoff.Limits retries, Backoff.Limits reconnects) {}

    /** How long a fetch at the end of a partition waits. */
    FetchTransport.MaxWait maxWait() {
        return new FetchTransport.MaxWait(sizes.readMin(), waitMsMax);
    }

    /** The policy for a missing or out-of-range position. */
    public enum ResetPolicy {
        EARLIEST,
        LATEST,
        /** Fail the partition. */
        NONE
    }
}
