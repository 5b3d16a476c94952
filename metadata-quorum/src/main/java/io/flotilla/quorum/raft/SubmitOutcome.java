package io.flotilla.quorum.raft;

import java.util.OptionalInt;

/** The outcome of a submitted command: applied, certainly not applied, or unknown. */
public sealed interface SubmitOutcome {

    /** The command was committed and applied; the core's reply may still be a rejection. */
    final class Applied implements SubmitOutcome {
        private final byte[] reply;
        private final long term;
        private final long index;

        /** @param reply not copied; must not be modified */
        public Applied(byte[] reply, long term, long index) {
            this.reply = reply;
            this.term = term;
            this.index = index;
        }

        /** Not copied; must not be modified. */
        public byte[] reply() {
            return reply;
        }

        /** The term in which the command was appended. */
        public long term() {
            return term;
        }

        /** The position of the command in the log. */
        public long index() {
            return index;
        }

        @Override
        public String toString() {
            return "Applied[term=" + term + ", index=" + index + ", reply=" + reply.length + " bytes]";
        }
    }

    /**
     * The command was not applied and never will be.
     *
     * @param leader the node to retry on, if known
     */
    record Refused(Reason reason, OptionalInt leader, String detail) implements SubmitOutcome {}

    /** The command may or may not be applied, now or later; retry it only if it is idempotent. */
    record Unknown(String detail) implements SubmitOutcome {}

    /** Why a command was certainly not applied. */
    enum Reason {
        /** This node is not the leader. */
        NOT_LEADER,
        /** This node was elected and is still applying entries of earlier terms. */
        NOT_READY,
        /** Too many commands are waiting. */
        OVERLOADED,
        /** The command is larger than {@link MetadataRaft#COMMAND_BYTES_MAX}. */
        TOO_LARGE,
        /** The timeout expired before the command was appended. */
        TIMED_OUT,
        /** This node is shutting down. */
        CLOSED,
        /** Raft failed before it appended the command. */
        FAILED
    }
}
