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
        readings.counter(
                "remote_scrubbed_bytes_total",
                "Bytes of tiered objects read back and verified.",
                Map.of(),
                manager.scrubbedBytes());
        readings.counter(
                "remote_replaced_objects_total",
                "Missing or corrupt tiered objects that were uploaded again from the local log.",
                Map.of(),
                manager.replacedObjects());
        manager.stats().forEach((topic, stats) -> {
            Map<String, String> labels = Map.of("topic", topic);
            readings.gauge(
                    "remote_log_bytes", "Bytes of batches in remote storage.", labels, (double) stats.remoteBytes());
            readings.gauge("remote_upload_lag_bytes", "Committed bytes that are not yet uploaded.", labels, (double)
                    stats.lagBytes());
            readings.gauge(
                    "remote_upload_lag_seconds",
                    "The longest time for which a partition has had an upload or its check due, or no open manifest.",
                    labels,
                    stats.lagNanos() / 1e9);
            readings.gauge(
                    "remote_damaged_objects",
                    "Tiered objects that were found missing or corrupt, and are not yet replaced.",
                    labels,
                    stats.damagedObjects());
        });
    }
}
