package io.flotilla.quorum.raft;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;

/**
 * What the process lends to the quorum; the process closes it after the quorum.
 *
 * @param pool may block: submissions wait in it until Raft has appended them, snapshots are written in it, and results
 *     and events are delivered in it. Never an event loop
 * @param timer runs short periodic checks and submission timeouts
 * @param fatal stops the process
 * @param leadership is told when this node begins and ceases to lead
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
