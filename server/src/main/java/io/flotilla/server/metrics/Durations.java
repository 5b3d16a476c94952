package io.flotilla.server.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.concurrent.atomic.LongAdder;

/** A latency histogram whose buckets double from 0.1 ms to 13 s. A sample costs two additions. Thread-safe. */
public final class Durations {
    private static final long FIRST_NANOS = 100_000;
    private static final int STEPS = 18;
    private static final double NANOS = 1e9;

    /** The last bucket has no upper bound. */
    private final LongAdder[] counts = new LongAdder[STEPS + 1];

    private final LongAdder sumNanos = new LongAdder();

    public Durations() {
        for (int step = 0; step < counts.length; step++) {
            counts[step] = new LongAdder();
        }
    }

    public void add(long nanos) {
        counts[stepOf(nanos)].increment();
        sumNanos.add(nanos);
    }

    /** The first bucket whose upper bound is at least {@code nanos}. */
    private static int stepOf(long nanos) {
        long started = Math.max(0, nanos - 1) / FIRST_NANOS;
        return Math.min(STEPS, Long.SIZE - Long.numberOfLeadingZeros(started));
    }

    HistogramDataPointSnapshot snapshot() {
        ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
        for (int step = 0; step < STEPS; step++) {
            buckets.bucket((FIRST_NANOS << step) / NANOS, counts[step].sum());
        }
        buckets.bucket(Double.POSITIVE_INFINITY, counts[STEPS].sum());
        return HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(buckets.build())
                .sum(sumNanos.sum() / NANOS)
                .build();
    }
}
