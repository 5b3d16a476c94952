package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.SubmitOutcome.Reason;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;

/**
 * One pending command. An atomic transition decides whether Raft appends it or it is abandoned first, so a "not
 * applied" outcome is always certain.
 */
final class Submission {

    private enum Stage {
        /** Not appended yet. */
        WAITING,
        /** Appended to the leader's log; only applying the log reveals the outcome. */
        APPENDED,
        /** Will never be in the log. */
        ABANDONED
    }

    private final long callId;
    private final Executor delivery;
    private final LongConsumer onCompleted;
    private final CompletableFuture<SubmitOutcome> outcome = new CompletableFuture<>();
    private final AtomicReference<Stage> stage = new AtomicReference<>(Stage.WAITING);
    private final AtomicBoolean completed = new AtomicBoolean();
    private volatile Future<?> expiry = CompletableFuture.completedFuture(null);

    /** Term of the entry; meaningful once the stage is APPENDED, written before it. */
    private volatile long appendedTerm;

    Submission(long callId, Executor delivery, LongConsumer onCompleted) {
        this.callId = callId;
        this.delivery = delivery;
        this.onCompleted = onCompleted;
    }

    long callId() {
        return callId;
    }

    CompletableFuture<SubmitOutcome> outcome() {
        return outcome;
    }

    /** Sets the timeout task, which is cancelled once there is an outcome. */
    void expiresBy(Future<?> timer) {
        expiry = timer;
        if (completed.get()) {
            timer.cancel(false);
        }
    }

    /** Called before Raft appends the command in {@code term}. Returns false if it was abandoned. */
    boolean beginAppend(long term) {
        appendedTerm = term;
        return stage.compareAndSet(Stage.WAITING, Stage.APPENDED);
    }

    boolean isAbandoned() {
        return stage.get() == Stage.ABANDONED;
    }

    /** Whether the command went into the log in a term below {@code term}. */
    boolean appendedBefore(long term) {
        return stage.get() == Stage.APPENDED && appendedTerm < term;
    }

    /** Rejects the command and returns true, unless it was already appended or abandoned. */
    boolean refuse(Reason reason, OptionalInt leader, String detail) {
        if (!stage.compareAndSet(Stage.WAITING, Stage.ABANDONED)) {
            return false;
        }
        complete(new SubmitOutcome.Refused(reason, leader, detail));
        return true;
    }

    /** Completes with Refused if the command was not appended, and otherwise with Unknown. */
    void abandon(Reason reason, String detail) {
        if (!refuse(reason, OptionalInt.empty(), detail)) {
            complete(new SubmitOutcome.Unknown(detail));
        }
    }

    /** The first outcome wins. It is delivered on the pool, so that callbacks never run on the apply thread. */
    void complete(SubmitOutcome result) {
        if (!completed.compareAndSet(false, true)) {
            return;
        }
        onCompleted.accept(callId);
        expiry.cancel(false);
        try {
            delivery.execute(() -> outcome.complete(result));
        } catch (RejectedExecutionException poolIsClosed) {
            outcome.complete(result);
        }
    }
}
