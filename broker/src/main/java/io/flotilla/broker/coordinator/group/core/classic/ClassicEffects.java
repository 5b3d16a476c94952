package io.flotilla.broker.coordinator.group.core.classic;

import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/** Receives the records and responses of a {@link ClassicGroup}, and supplies the time of the current input. */
public interface ClassicEffects {
    long nowNanos();

    /** Milliseconds since the Unix epoch. */
    long wallMs();

    /** Writes the generation to the log. Later responses must wait until the record is committed (R18). */
    void store(Generation generation);

    /** Completes a JoinGroup or SyncGroup request. */
    void respond(long requestId, ClassicResponse response);

    /** Returns an error if this many more bytes would exceed the broker's quota. */
    Optional<FlotillaError> checkGrowth(long bytes);
}
