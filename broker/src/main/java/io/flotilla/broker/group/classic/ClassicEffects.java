package io.flotilla.broker.group.classic;

import io.flotilla.model.error.FlotillaError;
import java.util.Optional;

/** Receives what a {@link ClassicGroup} decides, and supplies the time of one input. */
public interface ClassicEffects {
    long nowNanos();

    /** Milliseconds since the Unix epoch. */
    long wallMs();

    /** No later response may be sent before this record is committed (R18). */
    void store(Generation generation);

    /** Completes a JoinGroup or SyncGroup request. */
    void respond(long requestId, ClassicResponse response);

    /** The error if the broker has no memory for so many more bytes. */
    Optional<FlotillaError> checkGrowth(long bytes);
}
