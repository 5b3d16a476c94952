package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets one thread at a time hold a large decompressed batch: a few kilobytes can expand to 64 MiB. The memory for small
 * batches is bounded by the number of threads. Static, because the heap is shared by the whole process. Blocks, so
 * never use it on a loop. Recompression can take minutes, so it reserves its own memory instead.
 */
public final class DecompressionLimit {
    /** Work on up to this many bytes never waits. */
    public static final int SMALL_BYTES_MAX = 4 << 20;

    private static final Lock LARGE = new ReentrantLock(true);

    /** Taken before LARGE. */
    private static final Lock STORED = new ReentrantLock(true);

    private DecompressionLimit() {}

    /** Runs work that reads the records of a batch; see {@link #run(long, Supplier)}. */
    public static <T> T run(BatchView batch, Supplier<T> work) {
        return run(batch.codec() == Codec.NONE ? 0 : batch.uncompressedSize(), work);
    }

    /** Runs work that decompresses this many bytes. It must do no I/O and must not retain the records. */
    public static <T> T run(long bytes, Supplier<T> work) {
        return bytes <= SMALL_BYTES_MAX ? work.get() : locked(LARGE, work);
    }

    /** Runs work that reads this many stored bytes into the heap. Above 16 MiB, one thread at a time does so. */
    public static <T> T runOnStored(long bytes, Supplier<T> work) {
        return bytes <= BatchLayout.BASE_ENTRY_BYTES ? work.get() : locked(STORED, work);
    }

    private static <T> T locked(Lock lock, Supplier<T> work) {
        lock.lock();
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }
}
