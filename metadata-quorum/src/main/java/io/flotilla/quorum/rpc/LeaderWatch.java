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
 * <p>One loop ticks it. Any thread may close it, before the quorum is closed.
 */
public final class LeaderWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderWatch.class);

    private static final int PROOFS = 2;
    private static final long BETWEEN_PROOFS_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** An exiting process closes its connections before its listener, so an inconclusive probe is retried. */
    private static final long BETWEEN_LOOKS_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** By then the election timeout has expired. */
    private static final int LOOKS_MAX = 10;

    /** An election takes tens of milliseconds, and the next candidate must not disrupt it. */
    private static final long BETWEEN_CANDIDATES_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The local voter. */
    public interface Candidate {
        /** Whether this node is a voter and not the leader. */
        boolean isFollower();

        /** The number of voters that start an election before this one when {@code leader} fails. */
        int rankWithout(int leader);

        /** Starts an election unless the leader has changed, and returns whether it did. */
        boolean standWithout(int leader);
    }

    /** Opens the monitored connection, and probes whether an endpoint refuses connections. */
    record Eyes(Function<Endpoint, Line> lines, Function<Endpoint, CompletableFuture<Boolean>> refuses) {}

    private final Clock clock;
    private final ControllerLocator locator;
    private final Candidate candidate;
    private final Eyes eyes;

    /** This and the following fields are guarded by this. */
    private @Nullable Watched watched;

    private boolean closed;

    /**
     * @param locator where the active controller is, as this node knows it
     * @param channels opens a channel to an endpoint without blocking; the watch shuts it down
     */
    public LeaderWatch(
            Clock clock,
            ControllerLocator locator,
            Candidate candidate,
            GrpcProber prober,
            Function<Endpoint, ManagedChannel> channels) {
        this(clock, locator, candidate, new Eyes(endpoint -> new GrpcLine(channels.apply(endpoint)), prober::refuses));
    }

    LeaderWatch(Clock clock, ControllerLocator locator, Candidate candidate, Eyes eyes) {
        this.clock = clock;
        this.locator = locator;
        this.candidate = candidate;
        this.eyes = eyes;
    }

    /** The monitored leader and the state of its probes. */
    private static final class Watched {
        private final ControllerLocator.Location leader;
        private final Endpoint endpoint;
        private final Line line;

        private boolean wasUp;
        private boolean suspected;
        private int looksLeft;
        private int proofs;
        private long nextNanos;
        private @Nullable CompletableFuture<Boolean> look;

        private Watched(ControllerLocator.Location leader, Endpoint endpoint, Line line) {
            this.leader = leader;
            this.endpoint = endpoint;
            this.line = line;
        }
    }

    /** Call every few milliseconds. Blocks only to start an election, which Ratis persists. */
    public synchronized void tick() {
        Watched now = closed ? null : watch();
        if (now == null) {
            return;
        }
        if (now.line.isUp()) {
            now.wasUp = true;
            now.suspected = false;
        } else if (now.wasUp) {
            now.wasUp = false;
            suspect(now);
        }
        if (now.suspected) {
            investigate(now);
        }
    }

    /** Returns the leader to monitor; null if this node is the leader, is not a voter, or knows no leader. */
    private @Nullable Watched watch() {
        Optional<ControllerLocator.Location> leader = candidate.isFollower() ? locator.active() : Optional.empty();
        leader = leader.filter(location -> !location.endpoint().isEmpty());
        Watched present = watched;
        if (present != null && !leader.equals(Optional.of(present.leader))) {
            drop();
        }
        if (watched == null && leader.isPresent()) {
            Endpoint endpoint = Endpoint.parse(leader.get().endpoint());
            watched = new Watched(leader.get(), endpoint, eyes.lines().apply(endpoint));
        }
        return watched;
    }

    private void suspect(Watched now) {
        now.suspected = true;
        now.looksLeft = LOOKS_MAX;
        now.proofs = 0;
        now.nextNanos = clock.nanos();
        now.look = null;
    }

    private void investigate(Watched now) {
        CompletableFuture<Boolean> look = now.look;
        if (look != null && look.isDone()) {
            now.look = null;
            judge(now, look.join());
        } else if (look == null && clock.nanos() - now.nextNanos >= 0) {
            if (now.proofs < PROOFS) {
                now.look = eyes.refuses().apply(now.endpoint);
            } else {
                stand(now);
            }
        }
    }

    private void judge(Watched now, boolean refused) {
        now.looksLeft--;
        now.proofs = refused ? now.proofs + 1 : 0;
        if (now.proofs == PROOFS) {
            now.nextNanos = clock.nanos() + candidate.rankWithout(now.leader.nodeId()) * BETWEEN_CANDIDATES_NANOS;
        } else {
            now.nextNanos = clock.nanos() + (refused ? BETWEEN_PROOFS_NANOS : BETWEEN_LOOKS_NANOS);
            now.suspected = now.looksLeft > 0;
        }
    }

    private void stand(Watched now) {
        now.suspected = false;
        if (candidate.standWithout(now.leader.nodeId())) {
            LOG.info(
                    "node {}, the active controller, closed its connection and refuses new ones at {};"
                            + " starting an election",
                    now.leader.nodeId(),
                    now.endpoint);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        drop();
    }

    private void drop() {
        Watched present = watched;
        if (present != null) {
            present.line.close();
            watched = null;
        }
    }
}
