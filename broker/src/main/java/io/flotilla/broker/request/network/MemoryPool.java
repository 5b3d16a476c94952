package io.flotilla.broker.request.network;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Memory that streams and requests lease before they allocate it. A lease larger than the pool is granted when the pool
 * is empty. Thread-safe; callbacks run under its lock and must only schedule work.
 */
public final class MemoryPool {
    private final long capacityBytes;
    private final LongConsumer onUsageChanged;
    private final ArrayDeque<Lease> waiting = new ArrayDeque<>();
    private final Set<Runnable> contentionListeners = new LinkedHashSet<>();
    private long usedBytes;

    /**
     * Grants alternate between the oldest lease, so that none starves, and the newest, so that an active stream does
     * not queue behind thousands that woke at once.
     */
    private boolean newestNext;

    /** @param onUsageChanged receives each change in leased bytes */
    public MemoryPool(long capacityBytes, LongConsumer onUsageChanged) {
        this.capacityBytes = capacityBytes;
        this.onUsageChanged = onUsageChanged;
    }

    /** @param onGranted runs when the lease is granted, possibly within this call */
    public synchronized Lease acquire(long bytes, Runnable onGranted) {
        Lease lease = new Lease(bytes, onGranted);
        waiting.add(lease);
        grantWaiting();
        if (isContended()) {
            contentionListeners.forEach(Runnable::run);
            contentionListeners.clear();
        }
        return lease;
    }

    /** An empty lease, to be grown with {@link Lease#tryResize}. */
    public Lease emptyLease() {
        Lease lease = new Lease(0, () -> {});
        lease.granted = true;
        return lease;
    }

    public synchronized boolean isContended() {
        return !waiting.isEmpty();
    }

    /** Returns whether a lease is waiting. If none is, runs the listener once when that changes. */
    public synchronized boolean watchContention(Runnable listener) {
        if (!isContended()) {
            contentionListeners.add(listener);
        }
        return isContended();
    }

    public synchronized void unwatchContention(Runnable listener) {
        contentionListeners.remove(listener);
    }

    private void grantWaiting() {
        while (!waiting.isEmpty()) {
            long bytes = (newestNext ? waiting.getLast() : waiting.getFirst()).bytes;
            if (usedBytes > 0 && usedBytes + bytes > capacityBytes) {
                return;
            }
            Lease next = newestNext ? waiting.removeLast() : waiting.removeFirst();
            newestNext = !newestNext;
            add(bytes);
            next.granted = true;
            next.onGranted.run();
        }
    }

    private void add(long delta) {
        usedBytes += delta;
        onUsageChanged.accept(delta);
    }

    /** Memory reserved by one stream or request, which must release it even if it was never granted. */
    public final class Lease {
        private final Runnable onGranted;
        private long bytes;
        private volatile boolean granted;

        private Lease(long bytes, Runnable onGranted) {
            this.bytes = bytes;
            this.onGranted = onGranted;
        }

        public boolean isGranted() {
            return granted;
        }

        public long bytes() {
            return bytes;
        }

        /** Resizes a granted lease unless the pool has no room. Shrinking always succeeds. */
        public boolean tryResize(long newBytes) {
            synchronized (MemoryPool.this) {
                if (newBytes > bytes && usedBytes + newBytes - bytes > capacityBytes) {
                    return false;
                }
                add(newBytes - bytes);
                bytes = newBytes;
                grantWaiting();
                return true;
            }
        }

        /** Idempotent. */
        public void release() {
            synchronized (MemoryPool.this) {
                if (granted) {
                    tryResize(0);
                } else if (waiting.remove(this)) {
                    grantWaiting();
                }
            }
        }
    }
}
