package io.flotilla.client;

import io.flotilla.model.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A queue consumer's acknowledgements since its last poll or commit. The loop sends those that have lingered, and the
 * next commit still reports them. Thread-safe.
 */
final class UncommittedAcks {
    /** Lets short jobs share a request. A tenth of the shortest processing timeout. */
    private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Clock clock;
    private final List<QueueCommit> parts = new ArrayList<>();

    /** The last of the parts, unless the loop has taken it. */
    private @Nullable QueueCommit open;

    private long dueNanos;

    /** Outlasts a commit, so that a busy consumer does not wake the loop to set it again. */
    private boolean timerSet;

    UncommittedAcks(Clock clock) {
        this.clock = clock;
    }

    /** Returns whether the caller must wake the loop. */
    synchronized boolean add(QueueRecord record, AcknowledgeType type, @Nullable Duration delay, String reason) {
        if (open == null) {
            open = new QueueCommit();
            parts.add(open);
            dueNanos = clock.nanos() + LINGER_NANOS;
        }
        open.add(record, type, delay, reason);
        boolean wake = !timerSet;
        timerSet = true;
        return wake;
    }

    /** Returns the nanoseconds until the next call is due, or Long.MAX_VALUE. */
    synchronized long sendDue(long nowNanos, Consumer<QueueCommit> send) {
        if (timerSet && nowNanos < dueNanos) {
            return dueNanos - nowNanos;
        } else if (open != null) {
            send.accept(open);
            open = null;
        }
        timerSet = false;
        return Long.MAX_VALUE;
    }

    /** Removes all acknowledgements, sent or not, in order. */
    synchronized List<QueueCommit> take() {
        List<QueueCommit> taken = List.copyOf(parts);
        parts.clear();
        open = null;
        return taken;
    }
}
