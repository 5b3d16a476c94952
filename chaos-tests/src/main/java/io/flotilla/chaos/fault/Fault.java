package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.Capability;
import java.io.IOException;
import java.util.Set;

/** A kind of failure that a scenario injects. */
public interface Fault {
    /** Injects the fault into a healthy cluster, removes it, and returns when the cluster is healthy again. */
    void run(Nemesis nemesis) throws IOException, InterruptedException;

    default Set<Capability> requires() {
        return Set.of();
    }
}
