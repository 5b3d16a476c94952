package io.flotilla.server.metrics;

import io.flotilla.model.image.ConfigDrift;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The cluster keys in which one node differs. It omits their values: /metrics is open, and some name users. */
public record ConfigDriftMetrics(int nodeId, Supplier<MetadataImage> image) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        List<String> keys = ConfigDrift.in(image.get()).stream()
                .filter(drift -> drift.nodeId() == nodeId)
                .map(drift -> drift.key().key())
                .distinct()
                .toList();
        readings.gauge(
                "config_drift",
                "Cluster keys for which this node has another value than the cluster; the label names them.",
                Map.of("keys", String.join(",", keys)),
                keys.size());
    }
}
