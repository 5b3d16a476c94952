package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.SubmitOutcome.Reason;
import java.util.OptionalInt;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;

/** Maps Ratis's error replies to submission outcomes. */
final class Replies {

    private Replies() {}

    /**
     * An error reply completes a submission only if its command was never appended. Otherwise the log decides the
     * outcome: apply reports a success, and an error reply is ambiguous.
     */
    static void completeIfNotAppended(
            Submission submission, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
        Throwable error = failure != null ? JavaUtils.unwrapCompletionException(failure) : exceptionOf(reply);
        if (error != null) {
            submission.refuse(reason(error), leaderHint(error), String.valueOf(error.getMessage()));
        }
    }

    private static @Nullable Throwable exceptionOf(@Nullable RaftClientReply reply) {
        return reply == null ? null : reply.getException();
    }

    private static Reason reason(Throwable error) {
        if (error instanceof NotLeaderException || error instanceof LeaderSteppingDownException) {
            return Reason.NOT_LEADER;
        }
        if (error instanceof LeaderNotReadyException) {
            return Reason.NOT_READY;
        }
        if (error instanceof ResourceUnavailableException) {
            return Reason.OVERLOADED;
        }
        if (error instanceof ServerNotReadyException || error instanceof AlreadyClosedException) {
            return Reason.CLOSED;
        }
        return Reason.FAILED;
    }

    private static OptionalInt leaderHint(Throwable error) {
        if (error instanceof NotLeaderException notLeader && notLeader.getSuggestedLeader() != null) {
            return Peers.nodeId(notLeader.getSuggestedLeader().getId());
        }
        return OptionalInt.empty();
    }
}
