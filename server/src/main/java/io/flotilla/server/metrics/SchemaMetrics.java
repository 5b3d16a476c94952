package io.flotilla.server.metrics;

import io.flotilla.broker.coordinator.schema.SchemaCoordinatorService;
import io.flotilla.broker.coordinator.schema.core.SchemaCore;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The size of the schema registry, which only its coordinator reports. Thread-safe. */
public record SchemaMetrics(SchemaCoordinatorService registry) implements MetricGroup {
    private static final Logger LOG = LoggerFactory.getLogger(SchemaMetrics.class);
    private static final long WAIT_MS = 2_000;

    @Override
    public void read(Readings readings) {
        try {
            SchemaCore.Usage size = registry.usage().get(WAIT_MS, TimeUnit.MILLISECONDS).stream()
                    .findFirst()
                    .orElse(new SchemaCore.Usage(0, 0, 0, 0));
            readings.gauge("schema_subjects", "Subjects in the schema registry, on its coordinator.", size.subjects());
            readings.gauge("schema_ids", "Schemas in the registry, on its coordinator.", size.schemas());
            readings.gauge("schema_bytes", "Size of the schema registry, on its coordinator.", size.bytes());
            readings.gauge(
                    "schema_limit_bytes", "The value of schemas.max.bytes, on the coordinator.", size.bytesMax());
        } catch (ExecutionException | TimeoutException e) { // the scrape still returns the other metrics
            LOG.debug("failed to read the size of the schema registry", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
