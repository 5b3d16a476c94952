package io.flotilla.quorum.rpc;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import io.flotilla.quorum.feed.ControllerLocator;
import io.grpc.ManagedChannel;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the death of the active controller's process sooner than Raft's election timeout, by the same evidence as for
 * brokers: a closed connection, then two refused ones. The voters then start elections, staggered by node id. Safety
 * does not depend on it: a false positive costs one term, and the election timeout covers the other failures.
 *
 * <p>A leader whose broker has fallen silent may be alive for the other voters, so that election has a pre-vote.
 *
 * <p>One thread at a time calls {@link #tick}. Any thread may close it, before the quorum is closed.
 */
public final class LeaderFailureDetector implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderFailureDetector.class);

    private static final int REFUSALS_NEEDED = 2;
    private static final long CONFIRM_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** An exiting process closes its connections before its listener, so an inconclusive probe is retried. */
    private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** After this many probes, Raft's election timeout has expired anyway. */
    private static final int PROBES_MAX = 10;

    /** An election takes tens of milliseconds, and the next candidate must not disrupt it. */
    private static final long RANK_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The local voter. */
    public interface Candidate {
        /** Whether this node is a voter and not the leader. */
        boolean isFollower();

        /** The number of voters that start an election before this one when {@code leader} fails. */
        int electionRank(int leader);

        /** Starts an election unless the leader has changed, and returns whether it did. */
        boolean startElection(int leader);

        /** Whether the leader's node is also a broker, and has exceeded this voter's probe timeout. */
        boolean isSilent(int leader);

        /** Starts an election with a pre-vote if Raft has not heard from the leader either; returns whether it did. */
        boolean startPreVote(int leader);
    }

    /** Opens the monitored connection, and probes whether an endpoint refuses connections. */
    record Network(
            Function<Endpoint, MonitoredConnection> connections,
            Function<Endpoint, CompletableFuture<Boolean>> refuses) {}

    private final Clock clock;
    private final ControllerLocator locator;
    private final Candidate candidate;
    private final Network network;

    /** This and the following fields are written under the lock of this. */
    private volatile @Nullable MonitoredLeader monitored;

    private volatile boolean closed;

    /**
     * @param locator where the active controller is, as this node knows it
     * @param channels opens a channel to an endpoint without blocking; the detector shuts it down
     */
    public LeaderFailureDetector(
            Clock clock,
            ControllerLocator locator,
            Candidate candidate,
            GrpcProber prober,
            Function<Endpoint, ManagedChannel> channels) {
        this(
                clock,
                locator,
                candidate,
                new Network(endpoint -> new GrpcMonitoredConnection(channels.apply(endpoint)), prober::refuses));
    }

    LeaderFailureDetector(Clock clock, ControllerLocator locator, Candidate candidate, Network network) {
        this.clock = clock;
        this.locator = locator;
        this.candidate = candidate;
        this.network = network;
    }

    /** The monitored leader and the state of its probes. */
    private static final class MonitoredLeader {
        private final ControllerLocator.Location leader;
        private final Endpoint endpoint;
        private final MonitoredConnection connection;

        /** Whether the last tick found it connected and not silent, so that no probe or election is pending. */
        private volatile boolean healthy;

        private boolean silent;
        private long preVoteAtNanos;
        private boolean wasUp;
        private boolean suspected;
        private int probesLeft;
        private int refusals;
        private long nextNanos;
        private @Nullable CompletableFuture<Boolean> probe;

        private MonitoredLeader(ControllerLocator.Location leader, Endpoint endpoint, MonitoredConnection connection) {
            this.leader = leader;
            this.endpoint = endpoint;
            this.connection = connection;
        }
    }

    /** Whether {@link #tick} has anything to do. Call every few milliseconds, on any thread; never blocks. */
    public boolean needsTick() {
        if (closed) {
            return false;
        }
        MonitoredLeader target = monitored;
        Optional<ControllerLocator.Location> leader = remoteLeader();
        if (target == null) {
            return leader.isPresent();
        }
        return !target.healthy
                || !leader.equals(Optional.of(target.leader))
                || !target.connection.isUp()
                || candidate.isSilent(target.leader.nodeId());
    }

    /** Blocks only to start an election, which Ratis persists. */
    public synchronized void tick() {
        MonitoredLeader target = closed ? null : leaderToMonitor();
        if (target == null) {
            return;
        }
        if (target.connection.isUp()) {
            target.wasUp = true;
            target.suspected = false;
        } else if (target.wasUp) {
            target.wasUp = false;
            suspect(target);
        }
        if (target.suspected) {
            advance(target);
        }
        checkSilence(target);
        target.healthy = target.wasUp && !target.silent;
    }

    private void checkSilence(MonitoredLeader target) {
        int leader = target.leader.nodeId();
        boolean wasSilent = target.silent;
        target.silent = candidate.isSilent(leader);
        if (target.silent && !wasSilent) {
            target.preVoteAtNanos = clock.nanos() + candidate.electionRank(leader) * RANK_DELAY_NANOS;
        }
        if (target.silent && clock.nanos() - target.preVoteAtNanos >= 0) {
            target.preVoteAtNanos = clock.nanos() + RANK_DELAY_NANOS;
            if (candidate.startPreVote(leader)) {
                LOG.info("node {}, the active controller, answers no probes; starting an election", leader);
            }
        }
    }

    /** Returns the leader to monitor; null if this node is the leader, is not a voter, or knows no leader. */
    private @Nullable MonitoredLeader leaderToMonitor() {
        Optional<ControllerLocator.Location> leader = remoteLeader();
        MonitoredLeader present = monitored;
        if (present != null && !leader.equals(Optional.of(present.leader))) {
            drop();
        }
        if (monitored == null && leader.isPresent()) {
            Endpoint endpoint = Endpoint.parse(leader.get().endpoint());
            monitored = new MonitoredLeader(
                    leader.get(), endpoint, network.connections().apply(endpoint));
        }
        return monitored;
    }

    private Optional<ControllerLocator.Location> remoteLeader() {
        return candidate.isFollower()
                ? locator.active().filter(location -> !location.endpoint().isEmpty())
                : Optional.empty();
    }

    private void suspect(MonitoredLeader target) {
        target.suspected = true;
        target.probesLeft = PROBES_MAX;
        target.refusals = 0;
        target.nextNanos = clock.nanos();
        target.probe = null;
    }

    private void advance(MonitoredLeader target) {
        CompletableFuture<Boolean> probe = target.probe;
        if (probe != null && probe.isDone()) {
            target.probe = null;
            onProbeResult(target, probe.join());
        } else if (probe == null && clock.nanos() - target.nextNanos >= 0) {
            if (target.refusals < REFUSALS_NEEDED) {
                target.probe = network.refuses().apply(target.endpoint);
            } else {
                elect(target);
            }
        }
    }

    private void onProbeResult(MonitoredLeader target, boolean refused) {
        target.probesLeft--;
        target.refusals = refused ? target.refusals + 1 : 0;
        if (target.refusals == REFUSALS_NEEDED) {
            target.nextNanos = clock.nanos() + candidate.electionRank(target.leader.nodeId()) * RANK_DELAY_NANOS;
        } else {
            target.nextNanos = clock.nanos() + (refused ? CONFIRM_INTERVAL_NANOS : PROBE_INTERVAL_NANOS);
            target.suspected = target.probesLeft > 0;
        }
    }

    private void elect(MonitoredLeader target) {
        target.suspected = false;
        if (candidate.startElection(target.leader.nodeId())) {
            LOG.info(
                    "node {}, the active controller, closed its connection and refuses new ones at {};"
                            + " starting an election",
                    target.leader.nodeId(),
                    target.endpoint);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        drop();
    }

    private void drop() {
        MonitoredLeader present = monitored;
        if (present != null) {
            present.connection.close();
            monitored = null;
        }
    }
}
