package io.flotilla.server.metrics;

import io.flotilla.broker.api.group.GroupLag;
import io.flotilla.broker.api.group.GroupLagCollector;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The lag of the groups that this broker coordinates, measured at each scrape. Thread-safe. */
public final class GroupLagMetrics implements MetricGroup {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLagMetrics.class);

    /** Well below Prometheus's default scrape timeout of 10 s. */
    private static final long WAIT_MS = 4_000;

    private static final double MS_PER_SECOND = 1_000;

    private final GroupLagCollector lags;

    public GroupLagMetrics(GroupLagCollector lags) {
        this.lags = lags;
    }

    @Override
    public void read(Readings readings) {
        Map<List<String>, List<GroupLag>> byTopic = new LinkedHashMap<>();
        for (GroupLag lag : measured()) {
            byTopic.computeIfAbsent(List.of(lag.group(), lag.topic()), any -> new ArrayList<>())
                    .add(lag);
        }
        byTopic.forEach((of, lags) -> {
            Map<String, String> labels = Map.of("group", of.get(0), "topic", of.get(1));
            long records = lags.stream().mapToLong(GroupLag::records).sum();
            long ageMs = lags.stream().mapToLong(GroupLag::ageMs).max().orElse(0);
            readings.gauge("consumer_group_lag", "Records that a group has yet to consume.", labels, records);
            readings.gauge(
                    "consumer_group_lag_seconds",
                    "Age of the oldest record that a group has yet to consume.",
                    labels,
                    ageMs / MS_PER_SECOND);
        });
    }

    /** Empty on a failure or timeout, so that the scrape still returns the other metrics. */
    private List<GroupLag> measured() {
        try {
            return lags.measure().get(WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("failed to measure consumer group lag", e);
            return List.of();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }
}
