package io.flotilla.quorum.rpc;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.RegisterBrokerRequest;
import io.flotilla.quorum.command.AppliedDelta;
import io.flotilla.quorum.command.DeltaListener;
import io.flotilla.quorum.command.ImageDigest;
import io.flotilla.quorum.command.broker.BrokerPosition;
import io.flotilla.quorum.command.decision.Elections;
import io.flotilla.quorum.command.decision.RiskyElection;
import io.flotilla.quorum.feed.CommittedMetadata;
import io.flotilla.quorum.liveness.ControllerReachability;
import io.flotilla.quorum.raft.LeadershipListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader-only part of the controller: broker sessions, probes and the commands that they trigger. Its state lasts
 * for one term, and its commands carry the term so that delayed ones are rejected. Only the periodic probes run on
 * every voter.
 *
 * <p>Thread-safe: the work runs on a serial loop. The process calls {@link #tick} every {@link #tickMs}, and closes
 * this before the server that carries the heartbeat streams.
 */
public final class ActiveController implements LeadershipListener, DeltaListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ActiveController.class);
    private static final int PARTITIONS_NAMED = 20;
    private static final int TICK_MS = 20;

    /** Well below the gap that {@link ControllerTerm} takes for a pause. */
    private static final int SINGLE_NODE_TICK_MS = 100;

    private final Ports ports;
    private final ControllerSettings settings;
    private final ControllerReachability reachability;
    private final BrokerMonitor monitor;
    /** Updated on each tick. */
    private volatile long appliedByAll = Long.MAX_VALUE;

    private volatile Consumer<BrokerPosition> brokerAhead = position -> {};

    private @Nullable ControllerTerm term;
    private boolean prepared;
    private boolean closed;

    /**
     * The controller's dependencies.
     *
     * @param loop runs one task at a time, in order, and never blocks for long
     * @param planners runs the tasks that may read every partition, one of each kind at a time
     * @param ids generates random ids
     * @param resign starts handing over to another voter; false if there is none
     */
    public record Ports(
            Executor loop,
            Executor planners,
            Clock clock,
            Commands commands,
            Prober prober,
            CommittedMetadata metadata,
            ControllerHints hints,
            Supplier<UUID> ids,
            BooleanSupplier resign) {}

    public ActiveController(Ports ports, ControllerSettings settings, int nodeId) {
        this.ports = ports;
        this.settings = settings;
        this.reachability = new ControllerReachability(settings.liveness());
        this.monitor = new BrokerMonitor(ports, settings.liveness(), nodeId);
    }

    @Override
    public void leaderReady(long newTerm) {
        onLoop(() -> {
            endTerm("a new controller term has started");
            if (!closed) {
                LOG.info(
                        "this node is the active controller of term {}, at revision {}",
                        newTerm,
                        ports.metadata().image().revision());
                term = new ControllerTerm(ports, settings, newTerm, reachability, monitor.detector());
                term.tick();
            }
        });
    }

    @Override
    public void notLeader() {
        onLoop(() -> {
            if (term != null) {
                LOG.info("this node is no longer the active controller");
            }
            endTerm("this node is no longer the active controller");
        });
    }

    @Override
    public void applied(AppliedDelta applied) {
        onLoop(() -> {
            reportLosses(applied.riskyElections());
            changed();
            if (term != null && ImageDigest.isDue(applied.image().revision())) {
                term.compare(applied.image());
            }
        });
    }

    @Override
    public void loaded(MetadataImage image) {
        onLoop(this::changed);
    }

    /** Logged on every voter, not only on the leader. */
    @Override
    public void differs(String difference) {
        LOG.error(difference);
    }

    /** The time until the next tick. A cluster of one running node has no failover to speed up. Thread-safe. */
    public int tickMs(List<Integer> voters) {
        var brokers = ports.metadata().image().brokers();
        boolean singleNode = voters.size() == 1 && brokers.byId().size() == 1 && brokers.eligible(voters.get(0));
        return singleNode ? SINGLE_NODE_TICK_MS : TICK_MS;
    }

    /** Runs the probes and fencings that are due. */
    public void tick() {
        onLoop(() -> {
            if (!prepared) {
                prepared = true;
                ports.prober().prepare();
            }
            if (!closed) {
                monitor.tick();
            }
            if (term != null) {
                term.tick();
            }
            appliedByAll = term == null ? Long.MAX_VALUE : term.appliedByAll();
        });
    }

    /**
     * The lowest applied revision in the heartbeats of unfenced brokers. Long.MAX_VALUE if there are none, as on a node
     * that is not the active controller. Thread-safe.
     */
    public long appliedByAll() {
        return appliedByAll;
    }

    /** Whether the broker on that node has exceeded this voter's probe timeout. Thread-safe. */
    public boolean suspects(int nodeId) {
        return monitor.suspects(nodeId);
    }

    /** What recent delays of these voters add to the election timeout. Call on the controller's loop. */
    public Duration electionExtension(List<Integer> voters) {
        return Duration.ofNanos(
                monitor.detector().electionExtensionNanos(voters, ports.clock().nanos()));
    }

    /** This voter's longest current probe timeout, or the session timeout if it probes no broker. Thread-safe. */
    public long probeTimeoutNanos() {
        return monitor.timeoutNanos();
    }

    /**
     * The listener gets the position of a broker that is ahead of this node's metadata. It runs on the loop and must
     * not block.
     */
    public void whenBrokerIsAhead(Consumer<BrokerPosition> listener) {
        brokerAhead = listener;
    }

    /** Closes the heartbeat streams from this side, so that their end is not mistaken for a broker failure. */
    @Override
    public void close() {
        onLoop(() -> {
            closed = true;
            monitor.close();
            endTerm("this controller is shutting down");
        });
    }

    /** See {@link DuplicateBrokerCheck}. Empty on a node that is not active, whose metadata may be stale. */
    CompletionStage<Optional<FlotillaError>> findDuplicate(RegisterBrokerRequest request) {
        Supplier<MetadataImage> image =
                () -> term == null ? MetadataImage.EMPTY : ports.metadata().image();
        return CompletableFuture.supplyAsync(
                        () -> DuplicateBrokerCheck.run(image.get(), request, ports.prober()), ports.loop())
                .thenCompose(probed -> probed);
    }

    /**
     * Reports logs that the registered process wrote, and that are newer than the metadata. Rejecting them is not
     * enough: a broker that keeps restarting would be accepted once the revision has caught up.
     */
    void registering(RegisterBrokerRequest request) {
        onLoop(() -> {
            MetadataImage image = ports.metadata().image();
            BrokerPosition position = BrokerPosition.of(request);
            boolean ofRegistered = image.brokers()
                    .broker(request.getBrokerId())
                    .filter(broker -> broker.epoch() == position.epoch())
                    .filter(broker -> request.getLogDirsList().stream()
                            .anyMatch(directory ->
                                    directory.getIncarnationsList().contains(Ids.bytes(broker.incarnation()))))
                    .isPresent();
            if (term != null && ofRegistered && position.missingFrom(image).isPresent()) {
                brokerAhead.accept(position);
            }
        });
    }

    void heartbeat(HeartbeatCall call, HeartbeatRequest request) {
        onLoop(() -> {
            if (term == null) {
                call.refuse(ports.hints().notController("only the active controller accepts heartbeats"));
            } else {
                var position = new BrokerPosition(
                        request.getBrokerId(), request.getBrokerEpoch(), request.getAppliedRevision(), 0);
                MetadataImage image = ports.metadata().image();
                if (position.missingFrom(image).isPresent() && !isForeign(request, image)) {
                    brokerAhead.accept(position);
                }
                heartbeat(term, call, request);
            }
        });
    }

    /** Whether the broker belongs to another cluster, such as one that had these addresses before. */
    private static boolean isForeign(HeartbeatRequest request, MetadataImage image) {
        return !request.getClusterId().isEmpty() && !request.getClusterId().equals(image.clusterId());
    }

    private static void heartbeat(ControllerTerm term, HeartbeatCall call, HeartbeatRequest request) {
        try {
            term.heartbeat(call, request);
        } catch (IllegalArgumentException e) {
            call.refuse(FlotillaError.notApplied(
                    ErrorCode.INVALID_REQUEST, "the heartbeat is malformed: " + e.getMessage()));
        }
    }

    /** @param byPeer whether the broker's side ended the stream */
    void streamClosed(HeartbeatCall call, boolean byPeer) {
        onLoop(() -> {
            if (term != null) {
                term.streamClosed(call, byPeer);
            }
        });
    }

    /** Catches exceptions, so that a failed event does not stop later ones. */
    private void onLoop(Runnable event) {
        ports.loop().execute(() -> {
            try {
                event.run();
            } catch (RuntimeException e) {
                LOG.error("the active controller failed to process an event", e);
            }
        });
    }

    private void changed() {
        monitor.changed();
        if (term != null) {
            term.changed();
        }
    }

    private void endTerm(String why) {
        if (term != null) {
            ControllerTerm ended = term;
            term = null;
            ended.end(ports.hints().notController(why));
        }
    }

    /** Logs one line per topic, because one broker may win thousands of such elections. */
    private static void reportLosses(List<RiskyElection> elections) {
        Map<RiskyLeader, List<Integer>> partitions = new LinkedHashMap<>();
        for (RiskyElection risky : elections) {
            partitions
                    .computeIfAbsent(
                            new RiskyLeader(risky.topic(), risky.leader(), risky.election()), one -> new ArrayList<>())
                    .add(risky.partition().partition());
        }
        partitions.forEach((leader, numbers) -> LOG.error(
                "possible data loss: no complete replica remains for {} partition(s) of topic {}: {}{};"
                        + " broker {} was elected leader by {}",
                numbers.size(),
                leader.topic(),
                numbers.subList(0, Math.min(numbers.size(), PARTITIONS_NAMED)),
                numbers.size() > PARTITIONS_NAMED ? " and others" : "",
                leader.broker(),
                leader.election()));
    }

    private record RiskyLeader(String topic, int broker, Elections.Kind election) {}
}
