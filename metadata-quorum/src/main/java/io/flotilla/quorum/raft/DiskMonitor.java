package io.flotilla.quorum.raft;

import io.flotilla.quorum.liveness.DiskFailover;
import io.flotilla.quorum.liveness.DiskStall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the metadata disk and carries out what {@link DiskFailover} decides. {@link #tick} runs on the timer thread,
 * and neither touches the disk nor takes a Ratis lock. Any thread may call {@link #stalledMs}.
 */
final class DiskMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);

    private final Path directory;
    private final Path file;
    private final RaftNode node;
    private final FreeSpace space;
    private final RaftRuntime runtime;
    private final DiskStall stall;
    private final DiskFailover failover = new DiskFailover();
    private Future<?> probe = CompletableFuture.completedFuture(null);
    private volatile long stalledMs;

    DiskMonitor(Path directory, RaftNode node, FreeSpace space, RaftRuntime runtime) {
        this.directory = directory;
        this.file = directory.resolve("disk-probe");
        this.node = node;
        this.space = space;
        this.runtime = runtime;
        this.stall = new DiskStall(runtime.clock().nanos());
        try {
            Files.write(file, new byte[1]);
        } catch (IOException e) {
            LOG.warn("Cannot write {}; a hung metadata disk may go undetected until the next restart", file, e);
        }
    }

    void tick(Runnable appendNoOp) {
        long now = runtime.clock().nanos();
        if (stall.tick(!probe.isDone(), now)) {
            probe = runtime.pool().submit(this::probe);
        }
        report(stall.isStalled() ? TimeUnit.NANOSECONDS.toMillis(stall.pendingNanos()) : 0);
        Optional<DiskFailover.Leader> leader = node.asLeader();
        if (leader.isEmpty()) {
            if (stall.isStalled()) {
                node.abandonSubmissions("The metadata disk of this node is stalled, and it is not the leader.");
            }
            return;
        }
        DiskFailover.Action action = failover.tick(stall, leader.get(), now);
        if (action == DiskFailover.Action.APPEND_NO_OP) {
            appendNoOp.run();
        } else if (action == DiskFailover.Action.RESIGN && node.resign()) {
            LOG.warn(
                    "Stepping down as the active controller: the disk of {} has been stalled for {} ms, and the other"
                            + " voters' disks respond",
                    directory,
                    stalledMs);
        }
    }

    private void probe() {
        space.refresh();
        try {
            runtime.probeWriter().write(file);
        } catch (IOException e) {
            // An error is not a hang. If it affects the log, the next append stops the node.
            LOG.debug("Writing {} failed", file, e);
        }
    }

    private void report(long ms) {
        long before = stalledMs;
        stalledMs = ms;
        if (ms > 0 && before == 0) {
            LOG.warn("The metadata disk is stalled: an fsync in {} has been pending for {} ms", directory, ms);
        } else if (ms == 0 && before > 0) {
            LOG.info("The metadata disk recovered: an fsync in {} completed after {} ms", directory, before);
        }
    }

    /** How long the disk has been stalled; 0 if it is not. */
    long stalledMs() {
        return stalledMs;
    }
}
