package io.flotilla.broker.request.api;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.metadata.AppliedMetadata;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.time.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Waits, within the caller's deadline, until this broker has applied a metadata revision, so that clients can read
 * their own writes. Thread-safe.
 */
public final class RevisionWaiter {
    /** Used if the caller has no deadline. */
    private static final long DEFAULT_TIMEOUT_NANOS = 30_000_000_000L;
    /** How long the response to a committed change may wait for this broker to apply the change. */
    private static final long COMMITTED_WAIT_NANOS = 2_000_000_000L;

    /** The wait ends 1/10 of the remaining time early, so that the error reaches the client before its deadline. */
    private static final int MARGIN_DIVISOR = 10;

    private static final long MARGIN_NANOS_MAX = 100_000_000L;

    private final AppliedMetadata metadata;
    private final ControlLoop loop;
    private final Clock clock;

    /** @param loop the metadata follower's loop */
    public RevisionWaiter(AppliedMetadata metadata, ControlLoop loop, Clock clock) {
        this.metadata = metadata;
        this.loop = loop;
        this.clock = clock;
    }

    /**
     * Completes with a metadata image of at least this revision. Cancel the future to stop waiting.
     *
     * @return fails with REQUEST_TIMED_OUT, NOT_APPLIED, at the caller's deadline, or after 30 s if it has none
     */
    public CompletableFuture<MetadataImage> await(long revision, CallContext caller) {
        CompletableFuture<MetadataImage> applied = metadata.reached(revision);
        endAfter(
                timeoutNanos(caller),
                applied,
                () -> applied.completeExceptionally(timedOut(revision).exception()));
        return applied;
    }

    /** Waits for at most 2 s, then returns the current image: a lagging broker must not fail a committed change. */
    public CompletableFuture<MetadataImage> awaitBestEffort(long revision, CallContext caller) {
        CompletableFuture<MetadataImage> applied = metadata.reached(revision);
        endAfter(
                Math.min(COMMITTED_WAIT_NANOS, timeoutNanos(caller)),
                applied,
                () -> applied.complete(metadata.image()));
        return applied;
    }

    /**
     * Applies a query to an image of at least this revision. Always waits for the first image, because an empty one
     * would describe a cluster without brokers. Cancel the result to stop waiting.
     */
    public <R> CompletableFuture<R> read(long minRevision, CallContext caller, Function<MetadataImage, R> query) {
        return CompletableFutures.transform(await(Math.max(1, minRevision), caller), query);
    }

    private void endAfter(long nanos, CompletableFuture<MetadataImage> applied, Runnable end) {
        if (!applied.isDone()) {
            ControlLoop.Timer timer = loop.after(nanos, end);
            var unused = applied.whenComplete((image, failure) -> timer.cancel());
        }
    }

    /** How long a wait may take, so that its error reaches the caller in time. */
    public long timeoutNanos(CallContext caller) {
        if (caller.deadlineNanos() == Long.MAX_VALUE) {
            return DEFAULT_TIMEOUT_NANOS;
        }
        long leftNanos = Math.max(0, caller.deadlineNanos() - clock.nanos());
        return leftNanos - Math.min(leftNanos / MARGIN_DIVISOR, MARGIN_NANOS_MAX);
    }

    private FlotillaError timedOut(long revision) {
        return FlotillaError.notApplied(
                ErrorCode.REQUEST_TIMED_OUT,
                "this broker has applied metadata revision " + metadata.image().revision() + " and has not yet reached "
                        + revision);
    }
}
