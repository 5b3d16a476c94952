package io.flotilla.server.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import java.util.Arrays;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/** A latency histogram whose buckets double from 0.1 ms to 13 s. A sample takes no lock. Thread-safe. */
public final class Durations {
    private static final long FIRST_NANOS = 100_000;
    private static final int BUCKETS = 18;
    private static final double NANOS = 1e9;

    /** The last bucket has no upper bound. */
    private final LongAdder[] counts = new LongAdder[BUCKETS + 1];

    private final LongAdder sumNanos = new LongAdder();
    private final DoubleAdder sumSquares = new DoubleAdder();
    private final LongAccumulator minNanos = new LongAccumulator(Math::min, Long.MAX_VALUE);
    private final LongAccumulator maxNanos = new LongAccumulator(Math::max, 0);

    /** Statistics of all samples; each is 0 if there are none. */
    public record Summary(long count, long minNanos, long maxNanos, double meanNanos, double stdDevNanos) {}

    public Durations() {
        for (int bucket = 0; bucket < counts.length; bucket++) {
            counts[bucket] = new LongAdder();
        }
    }

    public void add(long nanos) {
        counts[bucketOf(nanos)].increment();
        sumNanos.add(nanos);
        sumSquares.add((double) nanos * nanos);
        minNanos.accumulate(nanos);
        maxNanos.accumulate(nanos);
    }

    public Summary summary() {
        long count = Arrays.stream(counts()).sum();
        double mean = sumNanos.doubleValue() / Math.max(1, count);
        double variance = count < 2 ? 0 : Math.max(0, sumSquares.sum() - count * mean * mean) / (count - 1);
        long max = maxNanos.get();
        return new Summary(count, Math.min(minNanos.get(), max), max, mean, Math.sqrt(variance));
    }

    /** The number of samples in each bucket. */
    public long[] counts() {
        return Arrays.stream(counts).mapToLong(LongAdder::sum).toArray();
    }

    public static long upperBoundNanos(int bucket) {
        return bucket < BUCKETS ? FIRST_NANOS << bucket : Long.MAX_VALUE;
    }

    /** The first bucket whose upper bound is at least {@code nanos}. */
    private static int bucketOf(long nanos) {
        long multiple = Math.max(0, nanos - 1) / FIRST_NANOS;
        return Math.min(BUCKETS, Long.SIZE - Long.numberOfLeadingZeros(multiple));
    }

    HistogramDataPointSnapshot snapshot() {
        ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            buckets.bucket(upperBoundNanos(bucket) / NANOS, counts[bucket].sum());
        }
        buckets.bucket(Double.POSITIVE_INFINITY, counts[BUCKETS].sum());
        return HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(buckets.build())
                .sum(sumNanos.sum() / NANOS)
                .build();
    }
}
