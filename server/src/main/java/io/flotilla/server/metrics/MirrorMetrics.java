package io.flotilla.server.metrics;

import io.flotilla.mirror.fetch.MirrorStats;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The partitions and metadata that this broker copies, by mirror. Thread-safe. */
public record MirrorMetrics(Supplier<List<MirrorStats>> mirrors, Supplier<Map<String, Integer>> blocked)
        implements MetricGroup {
    @Override
    public void read(Readings readings) {
        blocked.get()
                .forEach((mirror, count) -> readings.gauge(
                        "mirror_blocked_resources",
                        "Topics and groups that the last pass over the source could not copy.",
                        Map.of("mirror", mirror),
                        count));
        for (MirrorStats stats : mirrors.get()) {
            Map<String, String> labels = Map.of("mirror", stats.mirror());
            readings.gauge("mirror_lag_offsets", "Offsets of the source that are not yet copied.", labels, (double)
                    stats.lagOffsets());
            readings.gauge(
                    "mirror_lag_seconds",
                    "How far the slowest partition is behind the source.",
                    labels,
                    stats.lagMs() / 1e3);
            readings.gauge(
                    "mirror_stopped_partitions",
                    "Partitions that the source no longer continues.",
                    labels,
                    stats.stopped());
            readings.gauge(
                    "mirror_failing_partitions", "Partitions whose last attempt failed.", labels, stats.failing());
            readings.gauge(
                    "mirror_tombstone_risk_partitions",
                    "Compacted partitions that are behind by more than delete.retention.ms, or may lack tombstones.",
                    labels,
                    stats.tombstoneRisk());
            readings.counter(
                    "mirror_fetched_bytes_total",
                    "Bytes of batches fetched from the source.",
                    labels,
                    stats.fetchedBytes());
        }
    }
}
