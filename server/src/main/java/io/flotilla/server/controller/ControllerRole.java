package io.flotilla.server.controller;

import io.flotilla.broker.storage.disk.Statvfs;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.internal.v1.TopicDefaults;
import io.flotilla.quorum.command.ControllerState;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.feed.ControllerLocator.Location;
import io.flotilla.quorum.feed.DecisionLog;
import io.flotilla.quorum.feed.FeedConfig;
import io.flotilla.quorum.feed.MetadataFeed;
import io.flotilla.quorum.liveness.LivenessConfig;
import io.flotilla.quorum.raft.JoinGate;
import io.flotilla.quorum.raft.LeadershipListener;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.raft.QuorumChange;
import io.flotilla.quorum.raft.QuorumStatus;
import io.flotilla.quorum.raft.RaftRuntime;
import io.flotilla.quorum.raft.config.NodeIdentity;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.quorum.raft.config.RaftTuning.ElectionTiming;
import io.flotilla.quorum.raft.config.RaftTuning.SnapshotPolicy;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.rpc.ActiveController;
import io.flotilla.quorum.rpc.ControllerHints;
import io.flotilla.quorum.rpc.ControllerService;
import io.flotilla.quorum.rpc.ControllerSettings;
import io.flotilla.quorum.rpc.ExplanationService;
import io.flotilla.quorum.rpc.GrpcIntroduceClient;
import io.flotilla.quorum.rpc.GrpcProber;
import io.flotilla.quorum.rpc.IntroduceHandler;
import io.flotilla.quorum.rpc.LeaderBalancing;
import io.flotilla.quorum.rpc.LeaderFailureDetector;
import io.flotilla.quorum.rpc.MetadataFeedService;
import io.flotilla.quorum.rpc.QuorumChanges;
import io.flotilla.quorum.rpc.QuorumDescription;
import io.flotilla.quorum.rpc.QuorumService;
import io.flotilla.quorum.rpc.RaftCommands;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.StaticConfigs;
import io.flotilla.server.config.StorageBootstrap;
import io.flotilla.server.http.Health;
import io.flotilla.server.jmx.ControllerBeans;
import io.flotilla.server.metrics.ClusterMetrics;
import io.flotilla.server.metrics.ElectionCounts;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.runtime.FatalFaultHandler;
import io.flotilla.server.runtime.NodeThreads;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.BindableService;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node as a voter of the metadata quorum. Closed by the node, after its listeners. */
public final class ControllerRole implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerRole.class);
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(2);
    private static final int SUPERSEDED_CHECK_MS = 5_000;
    private static final int FEED_TICK_MS = MetadataFeed.TICK_MS;

    /**
     * How long the metadata disk must stall before the node reports that it is not ready. Longer than a leader takes to
     * resign, so that a brief stall of shared storage does not take every node out of service.
     */
    private static final long NOT_READY_STALL_MS = 5_000;

    private final int nodeId;
    private final MetadataRaft raft;
    private final ActiveController active;
    private final LeaderFailureDetector leaderDetector;
    private final List<BindableService> services;
    private final List<MetricGroup> metrics;
    private final ControllerBeans beans;
    private final CommittedMetadata metadata;

    private record MetricSources(CommittedMetadata metadata, ElectionCounts elections) {
        ClusterMetrics.Sources cluster(MetadataRaft raft, ActiveController active) {
            return new ClusterMetrics.Sources(raft::isLeader, raft::status, metadata::image, active::appliedByAll);
        }

        List<MetricGroup> metrics(MetadataRaft raft, ActiveController active) {
            ClusterMetrics cluster = new ClusterMetrics(cluster(raft, active));
            MetricGroup disk = readings -> readings.gauge(
                    "quorum_disk_stalled",
                    "1 while the metadata disk of this controller is stalled.",
                    raft.diskStalledMs() > 0 ? 1 : 0);
            MetricGroup probes = readings -> readings.gauge(
                    "broker_probe_timeout_seconds",
                    "The longest silence that this controller currently allows a broker.",
                    Map.of(),
                    active.probeTimeoutNanos() / 1e9);
            return List.of(cluster, elections, disk, probes);
        }
    }

    private ControllerRole(
            MetadataRaft raft,
            ActiveController active,
            LeaderFailureDetector leaderDetector,
            List<BindableService> services,
            MetricSources sources) {
        this.nodeId = raft.nodeId();
        this.raft = raft;
        this.active = active;
        this.leaderDetector = leaderDetector;
        this.services = services;
        this.metadata = sources.metadata();
        this.metrics = sources.metrics(raft, active);
        this.beans = new ControllerBeans(sources.cluster(raft, active), sources.elections(), raft::stats);
    }

    /**
     * Loads this node's stored metadata and joins the quorum.
     *
     * @param joinGate blocks until the node may join
     * @throws IOException if the storage or the Raft port is unusable
     */
    static ControllerRole start(
            NodeConfig config,
            Clock clock,
            NodeThreads threads,
            FatalFaultHandler faultHandler,
            NodeSecurity security,
            StaleMetadataCheck staleCheck,
            JoinGate joinGate)
            throws IOException {
        CommittedMetadata metadata = new CommittedMetadata();
        AtomicReference<MetadataRaft> raft = new AtomicReference<>();
        ControllerHints hints = hints(config, metadata, raft);
        RaftCommands commands = new RaftCommands(hints, COMMAND_TIMEOUT);
        ScheduledExecutorService controllerLoop = threads.single("controller");
        ScheduledExecutorService feedLoop = threads.single("metadata-feed");
        GrpcProber prober = new GrpcProber(security::openChannel);
        ExecutorService planner = threads.pool("controller-planner");
        var ports = new ActiveController.Ports(
                controllerLoop, planner, clock, commands, prober, metadata, hints, UUID::randomUUID, commands::resign);
        ActiveController active = new ActiveController(ports, settings(config), config.nodeId());
        Supplier<Map<Integer, String>> voters = () -> hints.endpoints(voterIds(raft));
        MetadataFeed feed = new MetadataFeed(FeedConfig.DEFAULT, feedLoop, () -> activeIfReady(raft, hints), voters);
        DecisionLog decisions = new DecisionLog();
        ElectionCounts elections = new ElectionCounts(() -> leads(raft));
        List.of(decisions, feed, active, elections).forEach(metadata::follow);
        QuorumDiscovery discovery = new QuorumDiscovery(config, clock, security::openChannel, voters);
        ExecutorService pool = threads.pool("quorum");
        ScheduledExecutorService timer = threads.single("quorum-timer");
        var leadership = new LeadershipNotifier(active, feed, () -> staleCheck.mayLead(metadata));
        var rejoin = new VoterRejoin(config, discovery, security);
        var registration = new ControllerRegistration(config, metadata, commands, security::openChannel);
        MetadataRaft member = MetadataRaft.start(
                rejoin.prepare(raftConfig(config)),
                new ControllerState(metadata, threads.latestOnly("metadata-digest")::execute),
                new RaftRuntime(pool, timer, faultHandler, leadership, Statvfs::inodesOf).withTls(security.raft()),
                joinGate);
        raft.set(member);
        active.whenBrokerIsAhead(broker -> staleCheck.onBrokerAhead(member, metadata, discovery, broker));
        rejoin.onStarted(member, threads, faultHandler);
        Runnable check = () -> stopIfSuperseded(discovery, member, metadata, faultHandler);
        every(SUPERSEDED_CHECK_MS, timer, () -> pool.execute(check));
        commands.attach(member);
        every(ControllerRegistration.POLL_MS, timer, () -> registration.poll(member));
        var leaderDetector = new LeaderFailureDetector(
                clock, hints, new LocalCandidate(member, active), prober, security::openChannel);
        new ControllerTicker(controllerLoop, threads.single("leader-watch"), active, member, leaderDetector).start();
        every(FEED_TICK_MS, feedLoop, feed::tick);
        QuorumDescription description = new QuorumDescription(config.nodeId(), metadata, member::status, hints);
        var origin = new ControllerService.Origin(clock, UUID::randomUUID);
        return new ControllerRole(
                member,
                active,
                leaderDetector,
                List.of(
                        new ControllerService(commands, active, description, topicDefaults(config), origin),
                        quorumService(config, member, metadata, hints, security, feed, staleCheck),
                        new MetadataFeedService(feed, member::isVoter),
                        new ExplanationService(decisions, member::isLeader, hints)),
                new MetricSources(metadata, elections));
    }

    private static ControllerHints hints(
            NodeConfig config, CommittedMetadata metadata, AtomicReference<MetadataRaft> raft) {
        return new ControllerHints(
                knownControllers(config), metadata::image, () -> leader(raft), node -> joined(raft, node));
    }

    private static void every(long delayMs, ScheduledExecutorService loop, Runnable task) {
        var unused = loop.scheduleWithFixedDelay(task, delayMs, delayMs, TimeUnit.MILLISECONDS);
    }

    /**
     * The active controller to announce in the metadata feed. Empty while this node has no leader or is catching up,
     * because brokers derive their own readiness from the feed.
     */
    private static Optional<Location> activeIfReady(AtomicReference<MetadataRaft> raft, ControllerHints hints) {
        return ready(raft) ? hints.active() : Optional.empty();
    }

    private static ControllerSettings settings(NodeConfig config) throws IOException {
        var statics = new StaticConfigs(config);
        return new ControllerSettings(
                config.clusterId(),
                LivenessConfig.ofMs(
                        config.replication().sessionTimeoutMs(),
                        config.replication().probeTimeoutMs()),
                statics.forController(),
                new LeaderBalancing(
                        config.balancing().enabled(),
                        config.balancing().intervalSeconds(),
                        config.balancing().imbalancePercentMax()),
                StorageBootstrap.initialUsers(config),
                statics.report());
    }

    private static QuorumService quorumService(
            NodeConfig config,
            MetadataRaft member,
            CommittedMetadata metadata,
            ControllerHints hints,
            NodeSecurity security,
            MetadataFeed feed,
            StaleMetadataCheck staleCheck) {
        return new QuorumService(
                new IntroduceHandler(
                        new IntroduceHandler.Self(
                                config.clusterId(),
                                config.nodeId(),
                                config.raftEndpoint(),
                                member.quorumId(),
                                new StaticConfigs(config).report()),
                        metadata,
                        member::status,
                        member::hasLog),
                new QuorumChanges(
                        member,
                        hints,
                        new GrpcIntroduceClient(security::openChannel, config.clusterId(), config.nodeId()),
                        () -> metadata.image().featureLevel(),
                        feed::controllerChanged),
                request -> staleCheck.onHaltRequest(member, metadata, request));
    }

    private static void stopIfSuperseded(
            QuorumDiscovery discovery,
            MetadataRaft member,
            CommittedMetadata metadata,
            FatalFaultHandler faultHandler) {
        try {
            discovery
                    .checkSuperseded(member.quorumId(), metadata.image().revision())
                    .ifPresent(faultHandler::stop);
        } catch (IOException e) {
            LOG.warn("could not determine whether the quorum was recovered without this node: {}", e.getMessage());
        }
    }

    /** Lets the failure detector start an election on this node. */
    private record LocalCandidate(MetadataRaft member, ActiveController active)
            implements LeaderFailureDetector.Candidate {
        @Override
        public boolean isFollower() {
            return member.isVoter() && !member.isLeader();
        }

        @Override
        public int electionRank(int leader) {
            return member.electionRank(leader);
        }

        @Override
        public boolean startElection(int leader) {
            return member.startElection(leader);
        }

        @Override
        public boolean isSilent(int leader) {
            return active.suspects(leader);
        }

        @Override
        public boolean startPreVote(int leader) {
            return member.startPreVote(leader);
        }
    }

    /** Notifies the active controller and the feed's subscribers when the quorum's leadership changes. */
    private record LeadershipNotifier(ActiveController active, MetadataFeed feed, BooleanSupplier mayLead)
            implements LeadershipListener {
        @Override
        public void leaderReady(long term) {
            if (mayLead.getAsBoolean()) {
                active.leaderReady(term);
                feed.controllerChanged();
            }
        }

        @Override
        public void notLeader() {
            active.notLeader();
            feed.controllerChanged();
        }
    }

    /**
     * The INTERNAL listeners that the config maps unambiguously to a node id: this node's, and that of each voter alone
     * on its host. A wrong redirect hint could send brokers in a loop; a missing one costs only a retry.
     */
    private static Map<Integer, Endpoint> knownControllers(NodeConfig config) {
        Map<Integer, Endpoint> known = new TreeMap<>();
        Map<Integer, Endpoint> voters = config.quorum().voters();
        List<Endpoint> controllers = config.quorum().controllers();
        voters.forEach((id, voter) -> {
            List<Endpoint> onSameHost = controllers.stream()
                    .filter(one -> one.host().equals(voter.host()))
                    .toList();
            long sharing = voters.values().stream()
                    .filter(one -> one.host().equals(voter.host()))
                    .count();
            if (onSameHost.size() == 1 && sharing == 1) {
                known.put(id, onSameHost.get(0));
            }
        });
        Endpoint own = config.listeners().advertised().get(BrokerRegistration.INTERNAL_LISTENER);
        if (own != null) {
            known.put(config.nodeId(), own);
        }
        return known;
    }

    private static OptionalInt leader(AtomicReference<MetadataRaft> raft) {
        MetadataRaft member = raft.get();
        return member == null ? OptionalInt.empty() : member.leader();
    }

    private static Optional<Endpoint> joined(AtomicReference<MetadataRaft> raft, int node) {
        MetadataRaft member = raft.get();
        return member == null ? Optional.empty() : member.internalEndpoint(node).map(Endpoint::parse);
    }

    private static List<Integer> voterIds(AtomicReference<MetadataRaft> raft) {
        MetadataRaft member = raft.get();
        return member == null ? List.of() : member.voterIds();
    }

    private static boolean leads(AtomicReference<MetadataRaft> raft) {
        MetadataRaft member = raft.get();
        return member != null && member.isLeader();
    }

    private static boolean ready(AtomicReference<MetadataRaft> raft) {
        MetadataRaft member = raft.get();
        return member != null && member.isReady();
    }

    private static TopicDefaults topicDefaults(NodeConfig config) {
        NodeConfig.TopicDefaults defaults = config.topicDefaults();
        return TopicDefaults.newBuilder()
                .setPartitions(defaults.partitions())
                .setReplicationFactor(defaults.replicationFactor())
                .putAllConfigs(defaults.configs())
                .build();
    }

    private static RaftConfig raftConfig(NodeConfig config) {
        NodeConfig.Quorum quorum = config.quorum();
        List<Voter> voters = quorum.voters().entrySet().stream()
                .map(voter -> new Voter(
                        voter.getKey(),
                        voter.getValue().host(),
                        voter.getValue().port()))
                .toList();
        Endpoint listener = config.raftListener();
        return new RaftConfig(
                new NodeIdentity(config.clusterId(), config.nodeId(), NodeIdentity.initialQuorumId(config.clusterId())),
                new InetSocketAddress(listener.host(), listener.port()),
                voters,
                quorum.metadataDir(),
                new RaftTuning(
                        new ElectionTiming(quorum.electionTimeoutMs(), 2 * quorum.electionTimeoutMs()),
                        SnapshotPolicy.defaults(),
                        quorum.freeBytesMin()));
    }

    /** Empty unless this voter knows a leader and has nearly caught up with the commit index. */
    public Optional<MetadataImage> currentImage() {
        return raft.isReady() ? Optional.of(metadata.image()) : Optional.empty();
    }

    /** The services for the INTERNAL listener. */
    public List<BindableService> services() {
        return services;
    }

    public List<MetricGroup> metrics() {
        return metrics;
    }

    public ControllerBeans beans() {
        return beans;
    }

    /** Ready once this voter knows a leader and has nearly caught up, unless its disk is stalled. */
    public Health.Role health() {
        QuorumStatus status = raft.statusWithoutMembers();
        String notReadyReason = raft.isReady()
                ? ""
                : status.leader().isEmpty()
                        ? "no active controller is known: a majority of the voters must be running and able to"
                                + " reach each other"
                        : "applying committed metadata log entries";
        long stalledMs = raft.diskStalledMs();
        if (stalledMs >= NOT_READY_STALL_MS) {
            notReadyReason =
                    "the disk of metadata.log.dir is stalled: an fsync has been pending for " + stalledMs + " ms";
        }
        Map<String, Long> details = new LinkedHashMap<>();
        details.put("activeController", (long) status.leader().orElse(-1));
        details.put("term", status.term());
        details.put("committedIndex", status.commitIndex());
        details.put("appliedIndex", status.appliedIndex());
        return new Health.Role("controller", notReadyReason, details);
    }

    /** Transfers quorum leadership to the most caught-up voter, so that shutdown does not cost an election timeout. */
    public void stepDown() {
        if (!raft.isLeader()) {
            return;
        }
        raft.status().voters().stream()
                .filter(member -> member.voter().id() != nodeId && member.matchIndex() >= 0)
                .max((one, other) -> Long.compare(one.matchIndex(), other.matchIndex()))
                .ifPresent(next -> transferTo(next.voter().id()));
    }

    private void transferTo(int next) {
        try {
            QuorumChange change =
                    raft.transferLeadership(next, TRANSFER_TIMEOUT).join();
            if (change.succeeded()) {
                LOG.info("node {} is the active controller now", next);
            } else {
                LOG.info("controller leadership transfer failed: {}", change.detail());
            }
        } catch (CompletionException e) {
            LOG.warn(
                    "controller leadership transfer to node {} failed; the quorum will elect a new leader",
                    next,
                    e.getCause());
        }
    }

    /** Ends the brokers' heartbeat streams. Call before the listeners close. */
    public void endStreams() {
        active.close();
    }

    @Override
    public void close() {
        leaderDetector.close();
        raft.close();
    }
}
