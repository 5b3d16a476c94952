package io.flotilla.quorum.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.BootstrapCommand;
import io.flotilla.proto.internal.v1.BrokerToFence;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.FenceBrokersCommand;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.MoveReplicasCommand;
import io.flotilla.proto.internal.v1.ReplaceLeadersCommand;
import io.flotilla.proto.internal.v1.SetStaticConfigsCommand;
import io.flotilla.quorum.command.ImageDigest;
import io.flotilla.quorum.command.admin.AutoBalancer;
import io.flotilla.quorum.command.admin.LeaderBalancer;
import io.flotilla.quorum.command.broker.DegradedBrokers;
import io.flotilla.quorum.command.broker.FenceBrokers;
import io.flotilla.quorum.liveness.BrokerSessions;
import io.flotilla.quorum.liveness.ControllerReachability;
import io.flotilla.quorum.liveness.LivenessAction;
import io.flotilla.quorum.liveness.LivenessAction.Fence;
import io.flotilla.quorum.liveness.LivenessAction.Probe;
import io.flotilla.quorum.liveness.SilenceDetector;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One term of this node as the active controller: the broker sessions and the commands that they trigger. All of it is
 * soft state, discarded when the term ends. Owned by the active controller's loop.
 */
final class ControllerTerm {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerTerm.class);
    private static final long NANOS_PER_MS = 1_000_000;
    private static final long RETRY_NANOS = 200 * NANOS_PER_MS;
    private static final long MOVE_NANOS = 1_000 * NANOS_PER_MS;
    private static final String MOVES = "the automatic balancing";
    private static final String ELECTIONS = "the leader rebalance";

    /** Ticks come every 20 to 100 ms; a longer gap than this is a pause of the process. */
    private static final long TICK_NANOS_MAX = 250 * NANOS_PER_MS;

    private final ActiveController.Ports ports;
    private final ControllerSettings settings;
    private final long term;
    private final BrokerSessions sessions;
    private final BrokerStreams streams;
    private final ControllerReachability reachability;
    private final SilenceDetector silence;
    /** The purposes of the plans and commands in flight, so that none runs twice concurrently. */
    private final Set<String> inProgress = new TreeSet<>();

    private final AutoBalancer balancer = new AutoBalancer();
    private LeaderBalancing balancing;
    private LeaderBalancer leaderBalancer;
    private long bootstrapAtNanos;
    private long moveAtNanos;
    private long publishAtNanos;
    private long tickedAtNanos;
    private long balanceAtNanos;
    private long healthCheckAtNanos;
    private boolean ended;

    ControllerTerm(
            ActiveController.Ports ports,
            ControllerSettings settings,
            long term,
            ControllerReachability reachability,
            SilenceDetector silence) {
        this.ports = ports;
        this.settings = settings;
        this.term = term;
        this.sessions = new BrokerSessions(
                settings.liveness(), image().brokers().all(), ports.clock().nanos());
        this.streams = new BrokerStreams(ports.metadata(), sessions, this::submit);
        this.bootstrapAtNanos = ports.clock().nanos();
        this.publishAtNanos = bootstrapAtNanos;
        this.tickedAtNanos = bootstrapAtNanos;
        this.healthCheckAtNanos = bootstrapAtNanos;
        this.moveAtNanos = bootstrapAtNanos;
        this.balanceAtNanos = bootstrapAtNanos;
        this.balancing = settings.balancing().orThoseOf(image());
        this.leaderBalancer =
                new LeaderBalancer(balancing.imbalancePercentMax(), balancing.intervalSeconds(), balanceAtNanos);
        this.reachability = reachability;
        this.silence = silence;
        reachability.brokers(image().brokers().byId().keySet(), tickedAtNanos);
        reachability.reset(tickedAtNanos);
    }

    void tick() {
        long now = ports.clock().nanos();
        discountProcessPause(now);
        if (!image().bootstrapped() && now - bootstrapAtNanos >= 0) {
            bootstrapAtNanos = now + RETRY_NANOS;
            bootstrap();
        }
        publishStaticConfigs(now);
        if (now - balanceAtNanos >= 0 && !inProgress.contains(ELECTIONS)) {
            balanceAtNanos = now + MOVE_NANOS;
            balanceLeaders(now);
        }
        if (!checkReachability(now)) {
            return;
        }
        if (now - moveAtNanos >= 0 && !inProgress.contains(MOVES)) {
            moveAtNanos = now + MOVE_NANOS;
            plan(MOVES, () -> balancer.next(image(), now), command -> command.ifPresent(this::move));
        }
        FenceBrokersCommand.Builder fence = FenceBrokersCommand.newBuilder();
        if (now - healthCheckAtNanos >= 0) {
            healthCheckAtNanos = now + settings.liveness().repeatNanos();
            checkHealth();
        }
        for (LivenessAction action : sessions.due(silentBrokers(now), now)) {
            if (action instanceof Probe probe) {
                probe(probe);
            } else if (action instanceof Fence suspect) {
                fence.addBrokers(BrokerToFence.newBuilder()
                        .setBrokerId(suspect.brokerId())
                        .setBrokerEpoch(suspect.brokerEpoch())
                        .setReason(suspect.reason()));
            }
        }
        if (fence.getBrokersCount() > 0) {
            fence(fence);
        }
    }

    /**
     * Computes a result off the loop, where it would delay heartbeats, and uses it on the loop if the term has not
     * ended. Does nothing if a plan or command with the same purpose is in flight.
     */
    private <T> void plan(String purpose, Supplier<T> planner, Consumer<T> onPlanned) {
        if (!inProgress.add(purpose)) {
            return;
        }
        ports.planners().execute(() -> {
            try {
                T result = planner.get();
                ports.loop().execute(() -> {
                    inProgress.remove(purpose);
                    if (!ended) {
                        onPlanned.accept(result);
                    }
                });
            } catch (RuntimeException e) {
                ports.loop().execute(() -> inProgress.remove(purpose));
                LOG.error("{} failed", purpose, e);
            }
        });
    }

    private void checkHealth() {
        DegradedBrokers degraded = new DegradedBrokers(image(), streams.health());
        if (!degraded.isEmpty()) {
            plan("the search for stalled brokers", degraded::fencings, stalled -> {
                if (!stalled.isEmpty()) {
                    fence(FenceBrokersCommand.newBuilder().addAllBrokers(stalled));
                }
            });
            plan(
                    "the search for degraded leaders",
                    degraded::replacements,
                    found -> found.forEach(this::replaceLeaders));
        }
    }

    private void move(Command.Builder command) {
        MoveReplicasCommand step = command.getMoveReplicas();
        if (step.getMovesCount() > 0) {
            LOG.info("Reassigning {} partitions: {}", step.getMovesCount(), step.getReason());
        } else if (command.hasMoveReplicas()) {
            LOG.info("The rebalance is complete. Its cause: {}", step.getReason());
        } else if (!new DegradedBrokers(image(), streams.health()).isEmpty()) {
            return; // the election could undo a failover
        }
        submit(MOVES, command);
    }

    /** The suspects that may be fenced before their sessions expire. A mistake must not cause an unclean election. */
    private Map<Integer, Long> silentBrokers(long nowNanos) {
        Map<Integer, Long> silent = new TreeMap<>();
        silence.suspects(nowNanos).forEach((id, timeoutNanos) -> {
            if (FenceBrokers.risksUncleanElection(image(), id, other -> silence.isResponsive(other, nowNanos))) {
                LOG.info("Broker {} is silent, but keeps its session: fencing could cause an unclean election", id);
                silence.exempt(id, nowNanos);
            } else {
                silent.put(id, timeoutNanos);
            }
        });
        return silent;
    }

    private void replaceLeaders(int broker, ReplaceLeadersCommand command) {
        if (submit("the failover from broker " + broker, Command.newBuilder().setReplaceLeaders(command))) {
            LOG.warn("Electing new leaders for {} partitions: {}", command.getReplacementsCount(), command.getReason());
        }
    }

    /** Resigns if brokers cannot reach this controller. Returns whether silent brokers may be fenced now. */
    private boolean checkReachability(long nowNanos) {
        for (int id : reachability.dueProbes(nowNanos)) {
            image().brokers()
                    .broker(id)
                    .ifPresent(broker -> ports.prober()
                            .probe(broker)
                            .thenAccept(result -> ports.loop()
                                    .execute(() -> reachability.probed(
                                            id, result, ports.clock().nanos()))));
        }
        ControllerReachability.Verdict verdict = reachability.decide(nowNanos);
        if (verdict == ControllerReachability.Verdict.RESIGN && ports.resign().getAsBoolean()) {
            reachability.resignationStarted();
            LOG.warn("Stepping down as the active controller: most live brokers answer probes but send no heartbeats."
                    + " Check that they can connect to this node's INTERNAL listener");
        }
        return verdict == ControllerReachability.Verdict.FENCE;
    }

    private void fence(FenceBrokersCommand.Builder fence) {
        for (BrokerToFence broker : fence.getBrokersList()) {
            LOG.warn(
                    "fencing broker {} (epoch {}): {}",
                    broker.getBrokerId(),
                    broker.getBrokerEpoch(),
                    broker.getReason());
        }
        List<Integer> ids =
                fence.getBrokersList().stream().map(BrokerToFence::getBrokerId).toList();
        long sinceNanos = ports.clock().nanos();
        submit("the fencing of " + ids, Command.newBuilder().setFenceBrokers(fence), () -> {
            if (fence.getBrokersList().stream().noneMatch(this::isFenced)) {
                return; // the brokers have registered again
            }
            int leaderless = image().topics().loads().leaderless();
            LOG.info(
                    "fenced {} after {} ms and elected new leaders where possible; {} partitions have no leader",
                    ids,
                    (ports.clock().nanos() - sinceNanos) / NANOS_PER_MS,
                    leaderless);
        });
    }

    private boolean isFenced(BrokerToFence broker) {
        return image().brokers()
                .broker(broker.getBrokerId())
                .filter(found -> found.fenced() && found.epoch() == broker.getBrokerEpoch())
                .isPresent();
    }

    /** Extends the sessions after a pause of this process, during which heartbeats were not read. */
    private void discountProcessPause(long nowNanos) {
        long excess = nowNanos - tickedAtNanos - TICK_NANOS_MAX;
        tickedAtNanos = nowNanos;
        if (excess > 0) {
            LOG.warn(
                    "this controller was paused for {} ms; extending broker sessions by {} ms",
                    (excess + TICK_NANOS_MAX) / NANOS_PER_MS,
                    excess / NANOS_PER_MS);
            sessions.discountPause(excess, nowNanos);
            reachability.discountPause(excess, nowNanos);
        }
    }

    private void bootstrap() {
        String clusterId = settings.clusterId().isEmpty() ? ports.ids().get().toString() : settings.clusterId();
        boolean sent = submit(
                "the cluster bootstrap",
                Command.newBuilder()
                        .setBootstrap(BootstrapCommand.newBuilder()
                                .setClusterId(clusterId)
                                .setHistoryId(ports.ids().get().toString())
                                .addAllCredentials(settings.initialUsers().stream()
                                        .map(SecurityMessages::toMessage)
                                        .toList())
                                .setStaticConfig(settings.report())
                                .setFeatureLevel(FeatureRange.CURRENT.max())));
        if (sent) {
            LOG.info(
                    "bootstrapping new cluster {} with {} SCRAM credentials",
                    clusterId,
                    settings.initialUsers().size());
        }
    }

    /** Replicates this controller's server.properties defaults, because decisions may read only replicated state. */
    private void publishStaticConfigs(long nowNanos) {
        Map<String, String> configs = new TreeMap<>(settings.staticConfigs());
        if (image().featureLevel() < FeatureRange.LARGE_BATCHES) { // older brokers do not cap message.max.bytes
            configs.replaceAll((key, value) -> TopicConfigKey.allowsLargeBatches(key, value)
                    ? Integer.toString(BatchLayout.BASE_ENTRY_BYTES)
                    : value);
        }
        Map<String, String> published = new TreeMap<>(image().brokerConfigs().of(BrokerConfigsImage.STATIC_CONTROLLER));
        if (ClusterSettings.isInForce(image())) {
            configs.keySet().retainAll(Set.of(BrokerConfigsImage.CONTROLLER_HEAP));
            published.keySet().retainAll(Set.of(BrokerConfigsImage.CONTROLLER_HEAP));
        }
        if (image().featureLevel() < FeatureRange.CLUSTER_DEFAULTS
                || published.equals(configs)
                || nowNanos - publishAtNanos < 0) {
            return;
        }
        publishAtNanos = nowNanos + RETRY_NANOS;
        submit(
                "publishing the static cluster defaults",
                Command.newBuilder()
                        .setSetStaticConfigs(
                                SetStaticConfigsCommand.newBuilder().putAllConfigs(configs)),
                () -> LOG.atLevel(published.isEmpty() ? Level.INFO : Level.WARN)
                        .log(
                                "Static cluster defaults changed from {} to {}, as set on this controller",
                                published,
                                configs));
    }

    private void balanceLeaders(long nowNanos) {
        LeaderBalancing current = settings.balancing().orThoseOf(image());
        if (!current.equals(balancing)) {
            balancing = current;
            leaderBalancer = new LeaderBalancer(current.imbalancePercentMax(), current.intervalSeconds(), nowNanos);
        }
        if (!balancing.enabled()) {
            return;
        }
        DegradedBrokers degraded = new DegradedBrokers(image(), streams.health());
        plan(ELECTIONS, () -> leaderBalancer.next(image(), degraded::isHealthy, nowNanos), elections -> {
            if (leaderBalancer.hasPending()) {
                balanceAtNanos = nowNanos;
            }
            elections.ifPresent(command -> {
                LOG.info(
                        "Electing the preferred leaders of {} partitions",
                        command.getAdminister().getElectLeaders().getTopicsCount());
                submit(ELECTIONS, command);
            });
        });
    }

    private void probe(Probe probe) {
        BrokerRegistration broker = image().brokers()
                .broker(probe.brokerId())
                .filter(known -> known.epoch() == probe.brokerEpoch())
                .orElse(null);
        if (broker == null) {
            return; // the broker has registered again and has a new session
        }
        ports.prober()
                .probe(broker)
                .thenAccept(result -> ports.loop().execute(() -> {
                    if (!ended) {
                        LOG.debug("probed broker {}: {}", probe.brokerId(), result.finding());
                        sessions.probed(
                                probe.brokerId(),
                                probe.brokerEpoch(),
                                result,
                                ports.clock().nanos());
                        tick();
                    }
                }));
    }

    /** Called after each metadata change. */
    void changed() {
        sessions.brokers(image().brokers().all(), ports.clock().nanos());
        reachability.brokers(image().brokers().byId().keySet(), ports.clock().nanos());
        streams.changed();
    }

    /** The lowest applied revision that unfenced brokers have reported; Long.MAX_VALUE if none has. */
    long appliedByAll() {
        return sessions.appliedByAll();
    }

    /** Makes every voter compare its image at this revision with the leader's. */
    void compare(MetadataImage image) {
        plan(
                "the metadata digest",
                () -> ImageDigest.comparison(image),
                command -> submit("the metadata digest comparison at revision " + image.revision(), command));
    }

    void heartbeat(HeartbeatCall call, HeartbeatRequest request) {
        reachability.heartbeat(request.getBrokerId(), ports.clock().nanos());
        boolean known = sessions.heartbeat(
                request.getBrokerId(),
                request.getBrokerEpoch(),
                request.getAppliedRevision(),
                ports.clock().nanos());
        if (known) {
            silence.heartbeat(request.getBrokerId(), ports.clock().nanos());
            streams.onHeartbeat(call, request);
        } else {
            streams.rejectUnknownEpoch(call, request);
        }
    }

    void streamClosed(HeartbeatCall call, boolean byPeer) {
        streams.closed(call).ifPresent(stream -> {
            LOG.info(
                    "the heartbeat stream of broker {} was closed{}",
                    stream.brokerId(),
                    byPeer ? " by the broker" : "");
            sessions.streamClosed(
                    stream.brokerId(),
                    stream.brokerEpoch(),
                    byPeer,
                    ports.clock().nanos());
            tick();
        });
    }

    void end(FlotillaError reason) {
        ended = true;
        streams.end(reason);
    }

    /** Submits a command in this term. Returns false if one with the same purpose is in flight. */
    private boolean submit(String purpose, Command.Builder command) {
        return submit(purpose, command, () -> {});
    }

    private boolean submit(String purpose, Command.Builder command, Runnable onDone) {
        if (!inProgress.add(purpose)) {
            return false;
        }
        command.setTerm(term).setNowMs(ports.clock().wallMs());
        ports.commands()
                .submit(command.build())
                .whenComplete((result, failure) -> ports.loop().execute(() -> {
                    inProgress.remove(purpose);
                    if (failure == null) {
                        onDone.run();
                    } else if (!ended) {
                        FlotillaError error = StatusErrors.ofFailure(failure);
                        // NOT_CONTROLLER is expected in a failover; the next controller repeats the decision.
                        LOG.atLevel(error.code() == ErrorCode.NOT_CONTROLLER ? Level.INFO : Level.WARN)
                                .log("{} failed: {}", purpose, error);
                    }
                }));
        return true;
    }

    private MetadataImage image() {
        return ports.metadata().image();
    }
}
