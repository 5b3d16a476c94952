package io.flotilla.gateway.publish;

import io.flotilla.proto.v1.PublishResponse;
import java.util.concurrent.CompletableFuture;

/** The publish requests of one call, which are appended in order. Called by one thread at a time; never blocks. */
public interface PublishSession {
    /** Never fails: errors are in the response. Completes on any thread, once the request's bytes are released. */
    CompletableFuture<PublishResponse> publish(RawPublishRequest request);

    /** Estimates the heap that the request takes beyond its bytes, until its response has been sent. */
    long overheadBytes(RawPublishRequest request);

    /**
     * The size of a batch that several requests may share. 0 if this broker does not know the topic, or if one
     * request's schema id could fail the others.
     */
    int sharedBytesMax(String topic);

    /** The client is gone: drops the records that were not sent yet. */
    void cancel();
}
