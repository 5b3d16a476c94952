package io.flotilla.broker.coordinator.runtime;

import io.flotilla.model.error.FlotillaError;

/**
 * A response or notification deferred until the records it depends on are committed. Exactly one of the two methods is
 * called, on the loop.
 */
interface DeferredEvent {
    /** The records are committed. */
    void complete();

    /** The append failed. The error's outcome says whether the operation may still have been applied. */
    void fail(FlotillaError error);
}
