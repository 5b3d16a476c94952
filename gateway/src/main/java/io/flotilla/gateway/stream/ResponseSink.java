package io.flotilla.gateway.stream;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The transport's end of a Read or Consume stream. Called on the session's loop; must not block. */
public interface ResponseSink<R> {
    /** Whether the client keeps up. After false, the transport calls {@link StreamSession#onReady}. */
    boolean isReady();

    /** The transport counts the response against the memory budget until the socket has taken it. */
    void send(R response);

    /** Counts records that a filter has left out against the client's quota. */
    default void onSkipped(long bytes) {}

    /** Ends the stream after the responses already sent. */
    void complete();

    /** Ends the stream with an error, after the responses already sent. */
    void fail(FlotillaError error);

    /** The event loop of the stream's connection, if the stream may run there. */
    default @Nullable Executor eventLoop() {
        return null;
    }

    /** The stream's account in the memory budget. */
    CallMemory memory();
}
