package io.flotilla.broker.request.rpc.data;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.rpc.ResponseQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts a stream's in-flight requests, and closes a half-closed call after its last response. Thread-safe. */
final class InFlightRequests {
    /** The memory charged per in-flight request, for its callbacks, timers and response. */
    private static final int OPEN_REQUEST_BYTES = 512;

    private final ResponseQueue<?> responses;
    private final CallMemory memory;
    private final AtomicInteger open = new AtomicInteger();
    private volatile boolean peerDone;

    InFlightRequests(ResponseQueue<?> responses, CallMemory memory) {
        this.memory = memory;
        this.responses = responses;
    }

    int count() {
        return open.get();
    }

    void onRequest() {
        memory.charge(OPEN_REQUEST_BYTES);
        open.incrementAndGet();
    }

    /** A response was passed to the transport. */
    void onResponse() {
        memory.release(OPEN_REQUEST_BYTES);
        if (open.decrementAndGet() == 0 && peerDone) {
            responses.finish();
        }
    }

    /** The peer has sent its last request. */
    void onHalfClose() {
        peerDone = true;
        if (open.get() == 0) {
            responses.finish();
        }
    }
}
