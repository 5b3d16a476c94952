package io.flotilla.quorum.feed;

import java.util.Optional;

/** Locates the active controller, as far as this node knows. Thread-safe and non-blocking. */
@FunctionalInterface
public interface ControllerLocator {
    Optional<Location> active();

    /**
     * A controller node.
     *
     * @param endpoint its internal listener as "host:port"; empty where unknown
     */
    record Location(int nodeId, String endpoint) {}
}
