package io.flotilla.client.internal.batch;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The queue from application threads to the producer's loop. Also enforces buffer.memory across all incomplete records.
 * Thread-safe.
 */
public final class Inbox {
    private final long capacityBytes;
    private final int wakeBytes;
    private final Runnable wake;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition freed = lock.newCondition();

    private List<PendingRecord> records = new ArrayList<>();
    private long recordBytes;
    private long usedBytes;
    private long usedRecords;
    private int waiters;
    private boolean closed;
    /** The loop is sleeping without a timer, so the next record must wake it. */
    private boolean wakeOnFirst = true;

    /**
     * @param capacityBytes the limit on the total size of incomplete records
     * @param wakeBytes the queued size at which the loop is woken before its timer expires
     * @param wake wakes the loop
     */
    public Inbox(long capacityBytes, int wakeBytes, Runnable wake) {
        this.capacityBytes = capacityBytes;
        this.wakeBytes = wakeBytes;
        this.wake = wake;
    }

    /**
     * Queues a record, blocking while memory is exhausted.
     *
     * @throws FlotillaException NOT_APPLIED after {@code maxBlockMs}, or after close
     */
    public void offer(PendingRecord record, long maxBlockMs) throws InterruptedException {
        boolean wakes;
        lock.lock();
        try {
            reserve(record.sizeBytes(), maxBlockMs);
            boolean first = records.isEmpty();
            records.add(record);
            long before = recordBytes;
            recordBytes += record.sizeBytes();
            wakes = (first && wakeOnFirst) || (before < wakeBytes && recordBytes >= wakeBytes);
        } finally {
            lock.unlock();
        }
        if (wakes) {
            wake.run();
        }
    }

    private void reserve(int bytes, long maxBlockMs) throws InterruptedException {
        long nanosLeft = TimeUnit.MILLISECONDS.toNanos(maxBlockMs);
        while (!closed && usedBytes > 0 && usedBytes + bytes > capacityBytes) {
            if (nanosLeft <= 0) {
                throw FlotillaError.notApplied(
                                ErrorCode.REQUEST_TIMED_OUT,
                                "failed to allocate memory for a record of " + bytes + " bytes within max.block.ms "
                                        + maxBlockMs + ": buffer.memory " + capacityBytes
                                        + " is full of unacknowledged records")
                        .exception();
            }
            waiters++;
            try {
                wake.run();
                nanosLeft = freed.awaitNanos(nanosLeft);
            } finally {
                waiters--;
            }
        }
        if (closed) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the producer is closed")
                    .exception();
        }
        usedBytes += bytes;
        usedRecords++;
    }

    /** Removes and returns all queued records, in order. */
    List<PendingRecord> take() {
        lock.lock();
        try {
            if (records.isEmpty()) {
                return List.of();
            }
            List<PendingRecord> taken = records;
            records = new ArrayList<>(taken.size());
            recordBytes = 0;
            return taken;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Called by the loop before it sleeps.
     *
     * @param withoutTimer whether the next record must wake it
     * @return false if queued records need the loop now, so it must not sleep
     */
    boolean maySleep(boolean withoutTimer) {
        lock.lock();
        try {
            wakeOnFirst = withoutTimer;
            return records.isEmpty() || (!withoutTimer && recordBytes < wakeBytes);
        } finally {
            lock.unlock();
        }
    }

    /** Frees the memory of completed records. */
    void release(int count, long bytes) {
        lock.lock();
        try {
            usedBytes -= bytes;
            usedRecords -= count;
            if (waiters > 0) {
                freed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    /** The total size of incomplete records. */
    public long usedBytes() {
        lock.lock();
        try {
            return usedBytes;
        } finally {
            lock.unlock();
        }
    }

    /** The number of incomplete records. */
    public long usedRecords() {
        lock.lock();
        try {
            return usedRecords;
        } finally {
            lock.unlock();
        }
    }

    /** The number of threads blocked on memory. */
    public int waitingThreads() {
        lock.lock();
        try {
            return waiters;
        } finally {
            lock.unlock();
        }
    }

    /** Whether a thread is blocked on memory, in which case batches must not linger. */
    boolean isStarved() {
        lock.lock();
        try {
            return waiters > 0;
        } finally {
            lock.unlock();
        }
    }

    /** Rejects further records and wakes the threads blocked on memory. */
    public void close() {
        lock.lock();
        try {
            closed = true;
            freed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
