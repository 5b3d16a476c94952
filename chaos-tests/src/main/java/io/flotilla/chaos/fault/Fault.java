package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import java.io.IOException;
import java.util.Set;

/** A kind of failure that a scenario injects. */
public interface Fault {
    /** Injects the fault into a healthy cluster, removes it, and returns when the cluster is healthy again. */
    void run(Nemesis nemesis) throws IOException, InterruptedException;

    /** How often even the shortest run must call {@link #run}. */
    default int minInjections() {
        return 1;
    }

    default Set<Capability> requires() {
        return Set.of();
    }
}
