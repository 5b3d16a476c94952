package io.flotilla.server;

import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.manifest.ObjectCleaner;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.server.metrics.ManifestMetrics;

/** Assembles the background work on the manifests that this broker coordinates. */
final class ManifestEngine {
    private ManifestEngine() {}

    /** The client for a broker that has a store. */
    static ManifestClient client(BrokerContext base, RemotePorts ports, ManifestClient coordinators) {
        return coordinators;
    }

    static void wire(RemoteContext remote) {
        RemotePorts ports = remote.ports;
        ManifestCoordinator coordinator = remote.hosted.coordinator;
        var cleaner = new ObjectCleaner(coordinator, remote.generation, remote.heartbeats, ports.store(), ports.loop());
        remote.repeat(ports.settings().taskIntervalMs(), "delete expired objects", cleaner::deleteRemoved);
        remote.repeat(ports.settings().sweepIntervalMs(), "delete orphaned objects", cleaner::sweep);
        remote.metrics.add(new ManifestMetrics(coordinator, remote.generation, cleaner));
    }
}
