package io.flotilla.bench.drive;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** A latency distribution. Thread-safe. */
public final class Latencies {
    private final Histogram micros = new ConcurrentHistogram(TimeUnit.HOURS.toMicros(1), 3);

    public void record(long nanos) {
        micros.recordValue(TimeUnit.NANOSECONDS.toMicros(nanos));
    }

    /** Percentiles in milliseconds, keyed by metric name. */
    public Map<String, Double> percentiles(String prefix) {
        return Map.of(
                prefix + "_p50_ms",
                millis(50),
                prefix + "_p90_ms",
                millis(90),
                prefix + "_p99_ms",
                millis(99),
                prefix + "_p999_ms",
                millis(99.9),
                prefix + "_max_ms",
                millis(100));
    }

    double millis(double percentile) {
        return micros.getValueAtPercentile(percentile) / 1e3;
    }
}
