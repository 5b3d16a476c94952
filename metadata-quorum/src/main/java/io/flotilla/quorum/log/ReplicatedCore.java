package io.flotilla.quorum.log;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;

/**
 * A deterministic state machine: the same commands in the same order give the same state and replies on every node and
 * on every replay.
 *
 * <p>Owned by the log's single apply thread. Nothing to close.
 */
public interface ReplicatedCore {

    /**
     * Applies one committed command. A rejection is part of the reply. An exception means a broken invariant and stops
     * the node, because every replica would fail on the same entry.
     *
     * @param command the bytes as submitted, never empty
     * @param term the term of the entry; a command issued in another term must be rejected
     * @param index the position of the entry in the log; strictly increasing, with gaps
     * @return builds the reply; called only on the submitting node, before the next call to this object
     */
    Supplier<byte[]> apply(byte[] command, long term, long index);

    /** Captures the whole state as an immutable value, in constant time; it is written later by another thread. */
    CapturedState capture();

    /**
     * Replaces the whole state by a captured one.
     *
     * @throws IOException if the data is unreadable or invalid; the node then fails to start
     */
    void load(InputStream in) throws IOException;
}
