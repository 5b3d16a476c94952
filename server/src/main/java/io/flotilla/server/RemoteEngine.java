package io.flotilla.server;

import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.server.metrics.MetricGroup;
import java.util.ArrayList;
import java.util.List;

/** Assembles tiering and backup, on a broker that has an object store. */
final class RemoteEngine {
    final List<MetricGroup> metrics = new ArrayList<>();

    private final BrokerContext base;
    private final RemotePorts ports;
    private final List<Runnable> onStart = new ArrayList<>();
    private final List<Runnable> onStop = new ArrayList<>();

    RemoteEngine(BrokerContext base, RemotePorts ports) {
        this.base = base;
        this.ports = ports;
        if (ports.store() instanceof MetricGroup requests) {
            metrics.add(requests);
        }

        wireManifests();

        wireUploads();

        wireReads();

        wireBackup();
    }

    private void wireManifests() {}

    private void wireUploads() {}

    private void wireReads() {}

    private void wireBackup() {}

    void start() {
        onStart.forEach(Runnable::run);
    }

    /** Call it before the coordinators and partitions stop. */
    void stop() {
        onStop.forEach(Runnable::run);
    }
}
