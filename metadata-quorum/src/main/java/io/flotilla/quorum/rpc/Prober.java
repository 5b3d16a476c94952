package io.flotilla.quorum.rpc;

import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.quorum.liveness.ProbeResult;
import java.util.concurrent.CompletableFuture;

/** Checks whether a broker's registered process is alive. Thread-safe. */
@FunctionalInterface
public interface Prober {
    /** Probes the broker's internal listener. The future never fails, and completes within about a second. */
    CompletableFuture<ProbeResult> probe(BrokerRegistration broker);

    /** Prepares for repeated probes of a broker, without blocking. The caller closes the result. */
    default Connection connect(BrokerRegistration broker) {
        return () -> probe(broker);
    }

    /** Probes one broker incarnation. */
    interface Connection extends AutoCloseable {
        /** The future never fails, but need not complete before the connection is closed. */
        CompletableFuture<ProbeResult> probe();

        @Override
        default void close() {}
    }

    /** Warms up without blocking, so that the first real probe is fast. */
    default void prepare() {}
}
