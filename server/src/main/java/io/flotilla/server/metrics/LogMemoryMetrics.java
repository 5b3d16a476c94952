package io.flotilla.server.metrics;

import io.flotilla.broker.storage.producer.ProducerStateBudget;
import io.flotilla.broker.storage.segment.IndexBudget;

/** The heap that the broker's logs use for producer state and indexes. Thread-safe. */
public record LogMemoryMetrics(ProducerStateBudget producers, IndexBudget indexes) implements MetricGroup {
    @Override
    public void read(Readings readings) {
        readings.gauge(
                "producer_state_bytes", "Estimated heap of the producer state of all replicas.", producers.usedBytes());
        readings.gauge(
                "producer_state_limit_bytes",
                "The effective producer.state.max.bytes.",
                producers.settings().bytesMax());
        readings.counter(
                "producer_state_evictions_total",
                "Producers evicted from a replica before they expired.",
                producers.evictions());
        readings.counter(
                "producer_state_forced_evictions_total",
                "Evictions within producer.state.min.idle.ms of the last write.",
                producers.forcedEvictions());
        readings.counter(
                "producer_state_rejections_total",
                "Appends rejected for lack of room for producer state.",
                producers.rejections());
        readings.gauge("log_index_bytes", "Heap of the segment indexes in memory.", indexes.usedBytes());
        readings.gauge("log_index_limit_bytes", "The effective log.index.memory.max.bytes.", indexes.limitBytes());
    }
}
