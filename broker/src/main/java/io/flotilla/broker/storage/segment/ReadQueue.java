package io.flotilla.broker.storage.segment;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Starts blocking reads in arrival order, a few at a time, and holds no thread while it is empty. The limits on
 * requests in flight bound its length. Thread-safe; needs no closing.
 */
final class ReadQueue implements Executor {
    /** With the kernel's read-ahead, enough to keep a disk busy. More would only make its fsyncs wait longer. */
    static final int THREADS_MAX = 4;

    private final Executor threads;

    /** Guarded by this. */
    private final Set<Entry> waiting = new LinkedHashSet<>();

    /** Guarded by this. */
    private int running;

    final class Entry {
        private final Runnable read;

        private Entry(Runnable read) {
            this.read = read;
        }

        /** Has no effect once the read has started. */
        void cancel() {
            synchronized (ReadQueue.this) {
                waiting.remove(this);
            }
        }
    }

    ReadQueue(Executor threads) {
        this.threads = threads;
    }

    @Override
    public void execute(Runnable read) {
        add(read);
    }

    Entry add(Runnable read) {
        var entry = new Entry(read);
        synchronized (this) {
            if (running == THREADS_MAX) {
                waiting.add(entry);
                return entry;
            }
            running++;
        }
        try {
            threads.execute(() -> drain(entry));
        } catch (RejectedExecutionException shuttingDown) {
            synchronized (this) {
                running--;
            }
            throw shuttingDown;
        }
        return entry;
    }

    /** An exception that escapes a read is a bug, on which the threads' owner stops the node. */
    private void drain(Entry first) {
        for (Entry entry = first; entry != null; entry = next()) {
            entry.read.run();
        }
    }

    private synchronized @Nullable Entry next() {
        Iterator<Entry> oldest = waiting.iterator();
        if (!oldest.hasNext()) {
            running--;
            return null;
        }
        Entry entry = oldest.next();
        oldest.remove();
        return entry;
    }
}
