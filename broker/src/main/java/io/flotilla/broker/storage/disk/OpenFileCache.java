package io.flotilla.broker.storage.disk;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the file descriptors held by all log directories of a node. Eviction is second-chance (CLOCK), so I/O on a
 * file that is already open never touches the cache. A file is not evicted during I/O; if every file is busy, the limit
 * is exceeded until the next open rather than making a thread wait. Thread-safe; needs no closing.
 *
 * <p>Lock order: a file's monitor, then the cache's. No I/O happens under the cache's monitor.
 */
public final class OpenFileCache {
    private static final Logger LOG = LoggerFactory.getLogger(OpenFileCache.class);

    /** The most idle files that one eviction examines in search of a clean one that was not used recently. */
    private static final int CANDIDATES_MAX = 64;

    private static final long RETRY_BACKOFF_NANOS = 50_000_000L;

    /** Failed opens per warning: one every ten seconds for a thread that keeps retrying. */
    private static final int FAILURES_PER_WARNING = 200;

    private final int limit;
    private final AtomicLong evictions = new AtomicLong();
    private final AtomicLong exhaustions = new AtomicLong();

    /** Guarded by this: the files that hold a descriptor, next eviction candidate first. */
    private final Set<ChannelFile> files = new LinkedHashSet<>();

    /** Guarded by this: the number of {@link PinnedChannel}s of each file that has any. */
    private final Map<ChannelFile, Integer> pins = new HashMap<>();

    /** Guarded by this: slots taken by opens in progress. */
    private int reserved;

    /** An operation that allocates a file descriptor and has no effect if there is none. */
    interface Opener<T> {
        T open() throws IOException;
    }

    /** @param limit files kept open, at least 1 */
    public OpenFileCache(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("The open file limit is " + limit + "; it must be at least 1");
        }
        this.limit = limit;
    }

    public int limit() {
        return limit;
    }

    public synchronized int openFiles() {
        return files.size();
    }

    /** Slow readers may pin a quarter of the cache, so that the rest stays evictable and the limit holds. */
    public int pinnedFilesMax() {
        return limit / 4;
    }

    public synchronized int pinnedFiles() {
        return pins.size();
    }

    synchronized boolean tryPin(ChannelFile file) {
        if (pins.size() >= pinnedFilesMax() && !pins.containsKey(file)) {
            return false;
        }
        pins.merge(file, 1, Integer::sum);
        return true;
    }

    synchronized void unpin(ChannelFile file) {
        pins.computeIfPresent(file, (unused, count) -> count == 1 ? null : count - 1);
    }

    public long evictions() {
        return evictions.get();
    }

    /** Opens that failed with EMFILE or ENFILE and were retried. */
    public long exhaustions() {
        return exhaustions.get();
    }

    /** Makes room for one file and runs the opener, which calls {@link #add}. The caller holds no file's monitor. */
    <T> T admit(Opener<T> opener) throws IOException {
        synchronized (this) {
            reserved++;
        }
        try {
            shrinkTo(limit);
            return retryWhileExhausted(opener);
        } finally {
            synchronized (this) {
                reserved--;
            }
        }
    }

    /**
     * Retries the opener until a file descriptor is available. Giving up would take the directory offline, since most
     * callers are halfway through a change, whereas a delay only looks like a slow disk. Each failure closes half of
     * the cache, which also frees descriptors for sockets and the Raft log.
     */
    <T> T retryWhileExhausted(Opener<T> opener) throws IOException {
        while (true) {
            try {
                return opener.open();
            } catch (IOException e) {
                if (!Failures.isOutOfDescriptors(e)) {
                    throw e;
                }
                if (exhaustions.getAndIncrement() % FAILURES_PER_WARNING == 0) {
                    LOG.warn(
                            "Cannot open {}; closing idle log files and retrying. {}",
                            e.getMessage(),
                            DescriptorLimit.exhausted());
                }
            }
            if (!shrinkTo(openFiles() / 2)) {
                LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new ClosedByInterruptException();
            }
        }
    }

    synchronized void add(ChannelFile file) {
        files.add(file);
    }

    synchronized void remove(ChannelFile file) {
        files.remove(file);
    }

    /** Returns whether any file was evicted. */
    private boolean shrinkTo(int target) {
        boolean evicted = false;
        for (var victim = selectVictim(target); victim != null; victim = selectVictim(target)) {
            if (victim.evict()) {
                evictions.incrementAndGet();
                evicted = true;
            }
        }
        return evicted;
    }

    /** Null if the cache is small enough or all files are busy. Clean files go first: a dirty one costs an fsync. */
    private synchronized @Nullable ChannelFile selectVictim(int target) {
        if (files.size() + reserved <= target) {
            return null;
        }
        ChannelFile victim = null;
        int lowestCost = Integer.MAX_VALUE;
        int candidates = 0;
        for (int left = files.size(); left > 0 && lowestCost > 0 && candidates < CANDIDATES_MAX; left--) {
            var file = files.iterator().next();
            files.remove(file);
            files.add(file);
            if (file.isIdle()) {
                candidates++;
                int cost = (file.isDirty() ? 2 : 0) + (file.clearReferenced() ? 1 : 0);
                if (cost < lowestCost) {
                    victim = file;
                    lowestCost = cost;
                }
            }
        }
        return victim;
    }
}
