package io.flotilla.broker.request.api.metadata;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.network.LargeResponses;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.model.delta.MetadataChange;
import io.flotilla.model.delta.MetadataListener;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams this broker's metadata to watching clients. Runs on the metadata loop, as its last listener; any thread may
 * add a watch.
 */
public final class WatchManager implements MetadataListener {
    private static final Logger LOG = LoggerFactory.getLogger(WatchManager.class);
    private static final long IDLE_NANOS = 3_000_000_000L;
    private static final int STEPS_MAX = 1_000;
    private static final int LIMIT_MIN = 20_000;
    private static final int BUDGET_BYTES_PER_WATCH = 16 << 10;

    /** Between turns, the loop applies further metadata. */
    private static final int WATCHERS_PER_TURN = 256;

    private static final long RETRY_AFTER_MS = 1_000;

    final WatchHistory history = new WatchHistory(STEPS_MAX);
    final EncodedTopics encoded;

    private final ControlLoop loop;
    private final IntSupplier controllerId;
    private final LargeResponses large;
    private final int limit;
    private final Set<Watcher> watchers = new LinkedHashSet<>();
    private final long bytesMax;
    private long usedBytes;
    private volatile int count;
    private boolean idleScheduled;
    private boolean notifying;

    /**
     * @param loop the metadata follower's loop
     * @param controllerId node id of the active controller, -1 where unknown
     * @param budget counts unsent messages; besides, watches may keep a quarter of its size, and encoded topics a
     *     sixteenth
     */
    public WatchManager(ControlLoop loop, IntSupplier controllerId, MemoryBudget budget) {
        this.loop = loop;
        this.controllerId = controllerId;
        this.bytesMax = budget.limitBytes() / 4;
        this.limit = (int) Math.max(LIMIT_MIN, budget.limitBytes() / BUDGET_BYTES_PER_WATCH);
        this.encoded = new EncodedTopics(budget.limitBytes() / 16);
        this.large = new LargeResponses(loop, budget);
    }

    @Override
    public void onChange(MetadataChange change) {
        history.add(change);
        if (!notifying) {
            notifyWatchers();
        }
    }

    /** The revisions that arrive during one pass over the watchers share the next. */
    private void notifyWatchers() {
        notifying = true;
        long revision = history.image().revision();
        inTurns(List.copyOf(watchers).iterator(), this::pump, () -> {
            notifying = false;
            if (history.image().revision() != revision) {
                notifyWatchers();
            }
        });
    }

    private void inTurns(Iterator<Watcher> remaining, Consumer<Watcher> action, Runnable onDone) {
        for (int i = 0; i < WATCHERS_PER_TURN && remaining.hasNext(); i++) {
            serve(remaining.next(), action);
        }
        if (remaining.hasNext()) {
            loop.execute(() -> inTurns(remaining, action, onDone));
        } else {
            onDone.run();
        }
    }

    /** The most watches. Any thread. */
    public int limit() {
        return limit;
    }

    /** Open watches. Any thread. */
    public int count() {
        return count;
    }

    /** Serves a watch until its client cancels. */
    void watch(Watcher watcher, WatchSink stream) {
        stream.setHandlers(
                () -> loop.execute(() -> serve(watcher, this::pump)), () -> loop.execute(() -> remove(watcher)));
        loop.execute(() -> add(watcher, stream));
    }

    /** Does nothing if the watch has ended. An exception ends only this watch. */
    private void serve(Watcher watcher, Consumer<Watcher> action) {
        try {
            if (watchers.contains(watcher)) {
                action.accept(watcher);
            }
        } catch (RuntimeException e) {
            remove(watcher);
            watcher.fail(CallFailures.toError("a metadata watch", e));
        }
    }

    private void remove(Watcher watcher) {
        if (watchers.remove(watcher)) {
            usedBytes -= watcher.sizeBytes;
        }
        if (watcher.queued != null) {
            watcher.queued.cancel(false);
        }
        count = watchers.size();
    }

    private void add(Watcher watcher, WatchSink stream) {
        if (stream.isCancelled()) {
            return;
        }
        if (watchers.size() >= limit) {
            stream.fail(FlotillaError.notApplied(
                            ErrorCode.OVERLOADED,
                            "this broker has reached its limit of " + limit
                                    + " watches; try another broker, or raise network.memory.max.bytes")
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
        serve(watcher, this::pump);
    }

    private void pump(Watcher watcher) {
        while (watcher.queued == null) {
            WatchMessages messages = watcher.poll(history, encoded);
            if (messages == null) {
                return;
            }
            if (LargeResponses.isLarge(messages.partitions())) {
                queue(watcher, messages);
            } else {
                watcher.sendNext(messages, controllerId.getAsInt());
            }
        }
    }

    private void queue(Watcher watcher, WatchMessages messages) {
        CompletableFuture<Watcher> turn = large.submit(messages.partitions(), () -> watcher);
        watcher.queued = turn;
        CompletableFutures.logFailure(
                turn.thenRun(() -> serve(watcher, same -> {
                    watcher.queued = null;
                    watcher.sendNext(messages, controllerId.getAsInt());
                    pump(watcher);
                })),
                LOG,
                "sending metadata revision",
                messages.revision());
    }

    private void idle() {
        inTurns(List.copyOf(watchers).iterator(), watcher -> watcher.idle(history, controllerId.getAsInt()), () -> {});
        idleScheduled = !watchers.isEmpty();
        if (idleScheduled) {
            loop.after(IDLE_NANOS, this::idle);
        }
    }
}
