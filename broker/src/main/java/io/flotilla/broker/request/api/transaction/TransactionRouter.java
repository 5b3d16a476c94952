package io.flotilla.broker.request.api.transaction;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.peer.TransactionPeers;
import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.ForwardTransactionRequest;
import io.flotilla.proto.internal.v1.ForwardTransactionResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the coordinators of transactional ids, and forwards requests to them without retries. Futures fail with a
 * FlotillaException. Thread-safe.
 */
public record TransactionRouter(
        InternalTopicCreator topic, CoordinatorLocator locator, TransactionPeers peers, BrokerEndpoints endpoints) {
    /** Returns the coordinator's broker id. The first call in a cluster creates __transaction_state. */
    CompletableFuture<Integer> findCoordinator(String id) {
        Optional<FlotillaError> error = TransactionErrors.checkFeatureLevel(locator.featureLevel());
        if (error.isPresent() || locator.featureLevel() == 0) {
            return CompletableFuture.failedFuture(
                    error.orElseGet(() -> locator.notCoordinator(id)).exception());
        }
        return topic.ensureExists()
                .thenApply(image -> CoordinatorClient.leader(locator.locate(id))
                        .orElseThrow(() -> locator.notCoordinator(id).exception()))
                .toCompletableFuture();
    }

    CompletableFuture<ForwardTransactionResponse> forward(String id, ForwardTransactionRequest.Builder request) {
        return TransactionErrors.checkId(id)
                .map(error -> CompletableFuture.<Integer>failedFuture(error.exception()))
                .orElseGet(() -> findCoordinator(id))
                .thenCompose(broker -> CallbackFuture.of(reply -> peers.forward(broker, request, reply)));
    }

    /** The client endpoint of the id's coordinator; empty if it has none. */
    String endpointOf(String id, CallContext caller) {
        return CoordinatorClient.leader(locator.locate(id))
                .map(broker -> endpoints.clientEndpoint(broker, caller.clientListener()))
                .orElse("");
    }
}
