package io.flotilla.client.internal.fetch;

import java.util.concurrent.TimeUnit;

/**
 * The size of one partition's fetches. A partition has at most two in flight, so only larger ones can fill the link to
 * a distant broker. From a near broker, they would only cost memory. Owned by the client's loop.
 */
final class FetchSize {
    /** A broker that has once responded within this time is near. */
    private static final long NEAR_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Fetches shrink if they take this long, to stay far from any timeout. */
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

    /** One fetch in this many has the smallest size, to notice a near broker that was only busy. */
    private static final int PROBE_INTERVAL = 32;

    private static final int DOUBLINGS_MAX = 4;

    private int brokerId = -1;
    private boolean near;
    private int doublings;
    private int fetches;

    /** The size of the next fetch, given the smallest one. */
    long bytes(int smallest) {
        return near || (fetches + 1) % PROBE_INTERVAL == 0 ? smallest : (long) smallest << doublings;
    }

    void onSent() {
        fetches++;
    }

    /** @param starved whether the application had consumed all earlier responses, and the broker has more records */
    void onResponse(int fromBrokerId, long tookNanos, boolean starved) {
        if (fromBrokerId != brokerId) {
            reset();
            brokerId = fromBrokerId;
        }
        near |= tookNanos < NEAR_NANOS;
        if (tookNanos > SLOW_NANOS) {
            doublings = Math.max(0, doublings - 1);
        } else if (starved && tookNanos < SLOW_NANOS / 2) {
            doublings = Math.min(DOUBLINGS_MAX, doublings + 1);
        }
    }

    void reset() {
        near = false;
        doublings = 0;
    }
}
