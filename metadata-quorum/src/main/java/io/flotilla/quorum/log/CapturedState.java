package io.flotilla.quorum.log;

import java.io.IOException;
import java.io.OutputStream;

/** An immutable view of the state at one log position, which a background thread writes as a snapshot. */
@FunctionalInterface
public interface CapturedState {

    /** Writes the state in the form that {@link ReplicatedCore#load} reads; the caller buffers, syncs and closes. */
    void writeTo(OutputStream out) throws IOException;
}
