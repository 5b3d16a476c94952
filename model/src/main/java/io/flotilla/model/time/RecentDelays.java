package io.flotilla.model.time;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** The longest delay of the last nine to ten seconds, in constant space. Not thread-safe. */
public final class RecentDelays {
    private static final int BUCKETS = 10;
    private static final long BUCKET_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The longest delay since the start of each bucket, oldest first, so the values never increase. */
    private final long[] longest = new long[BUCKETS];

    private long newestSinceNanos;

    public RecentDelays(long nowNanos) {
        newestSinceNanos = nowNanos;
    }

    public void add(long delayNanos, long nowNanos) {
        expire(nowNanos);
        for (int i = BUCKETS - 1; i >= 0 && longest[i] < delayNanos; i--) {
            longest[i] = delayNanos;
        }
    }

    public long longestNanos(long nowNanos) {
        expire(nowNanos);
        return longest[0];
    }

    private void expire(long nowNanos) {
        long passed = (nowNanos - newestSinceNanos) / BUCKET_NANOS;
        if (passed > 0) {
            newestSinceNanos += passed * BUCKET_NANOS;
            int kept = (int) Math.max(0, BUCKETS - passed);
            System.arraycopy(longest, BUCKETS - kept, longest, 0, kept);
            Arrays.fill(longest, kept, BUCKETS, 0);
        }
    }
}
