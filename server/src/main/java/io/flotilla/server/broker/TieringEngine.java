package io.flotilla.server.broker;

import io.flotilla.broker.remote.tiering.RemoteLogManager;
import io.flotilla.broker.remote.tiering.RemoteReads;
import io.flotilla.server.metrics.UploadMetrics;

/** Assembles the uploads of the tiered partitions that this broker leads. */
final class TieringEngine {
    private TieringEngine() {}

    static void wire(RemoteContext remote, RemoteReads reads) {
        BrokerContext base = remote.base;
        var uploads = new RemoteLogManager(
                remote.ports,
                remote.manifests,
                reads,
                remote.generation,
                remote.generation::all,
                base.ports.uuids(),
                base.clock);
        base.tiering = uploads::onChange;
        remote.metrics.add(new UploadMetrics(uploads));
    }
}
