package io.flotilla.gateway.stream;

/** The gateway's end of a Read or Consume stream. May be called from any thread. */
public interface StreamSession {
    /** The sink may have become ready. */
    void onReady();

    /** The client is gone. Releases everything that the stream holds; idempotent. */
    void cancel();
}
