package io.flotilla.server.metrics;

import io.flotilla.broker.coordinator.kv.KvCoordinatorService;
import io.flotilla.proto.v1.DescribeStoreResponse;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The key-value store. Only the broker that leads it reports its size. Thread-safe. */
public record KvMetrics(KvCoordinatorService store) implements MetricGroup {
    private static final Logger LOG = LoggerFactory.getLogger(KvMetrics.class);
    private static final long WAIT_MS = 2_000;

    @Override
    public void read(Readings readings) {
        readings.counter(
                "kv_leases_expired_total", "Leases that ended because they were not renewed.", store.expiredLeases());
        try {
            List<KvCoordinatorService.Usage> led = store.usage().get(WAIT_MS, TimeUnit.MILLISECONDS);
            DescribeStoreResponse size = led.isEmpty()
                    ? DescribeStoreResponse.getDefaultInstance()
                    : led.get(0).store();
            readings.gauge("kv_leader", "1 if this broker serves the key-value store.", led.size());
            readings.gauge("kv_keys", "Keys in the store, on its leader.", size.getKeys());
            readings.gauge("kv_leases", "Leases in the store, on its leader.", size.getLeases());
            readings.gauge("kv_bytes", "Estimated heap of the store's keys, on its leader.", size.getUsedBytes());
            readings.gauge("kv_limit_bytes", "The value of kv.max.bytes, on the store's leader.", size.getLimitBytes());
            readings.gauge(
                    "kv_waiting_requests",
                    "Watches and lock requests that wait at the store's leader.",
                    led.isEmpty() ? 0 : led.get(0).waiting());
        } catch (ExecutionException | TimeoutException e) { // the scrape still returns the other metrics
            LOG.debug("failed to read the size of the key-value store", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
