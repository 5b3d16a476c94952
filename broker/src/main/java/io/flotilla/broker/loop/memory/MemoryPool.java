package io.flotilla.broker.loop.memory;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Memory that streams and requests lease before they allocate it. A lease larger than the pool is granted when the pool
 * is empty. Thread-safe, and takes its lock only while a lease waits. Callbacks may run under that lock and must only
 * schedule work.
 */
public final class MemoryPool {
    private final long capacityBytes;
    private final LongConsumer onUsageChanged;
    private final ArrayDeque<Lease> waiting = new ArrayDeque<>();
    private final Set<Runnable> contentionListeners = new LinkedHashSet<>();
    private final AtomicLong usedBytes = new AtomicLong();

    /** Whether a lease waits. Set before the lease checks for room, so that it cannot miss a release. */
    private volatile boolean contended;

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
    public Lease acquire(long bytes, Runnable onGranted) {
        Lease lease = new Lease(bytes, onGranted);
        if (!contended && tryAdd(bytes, /* anySizeIfEmpty= */ true)) {
            lease.grant();
        } else {
            enqueue(lease);
        }
        return lease;
    }

    private synchronized void enqueue(Lease lease) {
        waiting.add(lease);
        contended = true;
        grantWaiting();
        if (contended) {
            contentionListeners.forEach(Runnable::run);
            contentionListeners.clear();
        }
    }

    /** An empty lease, to be grown with {@link Lease#tryResize}. */
    public Lease emptyLease() {
        Lease lease = new Lease(0, () -> {});
        lease.granted = true;
        return lease;
    }

    public long capacityBytes() {
        return capacityBytes;
    }

    public long freeBytes() {
        return capacityBytes - usedBytes.get();
    }

    public boolean isContended() {
        return contended;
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

    private synchronized void grantWaiting() {
        while (!waiting.isEmpty()
                && tryAdd((newestNext ? waiting.getLast() : waiting.getFirst()).bytes, /* anySizeIfEmpty= */ true)) {
            Lease next = newestNext ? waiting.removeLast() : waiting.removeFirst();
            newestNext = !newestNext;
            next.grant();
        }
        contended = !waiting.isEmpty();
    }

    private synchronized void cancel(Lease lease) {
        if (waiting.remove(lease)) {
            grantWaiting();
        }
    }

    private boolean tryAdd(long delta, boolean anySizeIfEmpty) {
        long used;
        do {
            used = usedBytes.get();
            if (delta >= 0 && used + delta > capacityBytes && !(anySizeIfEmpty && used == 0)) {
                return false;
            }
        } while (!usedBytes.compareAndSet(used, used + delta));
        onUsageChanged.accept(delta);
        return true;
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

        private void grant() {
            granted = true;
            onGranted.run();
        }

        public boolean isGranted() {
            return granted;
        }

        public long bytes() {
            return bytes;
        }

        /** Resizes a granted lease unless the pool has no room. Shrinking always succeeds. */
        public boolean tryResize(long newBytes) {
            synchronized (this) {
                if (newBytes != bytes && !tryAdd(newBytes - bytes, /* anySizeIfEmpty= */ false)) {
                    return false;
                }
                bytes = newBytes;
            }
            if (contended) {
                grantWaiting();
            }
            return true;
        }

        /** Idempotent. */
        public void release() {
            if (!granted) {
                cancel(this);
            }
            if (granted) { // also if the grant came before the cancellation
                tryResize(0);
            }
        }
    }
}
