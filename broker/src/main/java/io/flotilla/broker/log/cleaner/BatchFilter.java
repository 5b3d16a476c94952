package io.flotilla.broker.log.cleaner;

import io.flotilla.broker.log.segment.AbortedTransactions;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Decides what a cleaning keeps. */
interface BatchFilter {
    /** Returns the retained part of the next batch, or null if only its offsets remain. */
    @Nullable
    ByteBuffer filter(BatchView batch, AbortedTransactions aborted);
}
