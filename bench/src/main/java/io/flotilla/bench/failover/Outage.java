package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.time.Duration;

/** One fault of one node, while clients write. */
public final class Outage {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Longer than a session. Repeated shorter pauses look like garbage collection, and widen the node's timeout. */
    private static final Duration DURATION_MIN = Duration.ofSeconds(8);

    /** Writes count as resumed once the last confirmation is at most this old. */
    private static final double OPEN_MS_MAX = 500;

    private static final Clock CLOCK = new SystemClock();

    /** Clients that track the gaps between their confirmed writes. */
    public interface Clients {
        /** Resets the longest gap. */
        void watch() throws IOException;

        /** The longest time that a client has now been waiting. */
        double openMs() throws IOException;
    }

    interface Condition {
        boolean holds() throws IOException;
    }

    private Outage() {}

    /** Returns once the clients write again. The node stays down. */
    public static void cause(Cluster cluster, Fault fault, int node, Clients clients) throws IOException {
        clients.watch();
        fault.inject(cluster, node);
        Cluster.pause(DURATION_MIN);
        await("writes resume", () -> clients.openMs() <= OPEN_MS_MAX);
    }

    static void await(String what, Condition condition) throws IOException {
        long startNanos = CLOCK.nanos();
        while (!condition.holds()) {
            if (CLOCK.nanos() - startNanos > TIMEOUT.toNanos()) {
                throw new IOException("timed out after " + TIMEOUT.toSeconds() + " s waiting until " + what);
            }
            Cluster.pause(POLL);
        }
    }
}
