package io.flotilla.broker.queue;

import java.util.concurrent.atomic.AtomicLong;

/** Bounds the heap of the share partitions that one broker leads. At the limit they scan fewer records. Thread-safe. */
public final class ShareQuota {

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    public ShareQuota(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    void add(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    boolean isFull() {
        return usedBytes() >= limitBytes;
    }
}
