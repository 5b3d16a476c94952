package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.SubmitOutcome.Reason;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.jspecify.annotations.Nullable;

/**
 * The pending commands of this process.
 *
 * <p>Ratis also returns NotLeader for a command that is in its log and that the next leader may still commit, so the
 * outcome is taken from the local log instead. Either the entry is applied, or an entry of a later term is applied
 * first; then the command is lost, because terms never decrease along the log. This needs neither retries nor Ratis's
 * retry cache, whose entries expire.
 */
final class Submissions {

    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final Map<Long, Submission> pending = new ConcurrentHashMap<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Executor delivery;

    /** Highest term of an applied entry; touched by the apply thread only. */
    private long termApplied;

    Submissions(Executor delivery) {
        this.delivery = delivery;
    }

    ClientId clientId() {
        return clientId;
    }

    Submission open() {
        Submission submission = new Submission(callIds.getAndIncrement(), delivery, pending::remove);
        pending.put(submission.callId(), submission);
        if (closed.get()) {
            submission.abandon(Reason.CLOSED, "This node is shutting down.");
        }
        return submission;
    }

    /** Returns null if the request is not from this process or is no longer pending. */
    @Nullable
    Submission find(ClientId client, long callId) {
        return clientId.equals(client) ? pending.get(callId) : null;
    }

    /** Called when an entry of this term is applied: pending commands appended in earlier terms are lost. */
    void termReached(long term) {
        if (term <= termApplied) {
            return;
        }
        termApplied = term;
        for (Submission submission : List.copyOf(pending.values())) {
            if (submission.appendedBefore(term)) {
                submission.complete(new SubmitOutcome.Refused(
                        Reason.NOT_LEADER,
                        OptionalInt.empty(),
                        "The command was lost in a leader change; term " + term + " began without it."));
            }
        }
    }

    /** Called when the leader's snapshot is installed, which may or may not include the pending commands. */
    void snapshotInstalled(long term) {
        termApplied = term;
        for (Submission submission : List.copyOf(pending.values())) {
            if (submission.appendedBefore(term + 1)) {
                submission.complete(new SubmitOutcome.Unknown(
                        "This node skipped log entries by installing a snapshot of term " + term + "."));
            }
        }
    }

    /** Completes all pending commands and rejects later ones. */
    void close(String why) {
        closed.set(true);
        abandonAll(Reason.CLOSED, why);
    }

    /** Completes all pending commands: with Refused if they were not appended, and otherwise with Unknown. */
    void abandonAll(Reason reason, String why) {
        for (Submission submission : List.copyOf(pending.values())) {
            submission.abandon(reason, why);
        }
    }
}
