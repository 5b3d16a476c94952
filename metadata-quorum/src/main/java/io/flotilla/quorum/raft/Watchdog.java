package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.quorum.raft.network.PeerReconnects;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodic checks and maintenance that Ratis does not do itself. Runs on the runtime's timer and never blocks it. */
final class Watchdog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);
    private static final String CLOSED_ITSELF =
            "The Raft group of this node closed itself, because its log failed. Free space and check the disk of"
                    + " metadata.log.dir, then restart this node.";
    private static final String REMOVED =
            "This node was removed from the metadata quorum. Remove controller from process.roles"
                    + " before restarting it. To add it again, empty its metadata directory and start it"
                    + " without controller.quorum.voters.";
    private static final String CANNOT_VOTE =
            "This node is the only voter, and cannot store its vote. Free space in metadata.log.dir, then restart it. ";
    private static final int CANDIDATE_CHECKS_MAX = 20;
    private static final long PERIOD_MS = 250;
    private static final int DEAD_CHECKS_MAX = 2;
    private static final Duration NO_OP_TIMEOUT = Duration.ofSeconds(5);

    /** While space is low, an early snapshot is considered once in this many checks. */
    private static final int SAVING_CHECKS = 20;

    /** Silent voters are probed once in this many checks. */
    private static final int RECONNECT_CHECKS = 4;

    private final RaftNode node;
    private final PeerReconnects reconnects;
    private final FreeSpace space;
    private final DiskMonitor disk;
    private final Consumer<Duration> commitNoOp;
    private final RaftRuntime runtime;
    private final RaftTuning tuning;
    private @Nullable ScheduledFuture<?> checks;
    private @Nullable ScheduledFuture<?> snapshots;

    /** Followers that missed two heartbeats in a row, and perhaps restarted meanwhile. Timer only. */
    private final Set<Integer> unresponsive = new HashSet<>();

    /** Whether this node has been a voter since it started. Timer only. */
    private boolean wasVoter;

    /** Number of checks since Ratis closed the group. Timer only. */
    private int deadChecks;

    /** Number of checks since disk space became low. Timer only. */
    private int shortChecks;

    private int connectionChecks;

    /** Number of checks that found the only voter a candidate, and the last shortage during them. Timer only. */
    private int candidateChecks;

    private String candidateShortage = "";

    Watchdog(
            RaftNode node,
            FreeSpace space,
            DiskMonitor disk,
            Consumer<Duration> commitNoOp,
            RaftRuntime runtime,
            RaftTuning tuning) {
        this.node = node;
        this.space = space;
        this.disk = disk;
        this.reconnects = new PeerReconnects(
                runtime.pool(), PeerReconnects::isReachable, PeerReconnects::resolve, node::reconnect);
        this.commitNoOp = commitNoOp;
        this.runtime = runtime;
        this.tuning = tuning;
    }

    void start() {
        wasVoter = node.isVoter(); // it may be removed before the first check
        long intervalMs = tuning.snapshots().intervalMs();
        checks = runtime.timer().scheduleWithFixedDelay(this::check, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);
        snapshots = runtime.timer()
                .scheduleWithFixedDelay(
                        () -> requestSnapshot(node::requestSnapshotIfChanged),
                        intervalMs,
                        intervalMs,
                        TimeUnit.MILLISECONDS);
    }

    private void check() {
        try {
            stopIfDivisionDied();
            node.verifyLeadership();
            node.adjustElectionTimeout();
            node.updateAddresses();
            disk.tick(() -> commitNoOp.accept(NO_OP_TIMEOUT));
            if (!node.isAlone()) {
                appendNoOpForReturnedFollowers();
                checkConnections();
            }
            stopIfElectionFailed();
            saveSpace();
            if (node.hasPreparedSnapshot()) { // Ratis drops a request that arrives while it handles the previous one
                requestSnapshot(node::requestSnapshot);
            }
        } catch (RuntimeException e) {
            LOG.warn("Raft group health check failed and will be retried", e);
        }
    }

    /** Stops the node if Ratis closed the group by itself: after a removal, a disk error or a failed apply. */
    private void stopIfDivisionDied() {
        LifeCycle.State state = node.lifeCycle();
        if (!state.isClosingOrClosed() && state != LifeCycle.State.EXCEPTION) {
            wasVoter |= node.isVoter();
        } else if (deadChecks++ >= DEAD_CHECKS_MAX) { // Ratis reports the reason only after closing
            close();
            if (wasVoter && node.wasRemoved()) {
                runtime.fatal().removed(REMOVED);
            } else {
                runtime.fatal()
                        .stop(
                                CLOSED_ITSELF
                                        + space.shortage().map(" "::concat).orElse(""),
                                new IllegalStateException("division " + state));
            }
        }
    }

    /**
     * An idle leader keeps its old match index for a follower that returns without its log. Appending a no-op makes it
     * detect the mismatch.
     */
    private void appendNoOpForReturnedFollowers() {
        if (!node.leads()) {
            unresponsive.clear();
            return;
        }
        boolean returned = false;
        for (MemberProgress member : node.status().members()) {
            long silenceMs = member.lastContactMs();
            if (silenceMs < 0 || silenceMs > tuning.election().timeoutMsMin()) {
                unresponsive.add(member.voter().id());
            } else {
                returned |= unresponsive.remove(member.voter().id());
            }
        }
        if (returned) {
            commitNoOp.accept(NO_OP_TIMEOUT);
        }
    }

    private void checkConnections() {
        if (++connectionChecks % RECONNECT_CHECKS != 0) {
            return;
        }
        QuorumStatus status = node.status();
        for (MemberProgress member : status.voters()) {
            if (member.voter().id() != node.id()) {
                boolean silent = status.leader().isEmpty()
                        || member.lastContactMs() > tuning.election().timeoutMsMax();
                reconnects.check(member.voter(), silent);
            }
        }
    }

    /** Ratis never repeats an election whose vote it could not write, and only another voter would end that. */
    private void stopIfElectionFailed() {
        if (!node.isSoleCandidate() || disk.stalledMs() > 0) {
            candidateChecks = 0;
            candidateShortage = "";
            return;
        }
        candidateShortage = space.shortage().orElse(candidateShortage);
        if (!candidateShortage.isEmpty() && ++candidateChecks == CANDIDATE_CHECKS_MAX) {
            runtime.fatal().stop(CANNOT_VOTE + candidateShortage, new IllegalStateException("the election failed"));
        }
    }

    private void saveSpace() {
        if (!space.isShort()) {
            shortChecks = 0;
            return;
        }
        if (shortChecks++ % SAVING_CHECKS == 0) {
            requestSnapshot(() -> node.requestSnapshotToFreeSpace(space)); // Ratis then purges the log
        }
    }

    /** Runs on the pool, and not during a disk stall: the request takes a Ratis lock that a blocked thread may hold. */
    private void requestSnapshot(Runnable request) {
        if (disk.stalledMs() == 0) {
            runtime.pool().execute(request);
        }
    }

    @Override
    public void close() {
        if (checks != null) {
            checks.cancel(false);
        }
        if (snapshots != null) {
            snapshots.cancel(false);
        }
    }
}
