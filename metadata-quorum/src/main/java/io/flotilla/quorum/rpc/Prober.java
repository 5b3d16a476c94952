package io.flotilla.quorum.rpc;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.quorum.liveness.ProbeResult;
import java.util.concurrent.CompletableFuture;

/** Checks whether a broker's registered process is alive. Thread-safe. */
@FunctionalInterface
public interface Prober {
    /** Probes the broker's internal listener. The future never fails, and completes within about a second. */
    CompletableFuture<ProbeResult> probe(BrokerRegistration broker);

    /** Warms up without blocking, so that the first real probe is fast. */
    default void prepare() {}
}
