package io.flotilla.quorum.raft;

import java.io.IOException;

/** Delays joining the quorum, after the storage checks, until the node is allowed to join. */
@FunctionalInterface
public interface JoinGate {
    /** Joins without waiting. */
    JoinGate OPEN = () -> {};

    /**
     * Called once on the starting thread, before Ratis opens the storage. Until it returns, the node does not listen,
     * vote or start elections.
     *
     * @throws IOException if the node must not join; startup then fails
     */
    void await() throws IOException;
}
