package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Decides what a cleaning keeps. */
interface BatchFilter {
    /** Returns the retained part of the next batch, or null if only its offsets remain. */
    @Nullable
    ByteBuffer filter(BatchView batch, AbortedTransactions aborted);

    /** The offset after the last tombstone that has expired so far; 0 if none has. */
    default long expiredTombstonesEnd() {
        return 0;
    }
}
