package io.flotilla.server.metrics;

import io.flotilla.broker.coordinator.manifest.CurrentGeneration;
import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.manifest.ObjectCleaner;
import io.flotilla.broker.coordinator.manifest.core.ManifestCore;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.LoggerFactory;

/** The manifests of tiered partitions that this broker coordinates. Thread-safe. */
public record ManifestMetrics(ManifestCoordinator coordinator, CurrentGeneration generation, ObjectCleaner cleaner)
        implements MetricGroup {
    private static final long WAIT_MS = 2_000;

    @Override
    public void read(Readings readings) {
        readings.gauge(
                "remote_ready",
                "1 once this broker has found the cluster's folder in the store.",
                generation.get().isPresent() ? 1 : 0);
        readings.gauge(
                "remote_inherited_generations",
                "Generations that are kept until 'flotilla backup adopt'.",
                generation.all().inherited().size());
        readings.counter("remote_orphans_deleted_total", "Objects that sweeps have deleted.", cleaner.sweptObjects());
        readings.gauge(
                "remote_manifest_pages_lost",
                "Manifest pages that the last sweep found missing or corrupt.",
                cleaner.lostPages());
        try {
            List<ManifestCore.Usage> shards = coordinator.usage().get(WAIT_MS, TimeUnit.MILLISECONDS);
            readings.gauge(
                    "remote_objects_pending_deletion",
                    "Expired objects, including those that checkpoints retain.",
                    shards.stream().mapToInt(ManifestCore.Usage::removedObjects).sum());
            readings.gauge(
                    "remote_manifest_memory_percent",
                    "Used memory of the fullest manifest shard; its uploads stop at 100.",
                    shards.stream()
                            .mapToInt(ManifestCore.Usage::memoryPercent)
                            .max()
                            .orElse(0));
        } catch (ExecutionException | TimeoutException e) { // the scrape still returns the other metrics
            LoggerFactory.getLogger(ManifestMetrics.class).debug("failed to read the size of the manifests", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
