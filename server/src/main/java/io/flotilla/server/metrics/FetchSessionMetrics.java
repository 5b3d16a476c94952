package io.flotilla.server.metrics;

import io.flotilla.kafka.api.fetch.FetchSessionCache;

/** The fetch sessions of a broker's Kafka consumers. Thread-safe. */
public record FetchSessionMetrics(FetchSessionCache cache) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        readings.gauge("fetch_sessions", "Cached fetch sessions of Kafka consumers.", cache.sessions());
        readings.gauge("fetch_session_partitions", "Partitions in all fetch sessions.", cache.partitions());
        readings.gauge(
                "fetch_session_partitions_limit", "Maximum partitions in all fetch sessions.", cache.partitionsMax());
        readings.counter(
                "fetch_session_evictions_total",
                "Fetch sessions evicted because the cache was full.",
                cache.evictions());
    }
}
