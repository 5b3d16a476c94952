package io.flotilla.client.internal.batch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/** Completes each flush once all records sent before it have completed. Owned by the producer's loop. */
final class FlushPhases {
    private final Deque<Phase> phases = new ArrayDeque<>();
    private Phase current = new Phase();

    /** The records between two flushes. */
    static final class Phase {
        private long incomplete;
        private boolean closed;
        private final CompletableFuture<Void> done = new CompletableFuture<>();

        /** Whether a flush is waiting for these records. */
        boolean isClosed() {
            return closed;
        }
    }

    FlushPhases() {
        phases.add(current);
    }

    void accepted(PendingRecord record) {
        current.incomplete++;
        record.join(current);
    }

    void completed(PendingRecord record) {
        Phase phase = record.phase();
        if (phase != null) {
            phase.incomplete--;
            completeOldest();
        }
    }

    /** Completes when every record accepted so far is acknowledged or has failed. */
    CompletableFuture<Void> flush() {
        Phase ended = current;
        ended.closed = true;
        current = new Phase();
        phases.add(current);
        completeOldest();
        return ended.done;
    }

    /** Completes all pending flushes, even if the loop crashed before it completed their records. */
    void abort() {
        phases.forEach(phase -> phase.incomplete = 0);
        completeOldest();
    }

    private void completeOldest() {
        Phase oldest = phases.peekFirst();
        while (oldest != null && oldest.closed && oldest.incomplete <= 0) {
            phases.removeFirst();
            oldest.done.complete(null);
            oldest = phases.peekFirst();
        }
    }
}
