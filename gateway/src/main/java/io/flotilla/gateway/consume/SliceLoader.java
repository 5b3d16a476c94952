package io.flotilla.gateway.consume;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Loads the slices of one stream's backlog into the page cache, a few at a time, so that the first is still cached when
 * the stream reaches it. Confined to the loop.
 */
final class SliceLoader {
    private static final int LOADS_MAX = 4;

    /** The cursors that were refused a load, in order of arrival. */
    private final SequencedSet<Runnable> waiting = new LinkedHashSet<>();

    private final Executor loop;
    private int openLoads;

    /** Grows to LOADS_MAX as the stream reads, so that a short read of many partitions loads one of them. */
    private int loadsMax = 1;

    SliceLoader(Executor loop) {
        this.loop = loop;
    }

    /**
     * Starts a load, which the caller closes.
     *
     * @param wake runs on the loop when the load is done or, if the result is null, when the caller should try again
     */
    @Nullable
    Load start(LogReaders readers, CommittedLog log, FetchParams params, Runnable wake) {
        if (openLoads == loadsMax) {
            waiting.add(wake);
            return null;
        }
        openLoads++;
        var slice = readers.read(log.view(), params.offset(), ReadClass.CONSUMER, () -> log.slice(params));
        var unused = slice.whenComplete((loaded, failure) -> loop.execute(wake));
        return new Load(log.view(), params.offset(), slice);
    }

    /** Whether a load may start without delaying another cursor. */
    boolean hasSpareLoad() {
        return openLoads < loadsMax && waiting.isEmpty();
    }

    /** Runs the cursors that may load now. Not from within a cursor. */
    void wakeWaiting() {
        while (openLoads < loadsMax && !waiting.isEmpty()) {
            waiting.removeFirst().run();
        }
    }

    void cancel(Runnable wake) {
        waiting.remove(wake);
    }

    /** A slice from its request until it has been read. */
    final class Load {
        final LogView view;
        private final CompletableFuture<@Nullable LogSlice> loaded;

        /** What has not been read; null until the first part has. */
        private @Nullable LogSlice rest;

        private long offset;

        private Load(LogView view, long offset, CompletableFuture<@Nullable LogSlice> loaded) {
            this.view = view;
            this.offset = offset;
            this.loaded = loaded;
        }

        /** The next offset to read. */
        long offset() {
            return offset;
        }

        boolean isDone() {
            return loaded.isDone();
        }

        boolean isPartlyRead() {
            return rest != null;
        }

        /** The unread part. Null if the load has failed. */
        @Nullable
        LogSlice slice() {
            return rest == null ? CompletableFutures.resultNow(loaded) : rest;
        }

        /** Moves over whole batches, and returns whether any are left. */
        boolean advance(int bytes, long nextOffset) {
            rest = Objects.requireNonNull(slice()).dropFirst(bytes, nextOffset);
            offset = nextOffset;
            return !rest.isEmpty();
        }

        void close() {
            openLoads--;
            loadsMax = Math.min(loadsMax + 1, LOADS_MAX);
            loaded.cancel(false);
            LogSlice open = slice();
            if (open != null) {
                open.close();
            }
        }
    }
}
