package io.flotilla.broker.peer;

import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import java.util.concurrent.CompletableFuture;

/** Sends the requests of share groups to a broker, which may be this one. Thread-safe; never blocks. */
public interface SharePeers {

    /** Fails with a FlotillaException. Cancel the result to cancel the call. */
    CompletableFuture<ShareResponse> call(int brokerId, ShareRequest.Builder request, long timeoutMs);
}
