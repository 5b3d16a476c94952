package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Counts a log's truncations, so that readers can tell a stale view from corruption, and forwards corruption reports.
 * Written by the partition loop, read by any thread.
 */
public final class TruncationTracker {
    /** Never invalidated. */
    static final Generation NONE = new TruncationTracker().currentGeneration();

    private volatile int count;

    private final AtomicInteger verificationEpoch = new AtomicInteger();

    private volatile Consumer<CorruptLogException> onCorruption = found -> {};

    /** Called before any data is removed. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    public // one writer: the log's loop thread
    void begin() {
        count++;
        forgetVerifiedRanges();
    }

    /** Makes every segment of the log forget its {@link VerifiedRanges}. Any thread. */
    public void forgetVerifiedRanges() {
        verificationEpoch.incrementAndGet();
    }

    private void report(CorruptLogException found) {
        forgetVerifiedRanges();
        onCorruption.accept(found);
    }

    public Generation currentGeneration() {
        return new Generation(this, count);
    }

    /** @param listener called on the thread of a reader that finds corruption; must not block */
    public void onCorruption(Consumer<CorruptLogException> listener) {
        onCorruption = listener;
    }

    /** The truncation count when a view was created. */
    public record Generation(TruncationTracker truncations, int count) {
        /** Throws {@link LogTruncatedException} when a truncation has begun since. */
        public void check() {
            if (!isCurrent()) {
                throw new LogTruncatedException();
            }
        }

        public boolean isCurrent() {
            return truncations.count == count;
        }

        /** A counter that every truncation and every report of corruption increments, to invalidate verified ranges. */
        int verificationEpoch() {
            return truncations.verificationEpoch.get();
        }

        /** Maps an I/O error to corruption. Other failures, such as a closed file, are returned unchanged. */
        RuntimeException unreadable(long offset, String path, DiskException cause) {
            return cause.kind() == DiskException.Kind.IO
                    ? corrupt(offset, path + " cannot be read: " + cause.getMessage())
                    : cause;
        }

        void reportCorruption(LogCorruption found) {
            truncations.report(new CorruptLogException(found.offset(), found.description()));
        }

        /** Reports and returns corruption, or throws if a concurrent truncation explains the invalid data. */
        CorruptLogException corrupt(long offset, String message) {
            check();
            var found = new CorruptLogException(offset, message);
            truncations.report(found);
            return found;
        }
    }
}
