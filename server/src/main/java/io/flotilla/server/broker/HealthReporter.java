package io.flotilla.server.broker;

import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.proto.internal.v1.BrokerHealth;
import java.util.List;
import java.util.function.Supplier;

/** Collects the health that a broker reports in its heartbeats. Thread-safe, and never waits for a disk. */
final class HealthReporter implements Supplier<BrokerHealth> {
    private final List<DiskProbe> probes;
    private final LogManager logs;
    private final Supplier<List<Integer>> unreachableBrokers;

    HealthReporter(List<DiskProbe> probes, LogManager logs, Supplier<List<Integer>> unreachableBrokers) {
        this.probes = List.copyOf(probes);
        this.logs = logs;
        this.unreachableBrokers = unreachableBrokers;
    }

    @Override
    public BrokerHealth get() {
        return BrokerHealth.newBuilder()
                .setDiskStalled(probes.stream().anyMatch(DiskProbe::isStalled))
                .setDiskLatencyMs(
                        probes.stream().mapToLong(DiskProbe::latencyMs).max().orElse(0))
                .setDiskFull(logs.hasFullDirectory())
                .addAllUnreachableBrokers(unreachableBrokers.get())
                .build();
    }
}
