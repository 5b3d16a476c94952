package io.flotilla.quorum.raft;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Submits commands to the replicated log through the local member. Thread-safe. */
public interface CommandLog {
    /**
     * Submits a command. The future never fails.
     *
     * @param command 1 to {@link MetadataRaft#COMMAND_BYTES_MAX} bytes; must not be modified afterwards
     * @param timeout on expiry the outcome is Refused if the command was not appended, and otherwise Unknown
     */
    CompletableFuture<SubmitOutcome> submit(byte[] command, Duration timeout);

    /** Whether this node is the leader and has applied all entries of earlier terms. */
    boolean isLeader();

    /**
     * Starts handing the leadership to another voter, without blocking. Returns false if none responds, or a handover
     * is already in progress.
     */
    boolean resign();

    /**
     * Returns a message for operators if the disk is low on space. Deferrable commands should then be rejected, because
     * a write to a full disk stops this node.
     */
    Optional<String> spaceShortage();
}
