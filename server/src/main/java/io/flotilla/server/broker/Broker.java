package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.kv.KvCoordinatorService;
import io.flotilla.broker.coordinator.share.SharePartitionManager;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.membership.clock.PeerClockPoller;
import io.flotilla.broker.membership.metadata.FeedOutage;
import io.flotilla.broker.membership.metadata.FollowerEvents;
import io.flotilla.broker.membership.metadata.FollowerSettings;
import io.flotilla.broker.membership.metadata.GrpcMetadataFeed;
import io.flotilla.broker.membership.metadata.MetadataFollower;
import io.flotilla.broker.membership.registration.BrokerLifecycle;
import io.flotilla.broker.membership.registration.ControllerClient.Registration;
import io.flotilla.broker.membership.registration.LifecycleSettings;
import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.replication.replica.ReplicaRegistry;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.broker.request.api.data.StreamLimits;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.kv.KvStoreClient;
import io.flotilla.broker.request.api.metadata.WatchManager;
import io.flotilla.broker.request.api.transaction.KafkaTransactionApi;
import io.flotilla.broker.request.api.transaction.TransactionApi;
import io.flotilla.broker.request.rpc.CatchUpInterceptor;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.broker.storage.scrub.ReplicaComparator;
import io.flotilla.mirror.MirrorApi;
import io.flotilla.mirror.admin.Scheduler;
import io.flotilla.mirror.admin.SourceOpener;
import io.flotilla.mirror.admin.TargetCluster;
import io.flotilla.mirror.fetch.FetcherPorts;
import io.flotilla.mirror.fetch.MirrorFetchers;
import io.flotilla.mirror.rpc.MirrorServices;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.StaticConfigMessages;
import io.flotilla.proto.internal.v1.KvRequest;
import io.flotilla.proto.internal.v1.KvStoreServiceGrpc;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.server.config.Groups;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.SettingsWarnings;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles a broker for the server and the simulator. It never blocks or starts a thread: the caller runs the loops,
 * serves the services and schedules log maintenance. To shut down, stop the {@link #lifecycle}, await {@link #stop},
 * then {@link #close}.
 */
public final class Broker {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

    final ReplicaEngine engine;
    final GroupEngine groups;
    final TransactionEngine transactions;
    final KvCoordinatorService kv;
    final WatchManager watch;
    final MetadataFollower follower;
    final BrokerServices services;
    final MirrorFetchers mirrorFetchers;
    final MirrorApi mirrors;
    final Optional<RemoteEngine> remote;
    private final BrokerContext base;
    private final LogManager logs;
    private final BrokerLifecycle lifecycle;
    private final PeerClockPoller peerClocks;

    /**
     * @param probes one per log directory, polled by the caller
     * @param mover moves logs between directories
     * @param groupSettings {@link Groups#coordinator}, except in the simulator
     * @param onFatal receives the reason why the process must exit
     * @param onUnregistered receives the reason why this broker no longer serves, although nothing has failed
     */
    public Broker(
            BrokerContext base,
            LogManager logs,
            List<DiskProbe> probes,
            Executor mover,
            Function<Groups, GroupSettings> groupSettings,
            Consumer<String> onFatal,
            Consumer<String> onUnregistered) {
        this.base = base;
        this.logs = logs;
        NodeConfig config = base.config;
        StreamLimits rpc = StreamLimits.defaults();
        this.transactions = new TransactionEngine(base);
        this.engine = new ReplicaEngine(base, logs, mover, rpc, transactions.client);
        this.groups = new GroupEngine(base, groupSettings, transactions.client);
        base.coordinators.addService(transactions.internal(groups.shards));
        var store = base.coordinators.register(
                InternalTopic.KV,
                () -> new InternalTopicCreator.Settings(1, base.settings().kv().replicationFactor()),
                ports -> new KvCoordinatorService(
                        ports, () -> base.settings().kv().store(), base.security.authorizer()));
        this.kv = store.coordinator;
        var kvRouter =
                store.serve(KvStoreServiceGrpc.getKvMethod(), KvRequest::getClusterId, KvCoordinatorService::handle);
        this.watch = new WatchManager(base.ports.metadataLoop(), base.applied::controllerId, base.budget);
        var probe = base.peers.method(ProbeServiceGrpc.getWhoAreYouMethod());
        this.peerClocks = new PeerClockPoller(
                config.nodeId(), base.ports.incarnation(), base.clock, probe, base.ports.metadataLoop());
        addMetadataListeners();
        this.remote = RemoteEngine.assemble(base, transactions, logs);
        long sessionNanos = TimeUnit.MILLISECONDS.toNanos(config.replication().sessionTimeoutMs());
        HealthReporter health =
                new HealthReporter(probes, logs, () -> engine.fetcher().unreachableBrokers(sessionNanos));
        this.lifecycle = new BrokerLifecycle(
                new BrokerLifecycle.Ports(
                        base.ports.control(),
                        base.ports.clock(),
                        base.controller,
                        engine.replicas(),
                        base.applied,
                        health),
                registration(base, logs),
                lifecycleSettings(config),
                reason -> onRejected(reason, logs, onFatal, onUnregistered));
        base.incarnation.attach(lifecycle);
        this.follower = new MetadataFollower(
                base.ports.metadataLoop(),
                new GrpcMetadataFeed(base.channels, config.clusterId(), config.nodeId()),
                FollowerSettings.of(base.voters),
                base.applied,
                new Feed(onFatal));
        base.security.follow(
                this::currentImage, StaticConfigMessages.config(base.statics.report()), base.applied::image);
        this.services = new BrokerServices(
                base, engine, groups, transactions, new KvStoreClient(kvRouter, base.clock), watch, rpc, remote);
        base.applied.addListeners(change -> services.gatewayChannels.abortCallsToFenced(
                change.before().brokers(), change.after().brokers(), config.nodeId()));
        this.mirrorFetchers = mirrorFetchers(base, services.clientPath);
        this.mirrors = mirrorApi(base, services, mirrorFetchers);
    }

    private void addMetadataListeners() {
        base.applied.addListeners(
                new LargeBatchListener(base.budget),
                change -> base.clock.onMetadata(change.after()),
                engine.replicas(),
                base.topicNames, // before a coordinator can write a new topic's id
                base.coordinators,
                base.image,
                base.calls,
                transactions.peerListener(),
                watch,
                base.incarnation,
                base.statics,
                new SettingsWarnings(base.effective),
                change -> base.security.onChange(change.before(), change.after()),
                peerClocks);
    }

    private static MirrorApi mirrorApi(BrokerContext base, BrokerServices services, MirrorFetchers fetchers) {
        var target = new TargetCluster(
                base.config.nodeId(),
                base.peers,
                base.forwarder,
                base.revisions,
                base.applied::image,
                services.admin,
                services.groups,
                services.shares.admin,
                services.schemas,
                base.security.authorizer(),
                base.ports.uuids());
        // Not the fetchers' pool, which a backlog keeps full. A response is counted twice, for its decoded form.
        var memory = new MemoryPool(base.budget.limitBytes() / 32, bytes -> base.budget.addPooled(2 * bytes));
        var scheduler = new Scheduler(base.clock, base.ports.mirrorLoop(), base.ports.mirrorTasks());
        var api = new MirrorApi(target, new SourceOpener(base.ports.sources(), memory), scheduler, fetchers);
        base.applied.addListeners(api);
        base.coordinators.addService(MirrorServices.forPeers(api, base.admission::checkCluster, base.clock));
        return api;
    }

    private static MirrorFetchers mirrorFetchers(BrokerContext base, DataPath path) {
        // Each response is in memory twice while it is converted.
        var memory = new MemoryPool(base.budget.limitBytes() / 16, bytes -> base.budget.addPooled(2 * bytes));
        var fetchers = new MirrorFetchers(
                base.config.nodeId(),
                new FetcherPorts(
                        base.ports.sources(),
                        new MirrorLogs(path),
                        base.forwarder,
                        base.image,
                        base.ports.mirrorLoop(),
                        base.ports.mirrorConverters(),
                        memory,
                        base.clock));
        base.applied.addListeners(fetchers);
        return fetchers;
    }

    private static LifecycleSettings lifecycleSettings(NodeConfig config) {
        return LifecycleSettings.of(
                config.replication().heartbeatIntervalMs(),
                config.replication().sessionTimeoutMs(),
                config.replication().probeTimeoutMs());
    }

    /** Starts following the metadata and registers with the controller. The logs must be recovered. */
    public void start() {
        follower.start();
        lifecycle.start();
        remote.ifPresent(RemoteEngine::start);
        var isolation = services.isolation;
        base.calls.failOnCutOff(base.ports.metadataLoop(), isolation::isCutOffFrom);
        // The gateway resends those calls until the controller counts as lost.
        base.calls.failOnCutOff(
                base.ports.metadataLoop(), id -> isolation.isControllerLost() && isolation.isCutOffFrom(id));
        base.incarnation.attachCutOff(
                () -> services.cutOff.isCutOff() && (!isolation.isControllerSilent() || isolation.isFailoverWindow()));
        // After a session timeout, the local leaders decide for themselves what they can serve (R13).
        int self = base.config.nodeId();
        services.cutOff.start(() -> {
            lifecycle.onCutOff();
            base.calls.failUnreachable(target -> target.broker() != self
                    || (!isolation.isControllerSilent() && target.hasInSyncFollowers(base.image.get())));
        });
    }

    /** Stops the coordinators and the partitions; completes when they no longer use the logs. */
    public CompletionStage<Void> stop() {
        follower.stop();
        peerClocks.stop();
        mirrors.stop();
        remote.ifPresent(RemoteEngine::stop);
        services.shares.partitions.stop();
        base.coordinators.stop();
        return mirrorFetchers.stop().thenCompose(stopped -> engine.stop());
    }

    /** Closes the partition loops and the connections to other nodes. */
    public void close() {
        engine.loops().forEach(PartitionLoop::close);
        base.channels.close();
        base.replicaChannels.close();
        services.gatewayChannels.close();
        base.coordinators.close();
    }

    public List<PartitionLoop> partitionLoops() {
        return engine.loops();
    }

    public List<PartitionLoop> coordinatorLoops() {
        return base.coordinators.loops();
    }

    /** For callers that are not gRPC services. */
    public KafkaTransactionApi kafkaTransactionApi() {
        return services.kafkaTransactions;
    }

    public TransactionApi transactionApi() {
        return services.transactions;
    }

    /** Enforces the retention for share groups, and sweeps queues. Call periodically; may read the disk. */
    public void pollShareRetention() {
        var replicas = logs.logsRetainedByShareGroups()
                .flatMap(id -> registry().find(id).stream())
                .toList();
        services.shares.retention.poll(replicas);
        services.shares.sweeper.poll(replicas);
    }

    public SharePartitionManager sharePartitions() {
        return services.shares.partitions;
    }

    public List<ServerServiceDefinition> clientServices() {
        var mirrorService = MirrorServices.forClients(mirrors, BrokerRegistration.CLIENT_LISTENER, base.clock);
        return Stream.concat(services.client.stream(), Stream.of(mirrorService)).toList();
    }

    public List<ServerServiceDefinition> internalServices() {
        var gate = new CatchUpInterceptor(base.security::isCaughtUp);
        return Stream.concat(services.internal.stream(), base.coordinators.services().stream())
                .map(service -> ServerInterceptors.intercept(service, gate))
                .toList();
    }

    /** For callers that are not gRPC services. */
    public GroupApi groupApi() {
        return services.groups;
    }

    /** For callers that are not gRPC services. */
    public DataPath clientPath() {
        return services.clientPath;
    }

    public BrokerLifecycle lifecycle() {
        return lifecycle;
    }

    public ReplicaRegistry registry() {
        return base.registry;
    }

    public ReplicaComparator replicaComparator() {
        return base.comparator;
    }

    public MetadataImage image() {
        return base.image.get();
    }

    /** Empty until the image has this incarnation's registration, because an earlier image may be stale. */
    private Optional<MetadataImage> currentImage() {
        return image().brokers()
                .broker(base.config.nodeId())
                .filter(own -> own.incarnation().equals(base.ports.incarnation()))
                .map(own -> base.applied.image()); // updated first and read last, so it is at least as recent
    }

    private void onRejected(
            FlotillaError reason, LogManager logs, Consumer<String> onFatal, Consumer<String> onUnregistered) {
        if (reason.code() == ErrorCode.BROKER_ID_NOT_REGISTERED) {
            onUnregistered.accept(reason.message());
            return;
        }
        if (reason.code() == ErrorCode.DUPLICATE_BROKER_REGISTRATION && reason.retryAfterMs() == 0) {
            logs.markDuplicateNodeId();
        }
        onFatal.accept("broker " + base.config.nodeId() + " cannot continue: " + reason);
    }

    private static Registration registration(BrokerContext base, LogManager logs) {
        return new Registration(
                base.config.clusterId(),
                base.config.nodeId(),
                base.ports.incarnation(),
                logs.previousBrokerEpoch(),
                logs.metadataPosition(),
                logs.hadCleanShutdown(),
                base.config.rack(),
                base.config.listeners().registered(),
                FeatureRange.CURRENT,
                Runtime.getRuntime().maxMemory(),
                base.statics.report(),
                List.of());
    }

    private final class Feed implements FollowerEvents {
        /** A replaced controller that is alive has this long to respond, because it knows the outcomes. */
        private static final long REPLACED_GRACE_NANOS = 200_000_000L;

        private final Consumer<String> onFatal;
        private @Nullable Endpoint active;
        private ControlLoop.Timer failOver = ControlLoop.Timer.NONE;

        Feed(Consumer<String> onFatal) {
            this.onFatal = onFatal;
        }

        @Override
        public long controllerRevision() {
            return lifecycle.controllerRevision();
        }

        @Override
        public void onActiveController(Endpoint controller) {
            lifecycle.onActiveController(controller);
            if (active != null && !active.equals(controller)) {
                failOver.cancel();
                failOver = base.ports
                        .metadataLoop()
                        .after(REPLACED_GRACE_NANOS, () -> base.controller.failOverTo(controller));
            }
            active = controller;
        }

        @Override
        public void onOutage(FeedOutage outage) {
            LOG.warn("{}", outage);
        }

        @Override
        public void onRefused(FlotillaError reason) {
            onFatal.accept("the metadata quorum rejected this broker: " + reason);
        }
    }
}
