package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;

/**
 * The in-memory state of one shard, for a single load of its log. The runtime calls {@link #replay} for each stored
 * record, then {@link #onLoaded}, then operations and the other methods, and finally {@link #onUnloaded}. Loop thread
 * only; no method may block.
 *
 * <p>An operation changes the state immediately, and returns the records that reproduce the change on replay. The state
 * is therefore ahead of the committed log. If an append fails, the runtime discards this instance and loads a new one.
 */
public interface CoordinatorStateMachine {
    /** Applies a committed record. Records without a key are skipped. */
    void replay(long offset, CoordinatorRecord record);

    /** Called once the whole log is replayed, before any operation. */
    CoordinatorResult<?> onLoaded(MetadataImage image);

    /** Called after a metadata change that passed the runtime's filter. */
    CoordinatorResult<?> onMetadata(MetadataImage image);

    /**
     * Called before timers are checked, with whether the shard rejects operations because it is below min ISR. A state
     * machine must not time out clients whose renewals are rejected.
     */
    default void setBelowMinIsr(boolean below) {}

    /** The monotonic time at which {@link #tick} is next due; {@code Long.MAX_VALUE} if no timer is set. */
    long nextDeadlineNanos();

    /** Handles expired timers. It may leave some for later: it is called again while the deadline is in the past. */
    CoordinatorResult<?> tick();

    /**
     * Releases resources, and fails requests that the state machine has parked. Called exactly once, also if loading
     * did not finish. Operations that were already appended may still commit, and then run their callbacks.
     */
    void onUnloaded(FlotillaError reason);

    /** The number of coordinator keys, for the log message after loading. */
    int keyCount();
}
