package io.flotilla.sim.rpc;

import io.flotilla.model.error.FlotillaError;
import java.util.Optional;
import java.util.function.Consumer;

/** Learns how the servers of a run end their calls. */
public interface CallObserver {
    /** A server has received a call. The result gets the error, if any, with which the server closes it. */
    Consumer<Optional<FlotillaError>> onCall(String service, String method);
}
