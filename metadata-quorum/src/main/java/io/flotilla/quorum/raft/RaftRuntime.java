package io.flotilla.quorum.raft;

import io.flotilla.model.disk.Inodes;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.quorum.raft.network.RaftTls;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/**
 * The executors and callbacks that the process provides; it closes them after the quorum.
 *
 * @param pool runs blocking submissions, snapshot writes and callbacks; never an event loop
 * @param timer runs short periodic checks and submission timeouts
 * @param fatal stops the process
 * @param leadership notified when this node gains or loses leadership
 * @param inodes counts those of a directory's file system; may block
 */
public record RaftRuntime(
        ExecutorService pool,
        ScheduledExecutorService timer,
        FatalStop fatal,
        LeadershipListener leadership,
        Clock clock,
        ProbeWriter probeWriter,
        Optional<RaftTls> tls,
        Function<Path, Inodes> inodes) {
    /** Without TLS, and without a count of inodes. */
    public RaftRuntime(
            ExecutorService pool,
            ScheduledExecutorService timer,
            FatalStop fatal,
            LeadershipListener leadership,
            Clock clock,
            ProbeWriter probeWriter) {
        this(pool, timer, fatal, leadership, clock, probeWriter, Optional.empty(), directory -> Inodes.UNLIMITED);
    }

    /** With the machine's clock and disk. */
    public RaftRuntime(
            ExecutorService pool, ScheduledExecutorService timer, FatalStop fatal, LeadershipListener leadership) {
        this(pool, timer, fatal, leadership, new SystemClock(), ProbeWriter.FSYNC);
    }

    /** As above, with a count of inodes. */
    public RaftRuntime(
            ExecutorService pool,
            ScheduledExecutorService timer,
            FatalStop fatal,
            LeadershipListener leadership,
            Function<Path, Inodes> inodes) {
        this(pool, timer, fatal, leadership, new SystemClock(), ProbeWriter.FSYNC, Optional.empty(), inodes);
    }

    public RaftRuntime withTls(Optional<RaftTls> newTls) {
        return new RaftRuntime(pool, timer, fatal, leadership, clock, probeWriter, newTls, inodes);
    }
}
