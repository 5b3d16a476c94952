package io.flotilla.quorum.raft;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.quorum.raft.network.RaftTls;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The executors and callbacks that the process provides; it closes them after the quorum.
 *
 * @param pool runs blocking submissions, snapshot writes and callbacks; never an event loop
 * @param timer runs short periodic checks and submission timeouts
 * @param fatal stops the process
 * @param leadership notified when this node gains or loses leadership
 */
public record RaftRuntime(
        ExecutorService pool,
        ScheduledExecutorService timer,
        FatalStop fatal,
        LeadershipListener leadership,
        Clock clock,
        ProbeWriter probeWriter,
        Optional<RaftTls> tls) {
    /** Without TLS. */
    public RaftRuntime(
            ExecutorService pool,
            ScheduledExecutorService timer,
            FatalStop fatal,
            LeadershipListener leadership,
            Clock clock,
            ProbeWriter probeWriter) {
        this(pool, timer, fatal, leadership, clock, probeWriter, Optional.empty());
    }

    /** With the machine's clock and disk. */
    public RaftRuntime(
            ExecutorService pool, ScheduledExecutorService timer, FatalStop fatal, LeadershipListener leadership) {
        this(pool, timer, fatal, leadership, new SystemClock(), ProbeWriter.FSYNC);
    }

    public RaftRuntime withTls(Optional<RaftTls> newTls) {
        return new RaftRuntime(pool, timer, fatal, leadership, clock, probeWriter, newTls);
    }
}
