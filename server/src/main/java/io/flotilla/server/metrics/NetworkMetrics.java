package io.flotilla.server.metrics;

import io.flotilla.broker.request.api.metadata.WatchManager;
import io.flotilla.broker.request.network.ClientTransport;
import io.flotilla.broker.request.network.ConnectionQuotas;
import io.flotilla.broker.request.network.MemoryBudget;

/** The usage and limits of a broker's client connections, streams, watches and memory. */
public record NetworkMetrics(ClientTransport transport, ConnectionQuotas connections, WatchManager watch)
        implements MetricGroup {
    @Override
    public void read(Readings readings) {
        MemoryBudget budget = transport.budget();
        readings.gauge("network_memory_bytes", "Memory held for client requests and responses.", budget.usedBytes());
        readings.gauge("network_memory_limit_bytes", "The effective network.memory.max.bytes.", budget.limitBytes());
        readings.gauge("network_memory_waiting_requests", "Requests waiting for memory.", budget.waitingRequests());
        readings.gauge("connections", "Open client connections.", connections.open());
        readings.gauge("connections_limit", "The effective max.connections.", connections.max());
        readings.counter(
                "connections_rejected_total", "Connections over max.connections.per.ip.", connections.rejected());
        readings.counter("connections_evicted_total", "Connections closed to free memory.", budget.evictions());
        readings.gauge("streams", "Open gRPC calls of clients.", transport.openStreams());
        readings.gauge("watches", "Open metadata watches of clients.", watch.count());
        readings.gauge("watches_limit", "Maximum metadata watches per broker.", watch.limit());
    }
}
