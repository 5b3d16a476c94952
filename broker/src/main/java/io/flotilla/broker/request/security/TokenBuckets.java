package io.flotilla.broker.request.security;

import com.google.common.cache.CacheBuilder;
import java.util.Map;

/** A token bucket for each key. A full bucket equals a new one, so it is dropped. Thread-safe. */
final class TokenBuckets<K> {
    /** Several per client connection that the heap allows. Beyond that, the least recently used is dropped. */
    static final long BUCKETS_MAX = Math.min(100_000, Runtime.getRuntime().maxMemory() / (16 << 10));

    private static final long SWEEP_INTERVAL_NANOS = 1_000_000_000L;

    private final long burstNanos;
    private final long debtNanosMax;
    private final Map<K, TokenBucket> buckets = CacheBuilder.newBuilder()
            .maximumSize(BUCKETS_MAX)
            .<K, TokenBucket>build()
            .asMap();
    private volatile long sweptNanos;

    TokenBuckets(long burstNanos, long nowNanos) {
        this(burstNanos, TokenBucket.DEBT_NANOS_MAX, nowNanos);
    }

    /** @param debtNanosMax costs that would take longer to pay are forgiven */
    TokenBuckets(long burstNanos, long debtNanosMax, long nowNanos) {
        this.debtNanosMax = debtNanosMax;
        this.burstNanos = burstNanos;
        this.sweptNanos = nowNanos;
    }

    void spend(K key, long costNanos, long nowNanos) {
        if (nowNanos - sweptNanos >= SWEEP_INTERVAL_NANOS && !buckets.containsKey(key)) {
            sweptNanos = nowNanos;
            buckets.forEach((other, seen) -> {
                if (seen.isFull(nowNanos)) {
                    buckets.computeIfPresent(other, (same, bucket) -> bucket.isFull(nowNanos) ? null : bucket);
                }
            });
        }
        buckets.compute(key, (same, known) -> {
            TokenBucket bucket = known == null ? new TokenBucket(burstNanos, debtNanosMax, nowNanos) : known;
            bucket.spend(costNanos, nowNanos);
            return bucket;
        });
    }

    /** See {@link TokenBucket#delayNanos}. */
    long delayNanos(K key, long nowNanos) {
        TokenBucket bucket = buckets.get(key);
        return bucket == null ? 0 : bucket.delayNanos(nowNanos);
    }
}
