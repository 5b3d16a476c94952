package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.manifest.ObjectCleaner;
import io.flotilla.broker.coordinator.manifest.PageCache;
import io.flotilla.broker.coordinator.manifest.PageStore;
import io.flotilla.broker.coordinator.manifest.PageWriter;
import io.flotilla.broker.coordinator.manifest.PagedManifests;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.server.metrics.ManifestMetrics;

/** Assembles the background work on the manifests that this broker coordinates. */
final class ManifestEngine {
    private ManifestEngine() {}

    /** The client for a broker that has a store. */
    static ManifestClient client(BrokerContext base, RemotePorts ports, ManifestClient coordinators) {
        var pages = new PageStore(ports.store(), base.config.clusterId());
        return new PagedManifests(coordinators, new PageCache(pages, ports.loop()));
    }

    static void wire(RemoteContext remote) {
        RemotePorts ports = remote.ports;
        ManifestCoordinator coordinator = remote.hosted.coordinator;
        var cleaner = new ObjectCleaner(coordinator, remote.generation, remote.heartbeats, ports.store(), ports.loop());
        remote.repeat(ports.settings().taskIntervalMs(), "delete expired objects", cleaner::deleteRemoved);
        remote.repeat(ports.settings().sweepIntervalMs(), "delete orphaned objects", cleaner::sweep);
        var writer = new PageWriter(
                coordinator,
                remote.generation,
                new PageStore(ports.store(), remote.base.config.clusterId()),
                ports.settings().pages(),
                () -> remote.base.ports.uuids().get().getLeastSignificantBits(),
                ports.loop());
        remote.repeat(ports.settings().taskIntervalMs(), "write manifest pages", writer::run);
        remote.metrics.add(new ManifestMetrics(coordinator, remote.generation, cleaner));
    }
}
