package io.flotilla.client;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Blocks the application thread until the loop signals it, a deadline passes or wakeup is called. */
final class Waits {
    /** Effectively infinite, yet small enough not to overflow a deadline. */
    private static final long NANOS_MAX = TimeUnit.DAYS.toNanos(365);

    private final ConsumerCore core;

    Waits(ConsumerCore core) {
        this.core = core;
    }

    long deadline(Duration timeout) {
        boolean endless = timeout.compareTo(Duration.ofNanos(NANOS_MAX)) > 0;
        return core.clock().nanos() + (endless ? NANOS_MAX : timeout.toNanos());
    }

    /** Nanoseconds until the deadline; 0 or less once it has passed. */
    long left(long deadline) {
        return deadline - core.clock().nanos();
    }

    void throwIfWokenUp() {
        if (core.buffer().takeWakeup()) {
            throw new WakeupException();
        }
    }

    /**
     * Waits for a fetch event or a signal from the loop.
     *
     * @throws WakeupException after wakeup, or on an interrupt, whose flag stays set
     */
    void forEvents(long nanos) {
        awaitOnce(nanos, true);
    }

    /** Like {@link #forEvents}, for a caller that leaves the fetch events in the buffer. */
    void forSignal(long nanos) {
        awaitOnce(nanos, false);
    }

    private void awaitOnce(long nanos, boolean orEvent) {
        core.throwIfCrashed();
        try {
            boolean woken = orEvent ? core.buffer().await(nanos) : core.buffer().await(() -> false, nanos);
            if (woken && !core.isCrashed()) {
                throw new WakeupException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new WakeupException();
        }
    }

    /**
     * Waits for a future that the loop completes before it signals.
     *
     * @throws WakeupException as {@link #forEvents}
     * @throws FlotillaException REQUEST_TIMED_OUT at the deadline, or the future's failure
     * @throws CommitFailedException if the future failed with it
     */
    <T> T forResult(CompletableFuture<T> future, long deadline, String what) {
        boolean done = await(future::isDone, deadline, false);
        if (!done) {
            throw FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, what + " timed out")
                    .exception();
        }
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof FlotillaException known) {
                throw new FlotillaException(known.error(), known);
            }
            if (e.getCause() instanceof CommitFailedException known) {
                throw new CommitFailedException(known.error());
            }
            throw e;
        }
    }

    /** Waits for a condition and returns whether it holds. Neither wakeup nor a crash of the loop makes it throw. */
    boolean forCondition(BooleanSupplier condition, long deadline) {
        return await(condition, deadline, true);
    }

    private boolean await(BooleanSupplier condition, long deadline, boolean ignoreWakeup) {
        try {
            while (!condition.getAsBoolean() && left(deadline) > 0) {
                if (ignoreWakeup && core.isCrashed()) {
                    return false;
                }
                core.throwIfCrashed();
                boolean woken = core.buffer().await(condition, left(deadline));
                if (woken && !ignoreWakeup && !core.isCrashed()) {
                    throw new WakeupException();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            if (!ignoreWakeup) {
                throw new WakeupException();
            }
        }
        return condition.getAsBoolean();
    }
}
