package io.flotilla.sim.quorum;

import io.flotilla.quorum.raft.SubmitOutcome;
import io.flotilla.sim.world.OsProcess;
import java.util.concurrent.CompletableFuture;

/** A submitted command that awaits its outcome on the voter that accepted it. */
final class Submission {
    /** The command is not in the log, and may never be. */
    static final long NOWHERE = -1;

    private final OsProcess process;
    private final CompletableFuture<SubmitOutcome> outcome = new CompletableFuture<>();
    /** The index of its log entry. */
    private long index = NOWHERE;

    Submission(OsProcess process) {
        this.process = process;
    }

    CompletableFuture<SubmitOutcome> outcome() {
        return outcome;
    }

    long index() {
        return index;
    }

    void placedAt(long entry) {
        if (index == NOWHERE) {
            index = entry;
        }
    }

    boolean isDone() {
        return outcome.isDone();
    }

    /** Completes it asynchronously; the first outcome wins. */
    void end(SubmitOutcome how) {
        endAfter(process.delays().threadNanos(), how);
    }

    void endAfter(long nanos, SubmitOutcome how) {
        process.at(nanos, () -> outcome.complete(how));
    }
}
