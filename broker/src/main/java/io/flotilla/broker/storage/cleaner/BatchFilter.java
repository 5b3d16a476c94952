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
}
