package io.flotilla.server.metrics;

import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Heap, GC, thread, CPU and file descriptor metrics, under the standard Prometheus JVM names. Registered at the first
 * scrape, so that startup does not wait for the JVM's management classes.
 */
public final class JvmMetrics implements MetricGroup {
    private @Nullable PrometheusRegistry registry;

    @Override
    public void read(Readings readings) {
        readings.foreign(registry().scrape());
    }

    private PrometheusRegistry registry() {
        PrometheusRegistry known = registry;
        if (known == null) {
            known = new PrometheusRegistry();
            JvmMemoryMetrics.builder().register(known);
            JvmBufferPoolMetrics.builder().register(known);
            JvmGarbageCollectorMetrics.builder().register(known);
            JvmThreadsMetrics.builder().register(known);
            ProcessMetrics.builder().register(known);
            registry = known;
        }
        return known;
    }
}
