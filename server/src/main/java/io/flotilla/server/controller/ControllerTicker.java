package io.flotilla.server.controller;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.loop.ScheduledControlLoop;
import io.flotilla.quorum.raft.MetadataRaft;
import io.flotilla.quorum.rpc.ActiveController;
import io.flotilla.quorum.rpc.LeaderFailureDetector;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Drives a voter's failure detection from the controller's loop. Ends with its loops. */
final class ControllerTicker {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerTicker.class);
    private static final long WATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final ControlLoop loop;
    private final ControlLoop watchLoop;
    private final ActiveController active;
    private final MetadataRaft member;
    private final LeaderFailureDetector leaderDetector;

    /** Set on the controller's loop, and cleared on the watch's. */
    private volatile boolean watching;

    /** @param watchLoop runs the detector, which blocks on the disk to start an election */
    ControllerTicker(
            ScheduledExecutorService loop,
            ScheduledExecutorService watchLoop,
            ActiveController active,
            MetadataRaft member,
            LeaderFailureDetector leaderDetector) {
        this.loop = new ScheduledControlLoop(loop);
        this.watchLoop = new ScheduledControlLoop(watchLoop);
        this.active = active;
        this.member = member;
        this.leaderDetector = leaderDetector;
    }

    void start() {
        loop.execute(this::tick);
    }

    private void tick() {
        wakeWatchIfNeeded();
        active.tick();
        loop.execute(this::afterTick); // behind the controller's own task, which finds the silent nodes
    }

    private void afterTick() {
        var voters = member.voterIds();
        member.extendElectionTimeout(active.electionExtension(voters));
        wakeWatchIfNeeded();
        loop.after(TimeUnit.MILLISECONDS.toNanos(active.tickMs(voters)), this::tick);
    }

    private void wakeWatchIfNeeded() {
        runDetector(() -> {
            if (!watching && leaderDetector.needsTick()) {
                watching = true;
                watchLoop.execute(this::watch);
            }
        });
    }

    /** Has its own timer while there is work, because the controller's loop is busy after a failure. */
    private void watch() {
        runDetector(() -> {
            leaderDetector.tick();
            if (leaderDetector.needsTick()) {
                watchLoop.after(WATCH_NANOS, this::watch);
            } else {
                watching = false;
            }
        });
    }

    /** The detector only speeds up failover. If it fails, the election timeout still triggers an election. */
    private void runDetector(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            LOG.error(
                    "the active controller watch failed, which is a bug; failover now relies on the"
                            + " election timeout. Please report the stack trace below",
                    e);
            leaderDetector.close();
        }
    }
}
