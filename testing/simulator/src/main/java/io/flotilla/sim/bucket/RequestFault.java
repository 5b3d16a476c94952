package io.flotilla.sim.bucket;

/** What happens to one request to the bucket, and the delay that it adds. */
public record RequestFault(Kind kind, long nanos) {
    public static final RequestFault NONE = new RequestFault(Kind.SLOW_REQUEST, 0);

    /** The first three succeed, and the others fail. */
    public enum Kind {
        SLOW_REQUEST,
        /** The response is stale when it arrives. */
        SLOW_RESPONSE,
        /** The first attempt's connection breaks, and a put or delete takes effect again after the delay. */
        RETRIED,
        /** Has no effect. */
        REFUSED,
        /** Takes effect at once, and fails after the delay. */
        LOST_RESPONSE,
        /** Fails at once, and takes effect after the delay. */
        APPLIED_LATE
    }
}
