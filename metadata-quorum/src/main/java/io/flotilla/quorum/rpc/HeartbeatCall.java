package io.flotilla.quorum.rpc;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.HeartbeatResponse;

/** One heartbeat stream as the active controller sees it; called on its loop only. */
interface HeartbeatCall {
    void respond(HeartbeatResponse response);

    /** Sends the error and closes the stream. */
    void refuse(FlotillaError error);
}
