package io.flotilla.quorum.raft;

/**
 * The result of a voter change or a leadership transfer.
 *
 * @param detail a message for the operator
 */
public record QuorumChange(Verdict verdict, String detail) {

    public enum Verdict {
        /** The change was made. */
        DONE,
        /** The quorum was already in the requested state. */
        NOT_NEEDED,
        /** This node is not the leader; nothing changed. */
        NOT_LEADER,
        /** Another change is in progress. */
        PENDING,
        /** There is no such voter. */
        UNKNOWN_VOTER,
        /** Another voter has that id or endpoint. */
        DUPLICATE_VOTER,
        /** The change would endanger the quorum. */
        REFUSED,
        /** The change timed out; nothing changed. */
        FAILED,
        /** The outcome is unknown; retry on the current leader. */
        UNCERTAIN
    }

    /** False if the request should be retried on the current leader. */
    public boolean isFinal() {
        return verdict != Verdict.NOT_LEADER && verdict != Verdict.UNCERTAIN;
    }

    /** Whether the quorum is now in the requested state. */
    public boolean succeeded() {
        return verdict == Verdict.DONE || verdict == Verdict.NOT_NEEDED;
    }
}
