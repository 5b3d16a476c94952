package io.flotilla.server;

import io.flotilla.broker.peer.GrpcRecipientCheck;
import io.flotilla.broker.request.network.PeerTransport;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.backup.NodeDirectories;
import io.flotilla.server.broker.BrokerRole;
import io.flotilla.server.config.FileDescriptors;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.controller.ControllerRole;
import io.flotilla.server.controller.QuorumStartup;
import io.flotilla.server.diagnostics.ClusterHealthApi;
import io.flotilla.server.diagnostics.NodeReporter;
import io.flotilla.server.health.CatchUpCheck;
import io.flotilla.server.health.StatusPages;
import io.flotilla.server.health.StopCheck;
import io.flotilla.server.http.HttpLimits;
import io.flotilla.server.http.HttpListener;
import io.flotilla.server.http.HttpSecurity;
import io.flotilla.server.http.Router;
import io.flotilla.server.http.api.HttpApi;
import io.flotilla.server.input.ErrorMessages;
import io.flotilla.server.jmx.JmxReporter;
import io.flotilla.server.metrics.ConfigDriftMetrics;
import io.flotilla.server.network.InternalNetwork;
import io.flotilla.server.network.Listener;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.runtime.StartupException;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One node of a cluster with its roles: built in dependency order, closed in reverse. */
final class Node implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    /** Threads for metrics, and as many for health checks. A slow client can occupy one for several seconds. */
    private static final int HTTP_THREADS_MAX = 8;

    private final NodeConfig config;
    private final UnaryOperator<Disk> disks;
    private final StatusPages pages;
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final CountDownLatch started = new CountDownLatch(1);
    private @Nullable NodeThreads nodeThreads;
    private @Nullable ControllerRole controller;
    private volatile @Nullable BrokerRole broker;

    /** Set once other nodes can reach this one; from then on it must shut down gracefully. */
    private volatile boolean reachable;

    private volatile boolean stopping;

    Node(NodeConfig config) {
        this(config, UnaryOperator.identity());
    }

    Node(NodeConfig config, UnaryOperator<Disk> disks) {
        this.disks = disks;
        this.config = config;
        this.pages = new StatusPages(config);
    }

    /** Starts the node; call once. Throws StartupException, with nothing left running, on failure. */
    void start(FatalFaultHandler faultHandler) throws StartupException {
        try {
            ErrnoTranslations.load();
            open(faultHandler);
        } catch (StartupException | RuntimeException e) {
            end();
            throw e;
        } finally {
            started.countDown();
        }
    }

    private void open(FatalFaultHandler faultHandler) throws StartupException {
        LOG.info("Flotilla {}", BuildInfo.describe());
        LOG.info(
                "node {} of cluster {} is starting as {}{}",
                config.nodeId(),
                config.clusterId(),
                config.broker() ? "broker" : "",
                config.controller() ? (config.broker() ? " and controller" : "controller") : "");
        config.remarks().forEach(LOG::warn);
        checkDescriptors();
        try {
            new NodeDirectories(config).refuseUnfinishedRestore();
        } catch (IOException e) {
            throw new StartupException(ErrorMessages.describe(e), e);
        }
        Clock clock = new SystemClock();
        InternalNetwork network = opened(new InternalNetwork());
        NodeThreads threads = opened(new NodeThreads(faultHandler));
        nodeThreads = threads;
        NodeSecurity security = openSecurity(threads, clock);
        HttpApi httpApi = openHttp(threads, clock, security);
        var reporter = new NodeReporter(
                config, BuildInfo.describe(), clock, threads, security, pages::roles, pages::renderMetrics);
        List<ServerServiceDefinition> internal = new ArrayList<>(List.of(reporter.definition()));
        QuorumStartup quorum =
                config.controller() ? QuorumStartup.begin(config, clock, threads, faultHandler, security) : null;
        BrokerRole brokerRole = null;
        if (config.broker()) {
            brokerRole = broker(clock, threads, faultHandler, security, quorum);
            broker = brokerRole;
            internal.addAll(brokerRole.internalServices());
        }
        if (quorum != null) {
            controller = opened(quorum.join(brokerRole == null ? 0 : brokerRole.logsRevision()));
            controller.services().stream().map(BindableService::bindService).forEach(internal::add);
            if (brokerRole == null) {
                security.follow(controller::currentImage);
            }
            pages.onRoleStarted("controller", controller::health, controller.metrics());
        }
        pages.addMetrics(new ConfigDriftMetrics(config.nodeId(), this::image));
        openJmx(threads, clock, brokerRole);
        PeerTransport replication = brokerRole == null ? null : brokerRole.newReplicationTransport();
        // Opened before log recovery ends, so that the quorum can form: after a power loss, recovery takes minutes.
        listen(
                BrokerRegistration.INTERNAL_LISTENER,
                builder -> ListenerOptions.configureInternal(
                                security.secureInternal(network.configure(builder, replication)), internal)
                        .intercept(recipientCheck(security)),
                () -> {});
        reachable = true;
        if (brokerRole != null) {
            serveClients(brokerRole, httpApi, reporter);
        }
    }

    private void checkDescriptors() throws StartupException {
        FileDescriptors descriptors = FileDescriptors.ofProcess();
        Optional<String> defect =
                descriptors.defect(config.broker() ? config.threads().network() : 0);
        if (defect.isPresent()) {
            throw new StartupException(defect.get());
        }
        if (config.broker()) {
            descriptors.remark(config.threads().network()).ifPresent(LOG::warn);
        }
    }

    private void serveClients(BrokerRole brokerRole, HttpApi httpApi, NodeReporter reporter) throws StartupException {
        brokerRole.awaitLogs();
        if (stopping) {
            throw new StartupException("shutdown was requested during log recovery");
        }
        pages.onRoleStarted("broker", brokerRole::health, brokerRole.metrics());
        ClusterHealthApi health = brokerRole.newClusterHealth(reporter);
        for (var client : brokerRole.clientListeners(pages::isReady, health).entrySet()) {
            listen(client.getKey(), client.getValue(), brokerRole::disconnectClients);
        }
        brokerRole.start();
        opened(httpApi.serve(brokerRole.httpBackend(health, BuildInfo.version(), BuildInfo.commit())));
    }

    private GrpcRecipientCheck recipientCheck(NodeSecurity security) {
        var internal = config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        return new GrpcRecipientCheck(config.nodeId(), String.valueOf(internal), security::metadata);
    }

    private void openJmx(NodeThreads threads, Clock clock, @Nullable BrokerRole brokerRole) {
        if (!JmxReporter.isEnabled()) {
            return;
        }
        JmxReporter reporter = opened(new JmxReporter(clock));
        if (controller != null) {
            reporter.addController(controller.beans());
        }
        if (brokerRole != null) {
            reporter.addBroker(brokerRole.beans(() -> stopping));
        }
        var unused = threads.single("jmx")
                .scheduleWithFixedDelay(reporter::tick, 0, JmxReporter.TICK_MS, TimeUnit.MILLISECONDS);
    }

    private NodeSecurity openSecurity(NodeThreads threads, Clock clock) throws StartupException {
        config.security().warnings(config.listeners()).forEach(LOG::warn);
        NodeSecurity security;
        try {
            security = new NodeSecurity(
                    config.security(),
                    threads.onDemand("authenticator", config.threads().authenticators()),
                    clock);
        } catch (IOException | IllegalArgumentException e) {
            throw new StartupException(ErrorMessages.describe(e), e);
        }
        if (config.security().usesTls()) {
            long intervalMs = NodeSecurity.RELOAD_INTERVAL_MS;
            var unused = threads.single("tls-reload")
                    .scheduleWithFixedDelay(
                            security::reloadCertificates, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
        }
        pages.addMetrics(security);
        return security;
    }

    /** The HTTP listener opens before the roles start, so that monitoring can tell log recovery from a dead process. */
    /** The broker's metadata, or else the controller's. */
    private MetadataImage image() {
        return Optional.ofNullable(broker)
                .map(BrokerRole::image)
                .or(() -> Optional.ofNullable(controller).flatMap(ControllerRole::currentImage))
                .orElse(MetadataImage.EMPTY);
    }

    private HttpApi openHttp(NodeThreads threads, Clock clock, NodeSecurity security) {
        HttpApi api = new HttpApi(
                config.httpApi(),
                config.broker(),
                threads.onDemand("http-api", config.threads().httpApi()),
                clock);
        Executor pageThreads = threads.onDemand("http", HTTP_THREADS_MAX);
        Executor healthThreads = threads.onDemand("http-health", HTTP_THREADS_MAX);
        var stopCheck = new StopCheck(config, clock, security::openChannel, () -> Optional.ofNullable(broker));
        var catchUpCheck = new CatchUpCheck(
                config,
                stopCheck,
                () -> Optional.ofNullable(broker)
                        .filter(role -> security.isCaughtUp())
                        .map(BrokerRole::image)
                        .orElse(MetadataImage.EMPTY));
        boolean servesApi = config.broker() && config.httpApi().enabled();
        config.listeners()
                .http()
                .ifPresent(endpoint -> opened(HttpListener.open(
                        endpoint,
                        () -> new Router(
                                pages.all(stopCheck, catchUpCheck),
                                pageThreads,
                                healthThreads,
                                Stream.of(api.routes(), api.registryRoutes(), api.consoleRoutes())
                                        .flatMap(List::stream)
                                        .toList()),
                        new HttpSecurity(security::secureHttp, security.http()),
                        HttpLimits.of(servesApi ? config.httpApi().connectionsMax() : 0),
                        clock,
                        threads.single("http-listener"))));
        config.listeners()
                .registry()
                .ifPresent(endpoint -> opened(HttpListener.open(
                        endpoint,
                        () -> new Router(api.registryRoutesAt(endpoint.port())),
                        new HttpSecurity(security::secureHttp, security.http()),
                        HttpLimits.of(config.httpApi().connectionsMax()),
                        clock,
                        threads.single("registry-listener"))));
        return api;
    }

    private BrokerRole broker(
            Clock clock,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            NodeSecurity security,
            @Nullable QuorumStartup quorum)
            throws StartupException {
        try {
            return opened(BrokerRole.open(config, disks, clock, threads, faultHandler, security));
        } catch (StartupException | RuntimeException e) {
            if (quorum != null) {
                quorum.abort();
            }
            throw e;
        }
    }

    private void listen(String name, UnaryOperator<NettyServerBuilder> configure, Runnable disconnect)
            throws StartupException {
        opened(Listener.open(name, config.listeners().bound(name), configure, disconnect));
        LOG.info("{} listener on {}", name, config.listeners().bound(name));
    }

    /** Whether /health/ready would succeed. Thread-safe. */
    boolean isReady() {
        return pages.isReady();
    }

    private <T extends AutoCloseable> T opened(T part) {
        opened.push(part);
        return part;
    }

    /**
     * Transfers this node's leaderships, then stops it. Aborts a startup that is still recovering logs. Thread-safe.
     */
    @Override
    public void close() {
        stop(true);
    }

    /** Like {@link #close}, but the broker moves its partitions' leaderships only if {@code controlled}. */
    void stop(boolean controlled) {
        stopping = true;
        if (!reachable) {
            return; // no other node has seen this one yet
        }
        pages.stopping();
        BrokerRole brokerRole = broker;
        if (brokerRole != null) {
            brokerRole.abortRecovery();
        }
        awaitStarted();
        if (opened.isEmpty()) {
            return; // startup failed or was aborted, and has closed what it opened
        }
        LOG.info("node {} is shutting down", config.nodeId());
        if (brokerRole != null) {
            brokerRole.shutDown(controlled);
        }
        end();
        LOG.info("node {} stopped", config.nodeId());
    }

    private void awaitStarted() {
        try {
            started.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void end() {
        if (controller != null) {
            controller.stepDown();
            controller.endStreams();
        }
        closeAll();
    }

    private void closeAll() {
        if (nodeThreads != null) {
            nodeThreads.expectRejections();
        }
        while (!opened.isEmpty()) {
            AutoCloseable part = opened.pop();
            try {
                part.close();
            } catch (Exception e) {
                LOG.warn("{} did not close cleanly", part.getClass().getSimpleName(), e);
            }
        }
    }
}
