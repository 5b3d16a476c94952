package io.flotilla.broker.request.api.schema;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.schema.core.SchemaCore;
import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.FoundSubject;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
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

    /** The ids and GUIDs of the subject's versions that are not deleted. */
    public CompletableFuture<Set<SchemaKey>> idsOf(String subject) {
        var read = ReadSubject.newBuilder().setSubject(subject).setWithGuids(true);
        return call(SchemaStoreRequest.newBuilder().setRead(read)).thenApply(response -> {
            FoundSubject found = response.getRead();
            Set<SchemaKey> ids = new HashSet<>();
            Subjects.live(found.getDescription().getSubject())
                    .forEach(version -> ids.add(SchemaKey.of(version.getId())));
            found.getGuidsList().forEach(guid -> ids.add(SchemaKey.of(UUID.fromString(guid))));
            return ids;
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
                        : CompletableFuture.completedFuture(new SchemaCore(() -> 0, mirror -> false, topic -> false)
                                .handle(request, subject -> true, /* hasSpace= */ false)));
    }

    private boolean hasTopic() {
        return router.locator().topic().isPresent();
    }
}
