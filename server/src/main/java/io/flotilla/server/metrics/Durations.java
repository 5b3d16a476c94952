package io.flotilla.server.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.concurrent.atomic.LongAdder;

/** A latency histogram whose buckets double from 0.1 ms to 13 s. A sample costs two additions. Thread-safe. */
public final class Durations {
    private static final long FIRST_NANOS = 100_000;
    private static final int BUCKETS = 18;
    private static final double NANOS = 1e9;

    /** The last bucket has no upper bound. */
    private final LongAdder[] counts = new LongAdder[BUCKETS + 1];

    private final LongAdder sumNanos = new LongAdder();

    public Durations() {
        for (int bucket = 0; bucket < counts.length; bucket++) {
            counts[bucket] = new LongAdder();
        }
    }

    public void add(long nanos) {
        counts[bucketOf(nanos)].increment();
        sumNanos.add(nanos);
    }

    /** The first bucket whose upper bound is at least {@code nanos}. */
    private static int bucketOf(long nanos) {
        long multiple = Math.max(0, nanos - 1) / FIRST_NANOS;
        return Math.min(BUCKETS, Long.SIZE - Long.numberOfLeadingZeros(multiple));
    }

    HistogramDataPointSnapshot snapshot() {
        ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            buckets.bucket((FIRST_NANOS << bucket) / NANOS, counts[bucket].sum());
        }
        buckets.bucket(Double.POSITIVE_INFINITY, counts[BUCKETS].sum());
        return HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(buckets.build())
                .sum(sumNanos.sum() / NANOS)
                .build();
    }
}
