package io.flotilla.server.broker;

import io.flotilla.broker.coordinator.share.RetentionPoller;
import io.flotilla.broker.loop.PartitionLoop;
import io.flotilla.broker.loop.ScheduledControlLoop;
import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.replication.partition.RetentionSweep;
import io.flotilla.broker.replication.replica.LogManager;
import io.flotilla.broker.request.network.PeerTransport;
import io.flotilla.broker.request.rpc.LeaderHintInterceptor;
import io.flotilla.broker.storage.disk.DiskProbe;
import io.flotilla.kafka.api.KafkaSessions;
import io.flotilla.kafka.api.fetch.FetchSessionCache;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.share.ShareSessionCache;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.server.config.DescribedKeys;
import io.flotilla.server.config.Groups;
import io.flotilla.server.config.KafkaConfig;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.VotersFile;
import io.flotilla.server.diagnostics.ClusterHealthApi;
import io.flotilla.server.diagnostics.FailedRecordGauges;
import io.flotilla.server.diagnostics.NodeReporter;
import io.flotilla.server.http.Health;
import io.flotilla.server.http.api.AdminClients;
import io.flotilla.server.http.api.Backend;
import io.flotilla.server.jmx.BrokerBeans;
import io.flotilla.server.jmx.LoadBeans;
import io.flotilla.server.metrics.ClockMetrics;
import io.flotilla.server.metrics.FetchSessionMetrics;
import io.flotilla.server.metrics.GroupLagMetrics;
import io.flotilla.server.metrics.KvMetrics;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.MirrorMetrics;
import io.flotilla.server.metrics.ReplicaMetrics;
import io.flotilla.server.metrics.SchemaMetrics;
import io.flotilla.server.network.ClientNetwork;
import io.flotilla.server.network.GrpcHealth;
import io.flotilla.server.network.GrpcReflection;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.runtime.StartupException;
import io.flotilla.server.security.NodeSecurity;
import io.flotilla.server.storage.LogDirectories;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link Broker} on real threads and disks. Started after the node's listeners open; closed after them. */
public final class BrokerRole implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerRole.class);
    private static final int LEAVE_SECONDS_MAX = 35;
    private static final long STOP_MS_MAX = 10_000;
    private static final int REPLICAS_STOPPED_PER_MS_MIN = 2;
    private static final long FIRST_RETENTION_MS = 30_000;
    private static final int VOTERS_TICK_MS = 200;

    private final BrokerContext base;
    private final KafkaSessions sessions;
    private final LogDirectories directories;
    private final Recovery recovery;
    private final NodeThreads threads;
    private final VotersFile votersFile;
    private final Broker broker;
    private final ClientNetwork network;
    private final long stopMsMax;

    /** Confined to the metadata loop. */
    private @Nullable BrokerConfigsImage appliedConfigs;

    /**
     * Opens the log directories and starts log recovery; see {@link #awaitLogs}. Throws StartupException if a directory
     * is unusable.
     */
    public static BrokerRole open(
            NodeConfig config,
            UnaryOperator<Disk> disks,
            Clock clock,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            NodeSecurity security)
            throws StartupException {
        ClientNetwork.checkFits(config.network());
        return open(
                new BrokerContext(
                        config,
                        BrokerPorts.real(
                                clock,
                                threads,
                                config,
                                peer -> security.openChannel(
                                        peer, config.replication().windowBytes() / 2)),
                        security),
                disks,
                threads,
                faultHandler,
                STOP_MS_MAX);
    }

    /**
     * @param stopMsMax how long to wait for a few partitions to stop; after that, no clean shutdown marker is written
     */
    static BrokerRole open(
            BrokerContext base,
            UnaryOperator<Disk> disks,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            long stopMsMax)
            throws StartupException {
        LogDirectories directories = LogDirectories.open(
                base.config,
                base.clock,
                disks,
                base.traffic.ofDisks(),
                threads,
                faultHandler,
                base.incarnation::onLogsLost);
        LogManager logs = new LogManager(directories.all());
        long beganNanos = base.clock.nanos();
        CompletionStage<Void> recovered = logs.recover(directories::threadsOf)
                .thenRun(() -> LOG.info(
                        "{} logs recovered in {} ms after {}",
                        logs.openLogCount(),
                        TimeUnit.NANOSECONDS.toMillis(base.clock.nanos() - beganNanos),
                        logs.hadCleanShutdown() ? "a clean shutdown" : "an unclean shutdown or on first start"));
        return new BrokerRole(
                base,
                threads,
                directories,
                new Recovery(logs, recovered.toCompletableFuture()),
                faultHandler,
                stopMsMax);
    }

    private BrokerRole(
            BrokerContext base,
            NodeThreads threads,
            LogDirectories directories,
            Recovery recovery,
            FatalFaultHandler faultHandler,
            long stopMsMax) {
        this.stopMsMax = stopMsMax;
        this.base = base;
        this.directories = directories;
        this.recovery = recovery;
        this.threads = threads;
        NodeConfig config = base.config;
        this.sessions = new KafkaSessions(
                new FetchSessionCache(
                        config.kafka().fetchSessionSlots(),
                        FetchSessionCache.partitionsFor(base.budget.limitBytes()),
                        base.clock),
                new MemoryPool(base.budget.limitBytes() / 16, bytes -> {}),
                new ShareSessionCache());
        this.votersFile = new VotersFile(config);
        base.voters.load(votersFile.read());
        this.broker = new Broker(
                base,
                recovery.logs(),
                directories.probes(),
                directories.mover(),
                Groups::coordinator,
                faultHandler::stop,
                base.config.controller()
                        ? reason -> LOG.warn("Set process.roles=controller and restart this node: {}", reason)
                        : faultHandler::removed);
        Executor codecs = threads.onDemand("grpc-codec", config.threads().io());
        this.network = new ClientNetwork(
                config.network(),
                config.threads().network(),
                base.budget,
                base.ports.readers(),
                codecs,
                base.clock,
                base.security);
        for (PartitionLoop loop : broker.partitionLoops()) {
            loop.start(directories.workers(), threads.single("partition-timer"));
        }
        Executor pool = threads.pool("coordinator");
        var timer = threads.single("coordinator-timer");
        // An executor for each loop, or a worker would defer another loop's iteration until its own task returns.
        broker.coordinatorLoops().forEach(loop -> loop.startWithSharedTimer(new Workers(pool::execute), timer));
        broker.engine.moves().start(new ScheduledControlLoop(directories.mover()));
        scheduleRetention(config.storage().logs().checkIntervalMs());
        Executor resolver = threads.latestOnly("connection-limits");
        base.applied.addListeners(change -> applyDynamicConfigs(change.after(), resolver));
    }

    /** Waits for this incarnation's registration. By then the metadata is current, and each log has its configs. */
    private void applyDynamicConfigs(MetadataImage image, Executor resolver) {
        BrokerConfigsImage configs = image.brokerConfigs();
        if (base.security.isCaughtUp() && !configs.equals(appliedConfigs)) {
            appliedConfigs = configs;
            Function<BrokerConfigKey, Optional<String>> dynamic =
                    key -> ClusterSettings.onBroker(image, base.config.nodeId(), key);
            directories.configure(base.config.storage(), dynamic);
            resolver.execute(() -> network.limitConnections(dynamic));
        }
    }

    private void scheduleRetention(long intervalMs) {
        var retention = threads.single("log-retention");
        var unusedPoll = retention.scheduleWithFixedDelay(
                broker::pollShareRetention,
                RetentionPoller.INTERVAL_MS,
                RetentionPoller.INTERVAL_MS,
                TimeUnit.MILLISECONDS);
        var sweep = new RetentionSweep(new ScheduledControlLoop(retention));
        var unusedDeletion = retention.scheduleWithFixedDelay(
                () -> sweep.start(base.registry.all()),
                Math.min(intervalMs, FIRST_RETENTION_MS),
                intervalMs,
                TimeUnit.MILLISECONDS);
    }

    /** The logs, and a future that completes when their recovery ends. */
    private record Recovery(LogManager logs, CompletableFuture<Void> done) {
        void end() {
            logs.abortRecovery();
            done.handle((unused, failure) -> failure).join();
        }
    }

    /** What configures each client listener, by name. */
    public Map<String, UnaryOperator<NettyServerBuilder>> clientListeners(
            BooleanSupplier ready, ClusterHealthApi clusterHealth) {
        List<ServerServiceDefinition> services = new ArrayList<>(broker.clientServices());
        services.add(clusterHealth.definition());
        GrpcHealth health = new GrpcHealth(services, ready);
        var unused = threads.single("grpc-health")
                .scheduleWithFixedDelay(health::refresh, 0, GrpcHealth.REFRESH_MS, TimeUnit.MILLISECONDS);
        services.add(health.definition());
        services.addAll(GrpcReflection.definitions());
        Executor converters =
                threads.onDemand("kafka-converter", base.config.threads().decompressors());
        Map<String, UnaryOperator<NettyServerBuilder>> listeners = new LinkedHashMap<>();
        for (ClientListener listener : base.config.listeners().clients()) {
            listeners.put(
                    listener.name(),
                    builder -> network.configure(
                            builder, withOwnHints(services, listener), kafkaContext(listener, converters), sessions));
        }
        return listeners;
    }

    /** Leader hints are created with the endpoints of CLIENT. */
    private List<ServerServiceDefinition> withOwnHints(
            List<ServerServiceDefinition> services, ClientListener listener) {
        var hints = new LeaderHintInterceptor(listener, base.image);
        return listener.name().equals(BrokerRegistration.CLIENT_LISTENER)
                ? services
                : services.stream()
                        .map(service -> ServerInterceptors.intercept(service, hints))
                        .toList();
    }

    private KafkaContext kafkaContext(ClientListener listener, Executor converters) {
        BrokerServices services = broker.services;
        KafkaConfig config = base.config.kafka();
        return new KafkaContext(
                new KafkaContext.Settings(
                        base.config.nodeId(),
                        config.recompressFetches(),
                        config.fetchBytesMax(),
                        () -> base.settings().kafka().autoCreateTopics(),
                        base.statics.autoCreatePartitions(),
                        DescribedKeys.of(base.config)),
                services.clientPath,
                new KafkaContext.Apis(
                        services.ids,
                        services.groups,
                        services.kafkaTransactions,
                        services.shares.kafka,
                        services.admin,
                        services.shares.admin,
                        services.metadata,
                        services.isolation,
                        broker.mirrorFetchers::unreserved),
                base.revisions,
                base.topicNames,
                base.budget,
                base.ports.messages(),
                base.security.clients(listener),
                converters,
                new ThrottledWarning(KafkaContext.class, base.clock));
    }

    public void disconnectClients() {
        network.disconnectAll();
    }

    public PeerTransport newReplicationTransport() {
        return new PeerTransport(
                ReplicationServiceGrpc.getFetchReplicaMethod(),
                base.ports.readers().replication(),
                base.clock);
    }

    public List<ServerServiceDefinition> internalServices() {
        return broker.internalServices();
    }

    public ClusterHealthApi newClusterHealth(NodeReporter reporter) {
        // Not all metrics: those of groups wait for other brokers.
        reporter.onBrokerStarted(List.of(
                replicaMetrics(),
                directories.metrics(),
                new ClockMetrics(base.clock),
                remoteMetrics(),
                mirrorMetrics(),
                new FailedRecordGauges(broker.groups.shards, base.applied::image, base.security.authorizer())));
        var ports = new ClusterHealthApi.Ports(
                base.clock, base.security, base.applied::image, base.revisions, base.forwarder, base.voters);
        return new ClusterHealthApi(base.config, ports, reporter, threads.onDemand("health-survey", 1));
    }

    public Backend httpBackend(ClusterHealthApi clusterHealth, String version, String commit) {
        BrokerServices services = broker.services;
        return new Backend(
                services.publish,
                services.transact,
                services.streams,
                services.queues,
                services.queueAdmin,
                services.shares.admin,
                services.transactions,
                services.transactionAdmin,
                services.kv,
                services.schemas,
                services.metadata,
                services.groups,
                services.admin,
                broker.mirrors,
                clusterHealth,
                services.topics,
                base.applied::image,
                new AdminClients(services.transports, threads.pool("http-admin")),
                base.budget,
                version,
                commit);
    }

    public List<MetricGroup> metrics() {
        return List.of(
                base.traffic,
                network.metrics(broker.watch),
                new FetchSessionMetrics(sessions.fetches()),
                replicaMetrics(),
                directories.metrics(),
                new ClockMetrics(base.clock),
                broker.groups.metrics(),
                broker.transactions.metrics(),
                broker.services.shares.metrics(),
                new KvMetrics(broker.kv),
                new SchemaMetrics(base.schemaCoordinator),
                remoteMetrics(),
                mirrorMetrics(),
                new GroupLagMetrics(broker.groups.lags(), broker.groups.shareLags()));
    }

    private MetricGroup remoteMetrics() {
        return readings -> broker.remote.ifPresent(remote -> remote.metrics.forEach(group -> group.read(readings)));
    }

    private MetricGroup mirrorMetrics() {
        return new MirrorMetrics(broker.mirrorFetchers::stats, broker.mirrors::blockedResources);
    }

    private ReplicaMetrics replicaMetrics() {
        return new ReplicaMetrics(base.config.nodeId(), base.image, base.registry, broker.engine::queued);
    }

    public BrokerBeans beans(BooleanSupplier stopping) {
        CompletableFuture<Void> ready = broker.lifecycle().ready();
        Supplier<BrokerBeans.State> state = () -> {
            if (stopping.getAsBoolean()) {
                return BrokerBeans.State.PENDING_CONTROLLED_SHUTDOWN;
            }
            if (!recovery.done().isDone()) {
                return BrokerBeans.State.RECOVERY;
            }
            return ready.isDone() ? BrokerBeans.State.RUNNING : BrokerBeans.State.STARTING;
        };
        return new BrokerBeans(
                base.config.nodeId(),
                state,
                base.image,
                base.registry,
                directories.all(),
                base.traffic,
                replicaMetrics(),
                new FetchSessionMetrics(sessions.fetches()),
                new LoadBeans(
                        network.load(),
                        base.config.listeners().clients().stream()
                                .map(ClientListener::name)
                                .toList(),
                        broker.partitionLoops().stream()
                                .map(PartitionLoop::busyTime)
                                .toList()));
    }

    /** Ready once the broker is registered and unfenced, unless it gets no metadata or a disk is stalled. */
    public Health.Role health() {
        long epoch = broker.lifecycle().brokerEpoch();
        String notReadyReason = epoch < 0
                ? "not registered yet: waiting for an active controller"
                : broker.lifecycle().fenced() ? "fenced by the controller" : "";
        if (epoch >= 0 && broker.follower.inOutage()) {
            notReadyReason = "no metadata from any of the controllers " + controllers();
        }
        Optional<String> stalled = directories.probes().stream()
                .filter(DiskProbe::isStalled)
                .map(probe -> "log directory " + probe.directory() + " is stalled")
                .findFirst();
        Map<String, Long> details = new LinkedHashMap<>();
        details.put("epoch", epoch);
        details.put("metadataRevision", base.image.get().revision());
        return new Health.Role(
                "broker", stalled.or(base.security::closedListener).orElse(notReadyReason), details);
    }

    public MetadataImage image() {
        return base.image.get();
    }

    /** The highest metadata revision that the log directories have recorded; a broker epoch is a revision too. */
    public long logsRevision() {
        LogManager logs = recovery.logs();
        return Math.max(logs.previousBrokerEpoch(), logs.metadataPosition().revision());
    }

    /** Makes {@link #awaitLogs} return early, after which the broker must not be started. Thread-safe. */
    public void abortRecovery() {
        recovery.logs().abortRecovery();
    }

    /** Returns once the logs are recovered, which may take minutes after a power loss. */
    public void awaitLogs() {
        recovery.done().join();
        directories.scrub(base.config.storage().scrub(), base.comparator, base.clock, threads);
    }

    /** Starts following the metadata and registers with the controller. Call after {@link #awaitLogs}. */
    public void start() {
        broker.start();
        var unused = threads.single("voters-file")
                .scheduleWithFixedDelay(this::storeVoters, 0, VOTERS_TICK_MS, TimeUnit.MILLISECONDS);
    }

    private void storeVoters() {
        votersFile.write(base.voters.voters());
    }

    /** The nodes that may be the active controller. */
    public List<Endpoint> controllers() {
        return base.voters.candidates();
    }

    /** A controlled shutdown first moves leaderships to other in-sync replicas, if the controller is reachable. */
    public void shutDown(boolean controlled) {
        boolean succeeded = false;
        if (controlled && base.config.replication().controlledShutdown()) {
            try {
                succeeded = broker.lifecycle().shutDown().get(LEAVE_SECONDS_MAX, TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException e) {
                LOG.debug("the controlled shutdown failed", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            LOG.info(
                    succeeded
                            ? "controlled shutdown succeeded"
                            : "controlled shutdown did not complete; stopping anyway");
        }
        network.drainKafkaConnections();
        broker.lifecycle().stop();
    }

    @Override
    public void close() {
        network.close();
        directories.stopCleaners();
        recovery.end();
        boolean stopped = stopPartitions();
        broker.close();
        if (stopped && awaitLoops()) {
            storeVoters();
            directories.close();
        }
    }

    private boolean stopPartitions() {
        long timeoutMs = stopMsMax + base.registry.all().size() / REPLICAS_STOPPED_PER_MS_MIN;
        try {
            broker.stop().toCompletableFuture().get(timeoutMs, TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("some partitions did not stop cleanly; their logs will be recovered on restart", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private boolean awaitLoops() {
        long deadlineNanos = base.clock.nanos() + TimeUnit.MILLISECONDS.toNanos(stopMsMax);
        try {
            for (PartitionLoop loop : broker.partitionLoops()) {
                if (!loop.awaitTermination(deadlineNanos - base.clock.nanos())) {
                    LOG.warn(
                            "a partition loop did not stop within {} ms; logs will be recovered on restart", stopMsMax);
                    return false;
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
