package io.flotilla.server.metrics;

import io.flotilla.broker.storage.disk.DiskProbe;
import java.util.List;
import java.util.Map;

/** The results of the test writes to each log directory. Thread-safe. */
public record DiskProbeMetrics(List<DiskProbe> probes) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        for (DiskProbe probe : probes) {
            Map<String, String> labels = Map.of("directory", probe.directory());
            readings.gauge(
                    "log_directory_stalled",
                    "1 if a test write has been pending for broker.session.timeout.ms.",
                    labels,
                    probe.isStalled() ? 1 : 0);
            readings.gauge(
                    "log_directory_probe_seconds",
                    "Longest recent test write and fsync.",
                    labels,
                    probe.latencyMs() / 1e3);
        }
    }
}
