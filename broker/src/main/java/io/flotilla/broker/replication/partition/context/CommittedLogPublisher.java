package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.LogView;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a replica's committed log to other threads, and notifies them when its high watermark, log start offset,
 * manifest or leader epoch changes. A reader that calls {@link #watch} before {@link #current} misses no change. Only
 * the partition's loop publishes.
 */
public final class CommittedLogPublisher {
    private volatile @Nullable CommittedLog current;
    /** Null whenever {@link #current} is not. */
    private volatile @Nullable CommittedLog ofFollower;

    /** Null if there are none. Written under the lock. */
    private volatile @Nullable Set<Consumer<CommittedLogPublisher>> watchers;

    private volatile TieredLog tiered = TieredLog.NONE;

    /** In every role. Any thread. */
    public TieredLog tiered() {
        return tiered;
    }

    void setTiered(TieredLog updated) {
        tiered = updated;
    }

    /** Null unless this replica leads and its log is readable. Any thread. */
    public @Nullable CommittedLog current() {
        return current;
    }

    /** Null unless this replica is a follower that serves consumers. Any thread. */
    public @Nullable CommittedLog ofFollower() {
        return ofFollower;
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

    /** Notifies the watchers before it returns, so that a response sent afterwards cannot overtake the change. */
    public void publish(PartitionLog log, long highWatermark, int leaderEpoch) {
        LogView view = log.view();
        CommittedLog last = current;
        if (last == null || differs(last, view, highWatermark, leaderEpoch)) {
            ofFollower = null;
            current = CommittedLog.of(log, highWatermark, leaderEpoch, tiered);
            notifyWatchers();
        } else if (last.view() != view) {
            current = CommittedLog.of(log, highWatermark, leaderEpoch, tiered);
        }
    }

    /** As {@link #publish}, for a follower. */
    public void publishAsFollower(PartitionLog log, long highWatermark, int leaderEpoch) {
        LogView view = log.view();
        CommittedLog last = ofFollower;
        if (last == null || differs(last, view, highWatermark, leaderEpoch)) {
            current = null;
            ofFollower = CommittedLog.of(log, highWatermark, leaderEpoch, tiered);
            notifyWatchers();
        } else if (last.view() != view) {
            ofFollower = CommittedLog.of(log, highWatermark, leaderEpoch, tiered);
        }
    }

    private boolean differs(CommittedLog last, LogView view, long highWatermark, int leaderEpoch) {
        return last.highWatermark() != highWatermark
                || last.leaderEpoch() != leaderEpoch
                || !last.tiered().equals(tiered)
                || last.view().logStart() != view.logStart();
    }

    /** Clears the published log, so that fetches go through the partition's loop, and notifies the watchers. */
    public void withdraw() {
        if (current != null || ofFollower != null) {
            current = null;
            ofFollower = null;
            notifyWatchers();
        }
    }

    private void notifyWatchers() {
        if (watchers != null) {
            takeWatchers().forEach(watcher -> watcher.accept(this));
        }
    }

    private synchronized Set<Consumer<CommittedLogPublisher>> takeWatchers() {
        Set<Consumer<CommittedLogPublisher>> all = watchers;
        watchers = null;
        return all == null ? Set.of() : all;
    }
}
