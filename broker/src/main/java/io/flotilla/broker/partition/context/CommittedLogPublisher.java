package io.flotilla.broker.partition.context;

import io.flotilla.broker.log.segment.LogView;
import io.flotilla.broker.partition.request.CommittedLog;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a leader's committed log to other threads, and notifies them when its high watermark, log start offset or
 * leader epoch changes. A reader that calls {@link #watch} before {@link #current} misses no change. Only the
 * partition's loop publishes.
 */
public final class CommittedLogPublisher {
    private volatile @Nullable CommittedLog current;

    /** Null if there are none. Written under the lock. */
    private volatile @Nullable Set<Consumer<CommittedLogPublisher>> watchers;

    /** The watchers have not been notified of a change yet. */
    private boolean changed;

    /** Null unless this replica leads and its log is readable. Any thread. */
    public @Nullable CommittedLog current() {
        return current;
    }

    /** Calls the watcher once, on the loop, after the next change. It must not block. Any thread. */
    public synchronized void watch(Consumer<CommittedLogPublisher> watcher) {
        Set<Consumer<CommittedLogPublisher>> all = watchers;
        if (all == null) {
            all = new LinkedHashSet<>(2);
            watchers = all;
        }
        all.add(watcher);
    }

    /** A notification that has already begun still arrives. Any thread. */
    public synchronized void unwatch(Consumer<CommittedLogPublisher> watcher) {
        Set<Consumer<CommittedLogPublisher>> all = watchers;
        if (all != null && all.remove(watcher) && all.isEmpty()) {
            watchers = null;
        }
    }

    /** Takes effect for readers at once, and for watchers with {@link #notifyWatchers}. */
    public void publish(LogView view, long highWatermark, int leaderEpoch) {
        CommittedLog last = current;
        if (last == null || last.highWatermark() != highWatermark || last.leaderEpoch() != leaderEpoch) {
            changed = true;
        } else if (last.view() == view) {
            return;
        } else {
            changed |= last.view().logStart() != view.logStart();
        }
        current = new CommittedLog(view, highWatermark, leaderEpoch);
    }

    /** Sends readers to the loop, and notifies the watchers. */
    public void withdraw() {
        if (current != null) {
            current = null;
            changed = true;
            notifyWatchers();
        }
    }

    /** Does nothing unless there was a change since the last call. */
    public void notifyWatchers() {
        if (changed) {
            changed = false;
            if (watchers != null) {
                takeWatchers().forEach(watcher -> watcher.accept(this));
            }
        }
    }

    private synchronized Set<Consumer<CommittedLogPublisher>> takeWatchers() {
        Set<Consumer<CommittedLogPublisher>> all = watchers;
        watchers = null;
        return all == null ? Set.of() : all;
    }
}
