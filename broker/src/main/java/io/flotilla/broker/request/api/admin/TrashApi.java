package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.ListTrashRequest;
import io.flotilla.proto.v1.ListTrashResponse;
import io.flotilla.proto.v1.PurgeTrashRequest;
import io.flotilla.proto.v1.PurgeTrashResponse;
import io.flotilla.proto.v1.ReadTrashRequest;
import io.flotilla.proto.v1.ReadTrashResponse;
import io.flotilla.proto.v1.ReleaseTrashRequest;
import io.flotilla.proto.v1.ReleaseTrashResponse;
import io.flotilla.proto.v1.TrashServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Authorizes the requests of trash.proto, and passes each on to the broker that it names. That broker's failure is part
 * of the response, so that the client does not retry it elsewhere. Thread-safe; never blocks.
 *
 * @param controllerRevision negative if no controller responds
 * @param confirmedRevision the same, but never from a deposed controller, which may not know of a deletion or a restore
 */
public record TrashApi(
        GrpcPeerClient peers,
        Authorizer authorizer,
        Supplier<CompletableFuture<Long>> controllerRevision,
        Supplier<CompletableFuture<Long>> confirmedRevision) {
    public CompletableFuture<ListTrashResponse> list(ListTrashRequest request, CallContext caller) {
        return authorized(
                caller,
                AclOperation.DESCRIBE,
                () -> latestRevision()
                        .thenCompose(revision -> peers.method(TrashServiceGrpc.getListTrashMethod())
                                .call(
                                        request.getBrokerId(),
                                        request.toBuilder()
                                                .setMinRevision(revision)
                                                .build(),
                                        timeoutMs(caller)))
                        .thenApply(response -> response.toBuilder()
                                .clearEntries()
                                .addAllEntries(response.getEntriesList().stream()
                                        .filter(entry -> authorizer.mayDescribeTopic(
                                                caller, entry.getTopic().getName()))
                                        .toList())
                                .build())
                        .exceptionally(failure -> ListTrashResponse.newBuilder()
                                .setError(errorOf(failure))
                                .build()));
    }

    public CompletableFuture<ReadTrashResponse> read(ReadTrashRequest request, CallContext caller) {
        return authorized(
                caller,
                AclOperation.ALTER,
                () -> authorizer.ifAllowed(caller, AclOperation.READ, Resource.topic(request.getTopic()), () -> {
                    var response = peers.method(TrashServiceGrpc.getReadTrashMethod())
                            .call(request.getBrokerId(), request, timeoutMs(caller))
                            .exceptionally(failure -> ReadTrashResponse.newBuilder()
                                    .setError(errorOf(failure))
                                    .build());
                    return request.getPosition() == 0 ? authorizer.audit().change(caller, request, response) : response;
                }));
    }

    public CompletableFuture<PurgeTrashResponse> purge(PurgeTrashRequest request, CallContext caller) {
        return authorized(caller, AclOperation.ALTER, () -> {
            var response = confirmedRevision
                    .get()
                    .thenCompose(revision -> peers.method(TrashServiceGrpc.getPurgeTrashMethod())
                            .call(
                                    request.getBrokerId(),
                                    request.toBuilder()
                                            .setMinRevision(Math.max(
                                                    revision,
                                                    peers.image().get().revision()))
                                            .build(),
                                    timeoutMs(caller))
                            .thenApply(purged -> revision < 0 ? unconfirmed(purged) : purged))
                    .exceptionally(failure -> PurgeTrashResponse.newBuilder()
                            .setError(errorOf(failure))
                            .build());
            return authorizer.audit().change(caller, request, response);
        });
    }

    public CompletableFuture<ReleaseTrashResponse> release(ReleaseTrashRequest request, CallContext caller) {
        return authorized(caller, AclOperation.ALTER, () -> {
            var response = confirmedRevision
                    .get()
                    .thenCompose(revision -> {
                        if (revision < 0) {
                            throw noController("another restore of these records")
                                    .exception();
                        }
                        return peers.method(TrashServiceGrpc.getReleaseTrashMethod())
                                .call(
                                        request.getBrokerId(),
                                        request.toBuilder()
                                                .setMinRevision(revision)
                                                .build(),
                                        timeoutMs(caller));
                    })
                    .exceptionally(failure -> ReleaseTrashResponse.newBuilder()
                            .setError(errorOf(failure))
                            .build());
            return authorizer.audit().change(caller, request, response);
        });
    }

    /** Without a controller, neither broker can tell whether it has missed a deletion. */
    private static PurgeTrashResponse unconfirmed(PurgeTrashResponse purged) {
        return purged.hasError()
                ? purged
                : purged.toBuilder()
                        .setError(Errors.toMessage(noController("a recent deletion")))
                        .build();
    }

    private static FlotillaError noController(String missed) {
        return FlotillaError.notApplied(
                ErrorCode.OVERLOADED, "no controller responds, so the broker may not know of " + missed);
    }

    private <R> CompletableFuture<R> authorized(
            CallContext caller, AclOperation operation, Supplier<CompletableFuture<R>> action) {
        return authorizer.ifAllowed(
                caller,
                operation,
                Resource.CLUSTER,
                () -> FeatureRange.check(
                                "the trash needs",
                                FeatureRange.TRASH,
                                peers.image().get().featureLevel())
                        .map(error -> CompletableFuture.<R>failedFuture(error.exception()))
                        .orElseGet(action));
    }

    /** The deletion that a request follows may have gone through another broker. */
    private CompletableFuture<Long> latestRevision() {
        return controllerRevision
                .get()
                .thenApply(revision -> Math.max(revision, peers.image().get().revision()));
    }

    /** Leaves time to tell the caller which broker is silent. */
    private long timeoutMs(CallContext caller) {
        return Math.max(1, peers.remainingMs(caller) / 2);
    }

    private static Error errorOf(Throwable failure) {
        return Errors.toMessage(StatusErrors.ofFailure(failure));
    }
}
