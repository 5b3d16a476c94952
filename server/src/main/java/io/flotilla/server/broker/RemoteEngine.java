package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.manifest.CurrentGeneration;
import io.flotilla.broker.coordinator.manifest.Heartbeats;
import io.flotilla.broker.coordinator.manifest.ManifestCoordinator;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.remote.backup.Pins;
import io.flotilla.broker.remote.store.RemotePorts;
import io.flotilla.broker.remote.store.StoreAgreement;
import io.flotilla.broker.remote.store.ThrottledStore;
import io.flotilla.broker.remote.tiering.ManifestClient;
import io.flotilla.broker.remote.tiering.RemoteReads;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.admin.GenerationPorts;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.ManifestRequest;
import io.flotilla.proto.internal.v1.ManifestServiceGrpc;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.metrics.MetricGroup;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** Assembles tiering and backup, on a broker that has an object store. */
final class RemoteEngine {
    private static final long GENERATION_POLL_MS = 200;

    final ManifestCoordinator manifestCoordinator;
    final ManifestClient manifests;
    final CurrentGeneration generation;
    final Heartbeats heartbeats;
    final List<MetricGroup> metrics;

    private final RemoteContext context;

    /** Empty without a store. The broker serves manifests even then, because it can lead their shards. */
    static Optional<RemoteEngine> assemble(BrokerContext base, TransactionEngine transactions, LogManager logs) {
        var hosted = base.coordinators.register(
                InternalTopic.REMOTE,
                () -> new InternalTopicCreator.Settings(ManifestCoordinator.SHARDS, 0),
                runtime -> new ManifestCoordinator(runtime, Runtime.getRuntime().maxMemory() / 8));
        ManifestClient manifests = ManifestCoordinator.client(hosted.serve(
                ManifestServiceGrpc.getManifestMethod(), ManifestRequest::getClusterId, ManifestCoordinator::handle));
        return base.ports
                .remote()
                .map(ports -> new RemoteEngine(
                        base, ports, hosted, ManifestEngine.client(base, ports, manifests), transactions, logs));
    }

    private RemoteEngine(
            BrokerContext base,
            RemotePorts ports,
            CoordinatorHost.Hosted<ManifestCoordinator> hosted,
            ManifestClient manifests,
            TransactionEngine transactions,
            LogManager logs) {
        this.manifestCoordinator = hosted.coordinator;
        this.manifests = manifests;
        StoreAgreement agreement = agreement(base, ports, logs);
        this.generation = generation(base, ports, hosted.topicCreator, agreement);
        this.heartbeats = new Heartbeats(base.config.clusterId(), generation, ports.store(), base.clock);
        var rates = base.config.remote().map(RemoteConfig::uploadRates).orElse(ThrottledStore.Rates.UNLIMITED);
        var store = new ThrottledStore(agreement.guardedStore(), rates, ports.loop(), base.clock);
        this.context = new RemoteContext(base, ports.withStore(store), hosted, manifests, generation, heartbeats);
        this.metrics = context.metrics;
        if (ports.store() instanceof MetricGroup requests) {
            metrics.add(requests);
        }
        context.repeat(GENERATION_POLL_MS, "start remote storage", generation::poll);
        context.repeat(GENERATION_POLL_MS, "write the heartbeat to remote storage", heartbeats::poll);
        context.repeat(
                GENERATION_POLL_MS,
                "confirm that all brokers use the same remote storage",
                () -> agreement.poll(generation.marked()));
        context.onStop.add(agreement::stop);
        metrics.add(readings -> readings.gauge(
                "remote_store_agreed",
                "0 while this broker writes nothing, because another uses a different store or its own is outdated.",
                agreement.permitsWrites()
                                || base.applied.image().brokerConfigs().isReadOnlyCopy()
                        ? 1
                        : 0));
        metrics.add(readings -> readings.counter(
                "remote_upload_throttle_ms_total",
                "Time by which the rate limits have delayed uploads.",
                store.delayedMs()));
        ManifestEngine.wire(context);
        TieringEngine.wire(context, reads(base, ports));
        CheckpointEngine.wire(context, transactions);
    }

    /** Replaces the uploads on a broker that has no object store. */
    static Consumer<TieredLeader> withoutStore(Clock clock) {
        var warning = new ThrottledWarning(RemoteEngine.class, clock);
        return leader -> warning.warn(
                "Partition " + leader.config().topic() + "-" + leader.id().partition()
                        + " is tiered, but this broker has no remote.storage.uri, so it cannot read the history"
                        + " or delete records; set it on every broker");
    }

    private StoreAgreement agreement(BrokerContext base, RemotePorts ports, LogManager logs) {
        var versions = new StoreAgreement.Versions() {
            @Override
            public long get(String generation) {
                return logs.storeVersions()
                        .mapToLong(file -> file.versionIn(generation))
                        .reduce(0, Math::max);
            }

            @Override
            public void advance(String generation, long version) {
                logs.storeVersions().forEach(file -> file.advance(generation, version));
            }
        };
        return new StoreAgreement(new StoreAgreement.Ports(
                base.config.nodeId(),
                base.ports.incarnation(),
                ports,
                base.applied::image,
                versions,
                base.clock,
                base.ports.uuids(),
                broker -> context.lacksStore.apply(broker)));
    }

    private static CurrentGeneration generation(
            BrokerContext base, RemotePorts ports, InternalTopicCreator topic, StoreAgreement agreement) {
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
                        ports.store(), base.applied::image, topic::ensureExists, controller, base.ports.uuids()),
                agreement::isEstablished);
    }

    private RemoteReads reads(BrokerContext base, RemotePorts ports) {
        var reads = new RemoteReads(new RemoteReads.Ports(
                base.config.clusterId(),
                ports,
                manifests,
                base.ports.readers(),
                base.clock,
                base.topicNames::find,
                base.config.storage().freeBytesMin()));
        context.onStart.add(reads::start);
        context.onStop.add(reads::stop);
        metrics.add(readings -> {
            readings.gauge(
                    "remote_cache_bytes", "Disk space of the cached chunks of remote storage.", reads.cacheBytes());
            readings.counter(
                    "remote_read_errors_total", "Reads of remote storage that failed or timed out.", reads.errors());
        });
        return reads;
    }

    GenerationPorts generationPorts() {
        return new GenerationPorts(
                heartbeats::requireUnused, image -> Pins.blockingDeletion(context.ports.store(), image));
    }

    void start() {
        context.onStart.forEach(Runnable::run);
    }

    /** Call it before the coordinators and partitions stop. */
    void stop() {
        context.onStop.forEach(Runnable::run);
    }
}
