package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.ShareErrors;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.coordinator.share.core.SharePages;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.retry.Backoff;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.WriteShareState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends a share partition's changes to its coordinator. One write is in flight, and later changes share the next. Loop
 * thread only.
 */
final class ShareStateWriter {

    private static final long NEVER = Long.MAX_VALUE;

    /** How long new locks and deferrable acknowledgements are held back, so that later changes share their write. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A share partition that is in use checks this often that it has not been fenced. */
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ShareContext context;
    private final SharePartition state;
    private final Consumer<FlotillaError> onFenced;

    /** The first is in flight, or waits for its retry. */
    private final Deque<WriteShareState.Builder> writes = new ArrayDeque<>();

    private List<Waiter> waitingForCurrent = new ArrayList<>();
    private List<Waiter> waitingForNext = new ArrayList<>();
    private final Backoff backoff = new Backoff(Backoff.FAST);
    private long lingerUntilNanos = NEVER;
    private long startedNanos;
    private boolean coordinatorFull;

    /** Whether the next write has a waiter that is not deferrable. */
    private boolean urgent;

    private record Waiter(Runnable onCommitted, Consumer<FlotillaError> onFailure) {}

    /** @param onFenced the state can no longer be written, and must be discarded */
    ShareStateWriter(ShareContext context, SharePartition state, Consumer<FlotillaError> onFenced) {
        this.context = context;
        this.state = state;
        this.onFenced = onFenced;
        this.startedNanos = context.ports.clock().nanos();
    }

    /** Runs one of the callbacks once all changes so far are durable, or the share partition is unloaded. */
    void afterCommit(Runnable onCommitted, Consumer<FlotillaError> onFailure) {
        afterCommit(onCommitted, onFailure, false);
    }

    void afterCommit(Runnable onCommitted, Consumer<FlotillaError> onFailure, boolean deferrable) {
        if (state.progress().hasChanges()) {
            urgent |= !deferrable;
            waitingForNext.add(new Waiter(onCommitted, onFailure));
        } else if (!writes.isEmpty()) {
            waitingForCurrent.add(new Waiter(onCommitted, onFailure));
        } else {
            onCommitted.run();
        }
    }

    /**
     * Starts a write if one is due. Returns when to call it again, in monotonic time; Long.MAX_VALUE if only after an
     * event.
     */
    long advance(long nowNanos, long lastUsedNanos) {
        if (!writes.isEmpty()) {
            return NEVER;
        }
        if (lingerUntilNanos == NEVER && state.progress().hasChanges()) {
            lingerUntilNanos = nowNanos + LINGER_NANOS;
        }
        long checkNanos = lastUsedNanos > startedNanos ? startedNanos + CHECK_NANOS : NEVER;
        long dueNanos = urgent ? nowNanos : Math.min(lingerUntilNanos, checkNanos);
        if (nowNanos < dueNanos) {
            return dueNanos;
        }
        writes.addAll(state.progress().takeWrites());
        waitingForCurrent = waitingForNext;
        waitingForNext = new ArrayList<>();
        lingerUntilNanos = NEVER;
        urgent = false;
        startedNanos = nowNanos;
        send();
        return NEVER;
    }

    private void send() {
        if (!context.isClosed()) {
            WriteShareState.Builder write = writes.element().setPartition(ShareGroups.message(context.id));
            int level = context.ports.image().get().featureLevel();
            if (level < FeatureRange.BOUND_QUEUES) {
                write.getProgressBuilder().clearUnreadable().clearKeepsFailed();
            }
            if (level < FeatureRange.MIRRORED_SHARE_STATE) {
                write.getProgressBuilder().clearClientWrites();
            }
            if (level < FeatureRange.JOB_CONTROL) {
                for (int i = 0; i < write.getPagesCount(); i++) {
                    write.setPages(i, SharePages.withoutExpiredLockIds(write.getPages(i)));
                }
            }
            context.then(
                    context.ports.coordinator().apply(context.request().setWrite(write)),
                    this::onWritten,
                    this::onFailure);
        }
    }

    private void onWritten(ShareResponse response) {
        writes.remove();
        backoff.reset();
        coordinatorFull = response.getWritten().getFull();
        if (writes.isEmpty()) {
            List<Waiter> committed = waitingForCurrent;
            waitingForCurrent = new ArrayList<>();
            committed.forEach(waiter -> waiter.onCommitted().run());
        } else {
            send();
        }
    }

    private void onFailure(FlotillaError error) {
        if (error.code().mayPass() && context.ports.clock().nanos() - startedNanos < TIMEOUT_NANOS) {
            context.loop.after(backoff.nextNanos(error), this::send);
        } else {
            onFenced.accept(ShareErrors.unloaded(error.message()));
        }
    }

    /** Whether a write has taken so long that another leader may have loaded the state. */
    boolean isStalled(long nowNanos) {
        return !writes.isEmpty() && nowNanos - startedNanos > STALLED_NANOS;
    }

    boolean isIdle() {
        return writes.isEmpty() && !state.progress().hasChanges();
    }

    boolean isCoordinatorFull() {
        return coordinatorFull;
    }

    void close(FlotillaError reason) {
        FlotillaError unknown = FlotillaError.unknown(reason.code(), reason.message());
        waitingForCurrent.forEach(waiter -> waiter.onFailure().accept(unknown));
        waitingForNext.forEach(waiter -> waiter.onFailure().accept(reason));
    }
}
