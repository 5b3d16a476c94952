package io.flotilla.gateway.consume;

import io.flotilla.proto.v1.ConsumeRequest;

/** The gateway's end of a Consume stream. May be called from any thread, but not concurrently. */
public interface ConsumeSession extends StreamSession {
    /** @param handled runs on any thread when the session can take the next request */
    void onRequest(ConsumeRequest request, Runnable handled);

    /** The client has sent its last request. */
    void onHalfClose();
}
