package io.flotilla.server;

import io.flotilla.broker.coordinator.manifest.CurrentGeneration;
import io.flotilla.broker.coordinator.manifest.Heartbeats;
import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.coordinator.manifest.ObjectCleaner;
import io.flotilla.broker.coordinator.manifest.PeriodicTask;
import io.flotilla.broker.remote.backup.LogSaver;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.broker.remote.tiering.RemoteLogManager;
import io.flotilla.broker.remote.tiering.RemoteReads;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.network.ThrottledWarning;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestServiceGrpc;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import io.flotilla.server.metrics.ManifestMetrics;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.UploadMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Assembles tiering and backup, on a broker that has an object store. */
final class RemoteEngine {
    private static final long GENERATION_POLL_MS = 200;

    final ManifestCoordinator manifestCoordinator;
    final ManifestClient manifests;
    final CurrentGeneration generation;
    final Heartbeats heartbeats;
    final List<MetricGroup> metrics = new ArrayList<>();

    private final BrokerContext base;
    private final RemotePorts ports;
    private final LogSaver saver;
    private final RemoteReads reads;
    private final List<Runnable> onStart = new ArrayList<>();
    private final List<Runnable> onStop = new ArrayList<>();

    /** Empty without a store. The broker serves manifests even then, because it can lead their shards. */
    static Optional<RemoteEngine> assemble(BrokerContext base, TransactionEngine transactions) {
        var hosted = base.coordinators.register(
                InternalTopic.REMOTE,
                new InternalTopicCreator.Settings(ManifestCoordinator.SHARDS, 0),
                runtime -> new ManifestCoordinator(runtime, Runtime.getRuntime().maxMemory() / 8));
        ManifestClient manifests = ManifestCoordinator.client(hosted.serve(
                ManifestServiceGrpc.getManifestMethod(), ManifestRequest::getClusterId, ManifestCoordinator::handle));
        return base.ports.remote().map(ports -> new RemoteEngine(base, ports, hosted, manifests, transactions));
    }

    private RemoteEngine(
            BrokerContext base,
            RemotePorts ports,
            CoordinatorHost.Hosted<ManifestCoordinator> hosted,
            ManifestClient manifests,
            TransactionEngine transactions) {
        this.base = base;
        this.ports = ports;
        if (ports.store() instanceof MetricGroup requests) {
            metrics.add(requests);
        }

        this.manifestCoordinator = hosted.coordinator;
        this.manifests = manifests;
        this.generation = generation(base, ports, hosted.topicCreator);
        this.heartbeats = new Heartbeats(base.config.clusterId(), generation, ports.store(), base.clock);
        this.reads = new RemoteReads(new RemoteReads.Ports(
                base.config.clusterId(),
                ports,
                manifests,
                base.ports.readers(),
                base.clock,
                base.topicNames::find,
                base.config.storage().freeBytesMin()));
        wireManifests();

        wireUploads();

        wireReads();

        saver = newSaver();
        wireBackup(new CheckpointEngine(base, hosted, generation, heartbeats, saver, transactions));
    }

    /** Replaces the uploads on a broker that has no object store. */
    static Consumer<TieredLeader> withoutStore(Clock clock) {
        var warning = new ThrottledWarning(RemoteEngine.class, clock);
        return leader -> warning.warn(
                "Partition " + leader.config().topic() + "-" + leader.id().partition()
                        + " is tiered, but this broker has no remote.storage.uri, so it cannot read the history"
                        + " or delete records; set it on every broker");
    }

    private static CurrentGeneration generation(BrokerContext base, RemotePorts ports, InternalTopicCreator topic) {
        CallContext caller = CallContext.internal(InternalTopic.REMOTE.clientId());
        Function<RemoteStorageOperation, CompletionStage<?>> controller = operation -> base.forwarder
                .administer(
                        AdministrativeOperation.newBuilder()
                                .setRemoteStorage(operation)
                                .build(),
                        caller)
                .thenCompose(result -> base.revisions.await(result.getRevision(), caller));
        return new CurrentGeneration(
                base.config.nodeId(),
                new CurrentGeneration.Ports(
                        ports.store(), base.applied::image, topic::ensureExists, controller, base.ports.uuids()));
    }

    private void wireManifests() {
        var cleaner = new ObjectCleaner(manifestCoordinator, generation, heartbeats, ports.store(), ports.loop());
        repeat(GENERATION_POLL_MS, "start remote storage", generation::poll);
        repeat(GENERATION_POLL_MS, "write the heartbeat to remote storage", heartbeats::poll);
        repeat(ports.settings().taskIntervalMs(), "delete expired objects", cleaner::deleteRemoved);
        repeat(ports.settings().sweepIntervalMs(), "delete orphaned objects", cleaner::sweep);
        metrics.add(new ManifestMetrics(manifestCoordinator, generation, cleaner));
    }

    private void repeat(long pauseMs, String action, Supplier<CompletableFuture<?>> run) {
        var task = new PeriodicTask(ports.loop(), pauseMs, action, run);
        onStart.add(task::start);
        onStop.add(task::stop);
    }

    private void wireUploads() {
        var uploads = new RemoteLogManager(ports, manifests, reads, generation, base.ports.uuids(), base.clock);
        base.tiering = uploads::onChange;
        metrics.add(new UploadMetrics(uploads));
    }

    private void wireReads() {
        onStart.add(reads::start);
        onStop.add(reads::stop);
        metrics.add(readings -> {
            readings.gauge(
                    "remote_cache_bytes", "Disk space of the cached chunks of remote storage.", reads.cacheBytes());
            readings.counter(
                    "remote_read_errors_total", "Reads of remote storage that failed or timed out.", reads.errors());
        });
    }

    private LogSaver newSaver() {
        var saver = new LogSaver(ports, base.registry::find, base.clock, base.ports.uuids());
        onStop.add(saver::stop);
        metrics.add(readings -> readings.counter(
                "backup_uploaded_bytes_total",
                "Bytes of logs and indexes uploaded for checkpoints.",
                saver.uploadedBytes()));
        return saver;
    }

    private void wireBackup(CheckpointEngine checkpoints) {
        onStart.add(checkpoints.scheduler::start);
        onStop.add(checkpoints.scheduler::stop);
        if (ports.settings().backupIntervalMs() > 0) {
            metrics.add(checkpoints);
        }
    }

    void start() {
        onStart.forEach(Runnable::run);
    }

    /** Call it before the coordinators and partitions stop. */
    void stop() {
        onStop.forEach(Runnable::run);
    }
}
