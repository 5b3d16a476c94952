package io.flotilla.server.metrics;

import io.flotilla.model.image.ConfigDrift;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.SecurityDrift;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The cluster keys in which one node differs. It omits their values: /metrics is open, and some name users. */
public record ConfigDriftMetrics(int nodeId, Supplier<MetadataImage> image) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        MetadataImage now = image.get();
        Stream<String> settings = ConfigDrift.in(now).stream()
                .filter(drift -> drift.nodeId() == nodeId && !drift.isHarmless())
                .map(drift -> drift.key().key());
        Stream<String> security = SecurityDrift.in(now).stream()
                .filter(drift -> drift.nodeId() == nodeId)
                .map(SecurityDrift::key);
        List<String> keys = Stream.concat(settings, security).distinct().toList();
        readings.gauge(
                "config_drift",
                "Cluster keys for which this node has another value than the cluster; the label names them.",
                Map.of("keys", String.join(",", keys)),
                keys.size());
    }
}
