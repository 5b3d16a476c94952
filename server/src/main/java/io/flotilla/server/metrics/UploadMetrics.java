package io.flotilla.server.metrics;

import io.flotilla.broker.remote.tiering.RemoteLogManager;
import java.util.Map;

/** The tiered partitions that this broker leads. Thread-safe. */
public record UploadMetrics(RemoteLogManager manager) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        readings.counter(
                "remote_uploaded_bytes_total", "Bytes of tiered objects uploaded.", Map.of(), manager.uploadedBytes());
        readings.counter(
                "remote_upload_failures_total",
                "Failed uploads, and repeatedly failed manifest requests.",
                Map.of(),
                manager.failures());
        manager.stats().forEach((topic, stats) -> {
            Map<String, String> labels = Map.of("topic", topic);
            readings.gauge(
                    "remote_log_bytes", "Bytes of batches in remote storage.", labels, (double) stats.remoteBytes());
            readings.gauge("remote_upload_lag_bytes", "Committed bytes that are not yet uploaded.", labels, (double)
                    stats.lagBytes());
            readings.gauge(
                    "remote_upload_lag_seconds",
                    "The longest time for which a partition has had an upload due, or no open manifest.",
                    labels,
                    stats.lagNanos() / 1e9);
        });
    }
}
