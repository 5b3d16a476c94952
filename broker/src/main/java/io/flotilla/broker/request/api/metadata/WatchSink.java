package io.flotilla.broker.request.api.metadata;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.WatchResponse;

/** The transport's end of a metadata watch. Written on the metadata loop; must not block. */
public interface WatchSink {
    /** The handlers may be run on any thread. */
    void setHandlers(Runnable onReady, Runnable onCancel);

    /** Whether a response can be sent without excessive buffering. */
    boolean isReady();

    boolean isCancelled();

    /** @param response a serialized {@link WatchResponse} */
    void send(ByteString response);

    void fail(FlotillaError error);
}
