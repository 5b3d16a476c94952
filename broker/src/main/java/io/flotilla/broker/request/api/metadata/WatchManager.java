package io.flotilla.broker.request.api.metadata;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.metadata.MetadataChange;
import io.flotilla.broker.membership.metadata.MetadataListener;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Streams this broker's metadata to watching clients. Runs on the metadata loop, as its last listener; any thread may
 * add a watch.
 */
public final class WatchManager implements MetadataListener {
    private static final long IDLE_NANOS = 3_000_000_000L;
    private static final int STEPS_MAX = 1_000;
    public static final int WATCHERS_MAX = 20_000;
    private static final long RETRY_AFTER_MS = 1_000;

    private final ControlLoop loop;
    private final IntSupplier controllerId;
    private final WatchHistory history = new WatchHistory(STEPS_MAX);
    private final Set<Watcher> watchers = new LinkedHashSet<>();
    private final long bytesMax;
    private long usedBytes;
    private volatile int count;
    private boolean idleScheduled;

    /**
     * @param loop the metadata follower's loop
     * @param controllerId node id of the active controller, -1 where unknown
     * @param networkMemoryBytes network.memory.max.bytes; all watches may keep a quarter as much
     */
    public WatchManager(ControlLoop loop, IntSupplier controllerId, long networkMemoryBytes) {
        this.loop = loop;
        this.controllerId = controllerId;
        this.bytesMax = networkMemoryBytes / 4;
    }

    @Override
    public void onChange(MetadataChange change) {
        history.add(change);
        watchers.forEach(this::pump);
    }

    /** Open watches. Any thread. */
    public int count() {
        return count;
    }

    /** Serves a watch until its client cancels. */
    void watch(Watcher watcher, WatchSink stream) {
        stream.setHandlers(
                () -> loop.execute(() -> {
                    if (watchers.contains(watcher)) {
                        pump(watcher);
                    }
                }),
                () -> loop.execute(() -> {
                    if (watchers.remove(watcher)) {
                        usedBytes -= watcher.sizeBytes;
                    }
                    count = watchers.size();
                }));
        loop.execute(() -> add(watcher, stream));
    }

    private void add(Watcher watcher, WatchSink stream) {
        if (stream.isCancelled()) {
            return;
        }
        if (watchers.size() >= WATCHERS_MAX) {
            stream.fail(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "this broker has reached its limit of " + WATCHERS_MAX + " watches; try another broker")
                    .withRetryAfterMs(RETRY_AFTER_MS));
            return;
        }
        long allowedBytes = (bytesMax - usedBytes) / 2; // large watches leave room for small ones
        if (watcher.sizeBytes > allowedBytes) {
            stream.fail(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "the watch needs " + watcher.sizeBytes + " bytes, and this broker can spare " + allowedBytes
                                    + "; name fewer topics, try another broker, or raise network.memory.max.bytes")
                    .withRetryAfterMs(RETRY_AFTER_MS));
            return;
        }
        usedBytes += watcher.sizeBytes;
        if (!idleScheduled) {
            idleScheduled = true;
            loop.after(IDLE_NANOS, this::idle);
        }
        watchers.add(watcher);
        count = watchers.size();
        pump(watcher);
    }

    private void pump(Watcher watcher) {
        watcher.pump(history, controllerId.getAsInt());
    }

    private void idle() {
        watchers.forEach(watcher -> watcher.idle(history, controllerId.getAsInt()));
        idleScheduled = !watchers.isEmpty();
        if (idleScheduled) {
            loop.after(IDLE_NANOS, this::idle);
        }
    }
}
