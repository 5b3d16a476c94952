package io.flotilla.broker.storage.segment;

import io.flotilla.model.time.Clock;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous read of a broker's logs, for every protocol. A loop may read only what {@link #isCached}; anything
 * else waits for its disk here, in one queue per log directory and {@link ReadClass}. Reads near the end of a log have
 * queues of their own, so they do not wait for readers of a backlog. See docs/design/data-path.md. Thread-safe; the
 * creator owns the executors.
 */
public final class LogReaders {
    /** How many of the bytes that a broker last appended or read it expects to find in the page cache. */
    public static final long CACHE_BYTES = 256 << 20;

    /** The default fetch size: a reader this close to the log end catches up with one read. */
    private static final long NEAR_END_BYTES = 1 << 20;

    private final Executor cached;
    private final Executor threads;
    private final Executor replication;
    private final Clock clock;
    private final long nanosPerByte;
    private final AtomicLong bytesCached = new AtomicLong();
    private final Map<QueueKey, ReadQueue> queues = new ConcurrentHashMap<>();

    private record QueueKey(String disk, ReadClass readClass, boolean nearEnd) {}

    /**
     * @param cached see {@link #cached}
     * @param threads starts each task at once, on a thread that may block
     * @param cacheBytes see {@link #CACHE_BYTES}
     */
    public LogReaders(Executor cached, Executor threads, Clock clock, long cacheBytes) {
        this(cached, threads, threads, clock, cacheBytes);
    }

    /**
     * @param replication see {@link #replication}; separate for a simulated disk, whose latency delays all of
     *     {@code threads}
     */
    public LogReaders(Executor cached, Executor threads, Executor replication, Clock clock, long cacheBytes) {
        this.replication = replication;
        this.cached = cached;
        this.threads = threads;
        this.clock = clock;
        this.nanosPerByte = SegmentTail.EXPIRY_NANOS / cacheBytes;
    }

    /** Runs everything on one executor. */
    public LogReaders(Executor threads, Clock clock) {
        this(threads, threads, clock, CACHE_BYTES);
    }

    /** Verifies, converts and copies bytes that are in the page cache. Its tasks must not wait for a disk. */
    public Executor cached() {
        return cached;
    }

    /** Starts a task without queueing it. Only for replica streams, which run one task per follower at a time. */
    public Executor replication() {
        return replication;
    }

    /** A new queue, for blocking work that no consumer or follower must wait for. */
    public Executor newQueue() {
        return new ReadQueue(threads);
    }

    /**
     * The time by which cached bytes age. It follows the monotonic clock, and also advances with each byte that enters
     * the page cache and so may evict another.
     */
    long cacheNanos() {
        return clock.nanos() + bytesCached.get() * nanosPerByte;
    }

    /** Notes that the view ends with an append of this size. Called by the log's partition loop. */
    public void onAppended(LogView view, long baseOffset, int bytes) {
        bytesCached.addAndGet(bytes);
        view.extendTail(baseOffset, bytes, cacheNanos());
    }

    /** Whether a loop may read from this offset: it was appended recently, or is not in the log. Does no I/O. */
    public boolean isCached(LogView view, long offset) {
        return offset < view.logStart() || offset >= view.logEnd() || view.isInTail(offset, cacheNanos());
    }

    /** Whether the slice was appended or loaded recently. Does no I/O. */
    public boolean isCached(LogSlice slice) {
        return slice.cachedBytes(cacheNanos()) == slice.length();
    }

    /**
     * Opens a slice and loads its bytes into the page cache, on another thread, which also completes the result. The
     * caller closes the slice, or cancels the result.
     *
     * @param open reads the view from the offset; the result has what it returns or throws
     */
    public CompletableFuture<@Nullable LogSlice> read(
            LogView view, long offset, ReadClass readClass, Supplier<@Nullable LogSlice> open) {
        var result = new CompletableFuture<@Nullable LogSlice>();
        submit(queue(view, offset, readClass), result, () -> {
            LogSlice slice = open.get();
            if (slice != null) {
                load(slice);
            }
            if (!result.complete(slice) && slice != null) {
                slice.close();
            }
        });
        return result;
    }

    /** Loads a slice that waited for its consumer until it was no longer cached. It may be closed meanwhile. */
    public CompletableFuture<@Nullable Void> reload(LogSlice slice) {
        var result = new CompletableFuture<@Nullable Void>();
        submit(queue(slice), result, () -> {
            load(slice);
            result.complete(null);
        });
        return result;
    }

    /** Where to run a search or scan from this offset on, which cannot name its slices in advance. */
    public Executor executor(LogView view, long offset, ReadClass readClass) {
        long from = Math.max(offset, view.logStart());
        return isCached(view, from) ? cached : queue(view, from, readClass);
    }

    /** Where the logs of this view's directory are truncated. */
    public Executor truncations(LogView view) {
        return queue(view.segment(0).diskName(), ReadClass.TRUNCATION, true);
    }

    /** Where to continue reading a consumer's slice. */
    public Executor executor(LogSlice slice) {
        return isCached(slice) ? cached : queue(slice);
    }

    private static void submit(ReadQueue queue, CompletableFuture<?> result, Runnable read) {
        try {
            ReadQueue.Entry entry = queue.add(() -> {
                try {
                    read.run();
                } catch (RuntimeException e) {
                    result.completeExceptionally(e);
                }
            });
            var unused = result.whenComplete((done, failure) -> entry.cancel());
        } catch (RejectedExecutionException shuttingDown) {
            result.completeExceptionally(shuttingDown);
        }
    }

    private void load(LogSlice slice) {
        int from = slice.cachedBytes(cacheNanos());
        if (from < slice.length() && slice.prefetch(from)) {
            onLoaded(slice, from);
        }
    }

    private void onLoaded(LogSlice slice, int from) {
        bytesCached.addAndGet(slice.length() - from);
        slice.markLoaded(from, cacheNanos());
    }

    private ReadQueue queue(LogView view, long offset, ReadClass readClass) {
        return queue(view.segment(0).diskName(), readClass, view.isNearEnd(offset, NEAR_END_BYTES));
    }

    private ReadQueue queue(LogSlice slice) {
        return queue(slice.diskName(), ReadClass.CONSUMER, slice.isNearEnd(NEAR_END_BYTES));
    }

    private ReadQueue queue(String disk, ReadClass readClass, boolean nearEnd) {
        return queues.computeIfAbsent(new QueueKey(disk, readClass, nearEnd), key -> new ReadQueue(threads));
    }
}
