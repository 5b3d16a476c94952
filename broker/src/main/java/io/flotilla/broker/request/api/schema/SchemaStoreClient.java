package io.flotilla.broker.request.api.schema;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.schema.core.SchemaCore;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Sends requests to the coordinator of the schema registry, without retries. Only a change creates the registry's
 * topic, so that a cluster without schemas has none. Futures fail with a FlotillaException. Thread-safe.
 *
 * @param catchUp completes once this broker has applied the metadata that the controller has now
 */
public record SchemaStoreClient(
        Router<SchemaStoreRequest, SchemaStoreResponse> router, Supplier<CompletionStage<?>> catchUp) {

    public CompletableFuture<SchemaStoreResponse> call(SchemaStoreRequest.Builder request) {
        return send(request.build()).exceptionally(failure -> {
            FlotillaError error = StatusErrors.ofFailure(failure);
            // Without the leader hint, which clients would take for that of their own partition or coordinator.
            throw new FlotillaError(
                            error.code(), error.message(), error.outcome(), Optional.empty(), error.retryAfterMs())
                    .exception();
        });
    }

    private CompletableFuture<SchemaStoreResponse> send(SchemaStoreRequest request) {
        if (SchemaCore.isChange(request) || router.checkLevel().isPresent() || hasTopic()) {
            return router.toCoordinator("", request);
        }
        return catchUp.get()
                .toCompletableFuture()
                .thenCompose(current -> hasTopic()
                        ? router.toCoordinator("", request)
                        : CompletableFuture.completedFuture(
                                new SchemaCore(() -> 0, mirror -> false).handle(request, subject -> true)));
    }

    private boolean hasTopic() {
        return router.locator().topic().isPresent();
    }
}
