package io.flotilla.quorum.raft;

/** Stops the process when continuing would harm the cluster. Called from any thread, possibly more than once. */
@FunctionalInterface
public interface FatalStop {

    /**
     * @param reason one sentence for the operator
     * @param cause what was thrown
     */
    void stop(String reason, Throwable cause);

    /**
     * Called when an operator has removed this node from the quorum; a graceful shutdown is enough.
     *
     * @param reason one sentence for the operator
     */
    default void removed(String reason) {
        stop(reason, new IllegalStateException("removed"));
    }
}
