package io.flotilla.server.jmx;

import io.flotilla.server.metrics.Durations;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Durations with the attributes of Kafka's histograms, in milliseconds. As in Kafka, the percentiles cover about the
 * last five minutes, and the others all samples. A percentile is interpolated within its bucket. Thread-safe.
 */
final class HistogramBean implements Bean {
    private static final double DECAY_PER_SECOND = 0.015;
    private static final double NANOS_PER_MS = 1e6;
    private static final Map<String, Double> QUANTILES =
            Map.of("50", 0.5, "75", 0.75, "95", 0.95, "98", 0.98, "99", 0.99, "999", 0.999);

    private final Durations durations;
    private final @Nullable MeterBean calls;
    private final double[] weights;
    private long[] tickedCounts;

    /** @param timer whether it also has the attributes of a meter */
    HistogramBean(Durations durations, boolean timer) {
        this.durations = durations;
        this.calls = timer ? new MeterBean("calls", () -> durations.summary().count()) : null;
        this.weights = new double[durations.counts().length];
        this.tickedCounts = new long[weights.length];
    }

    @Override
    public synchronized void tick(double elapsedSeconds) {
        long[] counts = durations.counts();
        double decay = Math.exp(-DECAY_PER_SECOND * elapsedSeconds);
        Arrays.setAll(weights, bucket -> weights[bucket] * decay + (counts[bucket] - tickedCounts[bucket]));
        tickedCounts = counts;
        if (calls != null) {
            calls.tick(elapsedSeconds);
        }
    }

    @Override
    public synchronized Map<String, Object> attributes() {
        Durations.Summary all = durations.summary();
        Map<String, Object> values = new TreeMap<>();
        values.put("Count", all.count());
        values.put("Min", all.minNanos() / NANOS_PER_MS);
        values.put("Max", all.maxNanos() / NANOS_PER_MS);
        values.put("Mean", all.meanNanos() / NANOS_PER_MS);
        values.put("StdDev", all.stdDevNanos() / NANOS_PER_MS);
        QUANTILES.forEach((name, quantile) -> values.put(name + "thPercentile", nanosAt(quantile, all) / NANOS_PER_MS));
        if (calls != null) {
            values.putAll(calls.attributes());
            values.put("LatencyUnit", TimeUnit.MILLISECONDS);
        }
        return values;
    }

    private double nanosAt(double quantile, Durations.Summary all) {
        double rank = quantile * Arrays.stream(weights).sum();
        long lower = all.minNanos();
        for (int bucket = 0; bucket < weights.length; bucket++) {
            long upper = Math.max(lower, Math.min(Durations.upperBoundNanos(bucket), all.maxNanos()));
            if (rank < weights[bucket]) {
                return lower + (upper - lower) * (rank / weights[bucket]);
            }
            rank -= weights[bucket];
            lower = upper;
        }
        return 0;
    }
}
