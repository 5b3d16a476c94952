package io.flotilla.kafka.api.handler;

import io.flotilla.broker.peer.CompletableFutures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The progress of one request. The futures complete on any thread.
 *
 * @param submitted completes when the frame is no longer needed, and the next produce request may start
 * @param consumed completes when the request's records are no longer in memory
 * @param response empty if the client expects none. A failure closes the connection; cancelling stops any waiting
 */
public record PendingResponse(
        CompletableFuture<?> submitted,
        CompletableFuture<?> consumed,
        CompletableFuture<Optional<ApiMessage>> response) {
    /** For a request that keeps nothing of its frame. */
    public static PendingResponse of(CompletableFuture<? extends ApiMessage> response) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(Optional.empty());
        return new PendingResponse(done, done, CompletableFutures.transform(response, Optional::of));
    }
}
