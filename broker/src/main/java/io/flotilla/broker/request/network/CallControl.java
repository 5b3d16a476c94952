package io.flotilla.broker.request.network;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.error.ErrorCode;
import io.grpc.Attributes;
import io.netty.channel.Channel;

/** Gives a service access to the transport of a client call. Event loop only, unless a method says otherwise. */
public interface CallControl {
    Attributes.Key<CallControl> ATTRIBUTE = Attributes.Key.create("flotilla-call-control");

    Channel channel();

    /** Whether {@link FileBackedBytes} of this size would be sent with sendfile. Any thread. */
    boolean prefersFileRegion(int bytes);

    /**
     * Reports a slice that stays open until its response is sent. If the client stops reading and the segment is
     * deleted, the transport cancels the call. Any thread.
     */
    void onSliceQueued(LogSlice slice);

    /** Makes many small responses cheaper. Call it when a stream starts, and use the call only on the event loop. */
    void coalesceResponses();

    /**
     * Makes many small requests cheaper: a message may then be {@link JoinedRequests}, which share one reservation
     * without overhead. Call it when a stream starts.
     */
    void joinRequests();

    /** Fails the call, which its service sees as a cancellation. */
    void refuse(ErrorCode code, String message);
}
