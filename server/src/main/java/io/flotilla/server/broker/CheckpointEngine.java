package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.remote.backup.CheckpointHandler;
import io.flotilla.broker.remote.backup.CheckpointPorts;
import io.flotilla.broker.remote.backup.CheckpointScheduler;
import io.flotilla.broker.remote.backup.LogSaver;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CheckpointServiceGrpc;
import io.flotilla.proto.internal.v1.CheckpointStepRequest;
import io.flotilla.proto.internal.v1.CheckpointStepResponse;
import io.flotilla.proto.internal.v1.RetainedCheckpoints;
import io.flotilla.server.backup.RestoredSettings;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.Readings;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Assembles both sides of the checkpoint rounds, and reports their metrics. */
final class CheckpointEngine implements MetricGroup {
    private static final CallContext CALLER = CallContext.internal("checkpoint");
    /** Changes nothing, so retaining it only confirms the shard's leadership. */
    private static final RetainedCheckpoints NO_CHANGE =
            RetainedCheckpoints.newBuilder().setNewest(-1).build();

    private final CheckpointScheduler scheduler;
    private final CheckpointHandler handler;
    private final LogSaver saver;

    static void wire(RemoteContext remote, TransactionEngine transactions) {
        BrokerContext base = remote.base;
        var saver = new LogSaver(remote.ports, base.registry::find, base.clock, base.ports.uuids());
        remote.onStop.add(saver::stop);
        remote.metrics.add(readings -> readings.counter(
                "backup_uploaded_bytes_total",
                "Bytes of logs and indexes uploaded for checkpoints.",
                saver.uploadedBytes()));
        var engine = new CheckpointEngine(remote, saver, transactions);
        remote.onStart.add(engine.scheduler::start);
        remote.onStop.add(engine.scheduler::stop);
        if (remote.ports.settings().backupIntervalMs() > 0) {
            remote.metrics.add(engine);
        }
    }

    private CheckpointEngine(RemoteContext remote, LogSaver saver, TransactionEngine transactions) {
        BrokerContext base = remote.base;
        CoordinatorHost.Hosted<ManifestCoordinator> manifests = remote.hosted;
        var router = manifests.serve(
                CheckpointServiceGrpc.getCheckpointStepMethod(),
                CheckpointStepRequest::getClusterId,
                (coordinator, request) -> handle(request));
        // Only a broker with a store has the service, and it refuses a round of an unknown generation.
        var probe = CheckpointStepRequest.newBuilder().setGeneration("none").build();
        remote.lacksStore = broker -> router.send(new InFlightCalls.Target(broker, List.of()), probe, Router.TIMEOUT_MS)
                .handle((response, failure) -> failure != null && StatusErrors.isUnimplemented(failure));
        var ports = new CheckpointPorts(
                base.config.nodeId(),
                remote.ports,
                base.clock,
                base.applied::image,
                revision -> base.revisions.await(revision, CALLER),
                () -> base.forwarder.confirmedRevision(CALLER).toCompletableFuture(),
                remote.generation,
                () -> manifests.coordinator.retain(0, NO_CHANGE),
                remote.heartbeats::requireUnused,
                (broker, request, timeoutMs) ->
                        router.send(new InFlightCalls.Target(broker, List.of()), request, timeoutMs),
                RestoredSettings.toSave(base.config));
        this.saver = saver;
        this.scheduler = new CheckpointScheduler(ports);
        this.handler = new CheckpointHandler(
                ports, base.ports.metadataLoop(), saver, transactions.coordinator, manifests.coordinator);
        base.applied.addListeners(handler);
    }

    private CompletableFuture<CheckpointStepResponse> handle(CheckpointStepRequest request) {
        return handler.handle(request);
    }

    @Override
    public void read(Readings readings) {
        readings.gauge(
                "backup_checkpoint_age_seconds",
                "Age of the newest checkpoint; the broker's uptime if it knows of none.",
                Map.of(),
                handler.ageMs() / 1_000.0);
        readings.gauge(
                "backup_checkpoint_known",
                "1 once this broker has heard of a checkpoint since it started.",
                handler.knowsCheckpoint() ? 1 : 0);
        readings.gauge(
                "backup_stale_partitions",
                "Partitions that were unavailable for the newest checkpoint.",
                Map.of(),
                handler.stalePartitions());
        readings.counter(
                "backup_scrubbed_bytes_total",
                "Bytes of backup objects read back and verified.",
                saver.verifiedBytes());
        readings.counter(
                "backup_damaged_objects_total",
                "Missing or corrupt backup objects that this broker has found.",
                saver.damagedObjectsFound());
        readings.gauge(
                "backup_unrepaired_objects",
                "Missing or corrupt backup objects that this broker has not yet replaced.",
                Map.of(),
                saver.damagedObjects());
        readings.counter("backup_checkpoints_total", "Checkpoints that this broker has taken.", scheduler.taken());
        readings.counter(
                "backup_failed_rounds_total", "Checkpoint rounds that this broker has abandoned.", scheduler.failed());
    }
}
