package io.flotilla.gateway.stream;

/** The gateway's end of a Consume or ReceiveStream stream. May be called from any thread, but not concurrently. */
public interface ConsumeSession<Q> extends StreamSession {
    /** @param handled runs on any thread when the session can take the next request */
    void onRequest(Q request, Runnable handled);

    /** The client has sent its last request. */
    void onHalfClose();
}
