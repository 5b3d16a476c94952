package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import java.util.concurrent.TimeUnit;

/**
 * Keeps local retention from deleting a tiered partition's records until this leader has verified the footer of their
 * object in the object store. Remote loop only.
 *
 * <p>Each object is verified once, when local retention first reaches it. All of its records are still local then, so a
 * missing or corrupt object can be uploaded again. Retention may delete the offsets below both {@link #checkedEnd} and
 * the first damaged object.
 */
final class DeletionCheck {
    /** A shorter failure of a lookup is normal while a coordinator moves or loads. */
    private static final long REPORTED_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

    private enum State {
        IDLE,
        /** Local retention waits, and the last check has failed or could not start. */
        DUE,
        /** From the wait for a permit to the response, or to the end of the backoff after a failure. */
        CHECKING
    }

    private final RemoteLogManager manager;
    private final TieredLeader leader;
    private final ManifestUpdater manifest;
    private final DamagedObjects damaged;
    private final Runnable onStep;
    private State state = State.IDLE;
    private long dueSinceNanos;

    /** Every object with local records below this was seen intact. Never decreases. */
    private long checkedEnd;

    DeletionCheck(
            RemoteLogManager manager,
            TieredLeader leader,
            ManifestUpdater manifest,
            DamagedObjects damaged,
            Runnable onStep) {
        this.manager = manager;
        this.leader = leader;
        this.manifest = manifest;
        this.damaged = damaged;
        this.onStep = onStep;
    }

    /** How long local retention has waited for the store. */
    long lagNanos() {
        return state == State.IDLE ? 0 : manager.clock.nanos() - dueSinceNanos;
    }

    void advance(CommittedLog log) {
        long firstDamaged = damaged.firstAfter(log.view().logStart());
        leader.permitDeletionBelow(Math.min(checkedEnd, firstDamaged));
        if (state == State.CHECKING) {
            return;
        }
        long from = Math.max(Math.max(checkedEnd, log.view().logStart()), manifest.targetStart());
        if (from
                >= Math.min(
                        firstDamaged, leader.retention(log.view(), log.tiered()).localStart(log.highWatermark()))) {
            state = State.IDLE;
            return;
        }
        if (state == State.IDLE) {
            dueSinceNanos = manager.clock.nanos();
        }
        state = State.CHECKING;
        manager.checks.acquire(() -> find(from));
    }

    private void find(long offset) {
        if (leader.isEnded()) {
            skip();
            return;
        }
        manager.whenDone(
                manager.find(leader, offset, 1),
                found -> found.stream()
                        .findFirst()
                        .flatMap(object -> manager.verifier(leader, object))
                        .ifPresentOrElse(this::check, this::skip),
                this::onFailed);
    }

    /** Until the next interval. */
    private void skip() {
        manager.checks.release();
        state = State.DUE;
    }

    private void check(ObjectVerifier verifier) {
        manager.whenDone(
                verifier.verifyFooter(),
                defect -> {
                    manager.checks.releaseAfterSuccess();
                    state = State.IDLE;
                    if (defect.isPresent()) {
                        damaged.add(verifier, defect.get());
                    } else {
                        checkedEnd = Math.max(checkedEnd, verifier.object().getNextOffset());
                    }
                    onStep.run();
                },
                this::onFailed);
    }

    private void onFailed(Throwable cause) {
        if (cause instanceof ObjectStoreException || lagNanos() > REPORTED_AFTER_NANOS) {
            manager.onFailure("check the uploaded records", leader, cause);
        }
        manager.checks.releaseAfterFailure(() -> {
            state = State.DUE;
            onStep.run();
        });
    }
}
