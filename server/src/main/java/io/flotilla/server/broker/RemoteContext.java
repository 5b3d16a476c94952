package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.manifest.CurrentGeneration;
import io.flotilla.broker.coordinator.manifest.Heartbeats;
import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.manifest.PeriodicTask;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.server.metrics.MetricGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** What the parts of a {@link RemoteEngine} share, and how they start and stop with it. */
final class RemoteContext {
    final BrokerContext base;
    final RemotePorts ports;
    final CoordinatorHost.Hosted<ManifestCoordinator> hosted;
    final ManifestClient manifests;
    final CurrentGeneration generation;
    final Heartbeats heartbeats;
    final List<MetricGroup> metrics = new ArrayList<>();
    final List<Runnable> onStart = new ArrayList<>();
    final List<Runnable> onStop = new ArrayList<>();

    /** Asks a broker whether it has no object store. The backup's wiring sets it, before the broker starts. */
    volatile IntFunction<CompletableFuture<Boolean>> lacksStore = broker -> CompletableFuture.completedFuture(false);

    RemoteContext(
            BrokerContext base,
            RemotePorts ports,
            CoordinatorHost.Hosted<ManifestCoordinator> hosted,
            ManifestClient manifests,
            CurrentGeneration generation,
            Heartbeats heartbeats) {
        this.base = base;
        this.ports = ports;
        this.hosted = hosted;
        this.manifests = manifests;
        this.generation = generation;
        this.heartbeats = heartbeats;
    }

    /** @param action completes "Failed to" */
    void repeat(long pauseMs, String action, Supplier<CompletableFuture<?>> run) {
        var task = new PeriodicTask(ports.loop(), pauseMs, action, run);
        onStart.add(task::start);
        onStop.add(task::stop);
    }
}
