package io.flotilla.mirror.admin;

import com.google.common.collect.Maps;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.peer.controller.ControllerForwarder;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.group.PartitionLagClient.PartitionOffset;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.CopyOffsets;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.MirrorResult;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What mirrors use of this cluster. Thread-safe; a method that takes a {@link Task} blocks.
 *
 * @param self this broker's id
 */
public record TargetCluster(
        int self,
        GrpcPeerClient peers,
        ControllerForwarder controller,
        RevisionWaiter revisions,
        Supplier<MetadataImage> applied,
        AdminApi admin,
        GroupApi groups,
        ShareAdminApi shares,
        Authorizer authorizer) {
    MetadataImage image() {
        return applied.get();
    }

    Mirror mirror(String name) {
        return Optional.ofNullable(image().mirrors().get(name))
                .orElseThrow(() -> MirrorRules.notFound(name).exception());
    }

    /** By name, including the promoted ones. */
    SortedMap<String, TopicImage> topics(Mirror mirror) {
        return new TreeMap<>(Maps.filterValues(
                image().topics().byName(),
                topic -> topic.mirror()
                        .filter(state -> state.mirror().equals(mirror.name()))
                        .isPresent()));
    }

    MirrorResult change(Task task, Mirror mirror, MirrorOperation.Builder change) {
        change.setName(mirror.name()).setSourceClusterId(mirror.sourceClusterId());
        var operation = AdministrativeOperation.newBuilder().setMirror(change);
        if (change.hasCreate() || change.hasDelete()) { // a retry of the others has the same result
            operation.setRequestId(Ids.bytes(new TopicId(UUID.randomUUID())));
        }
        return task.await(administer(operation, task.caller())).getMirror();
    }

    /** Completes once this broker has applied the change. */
    CompletionStage<AdministrativeResult> administer(AdministrativeOperation.Builder operation, CallContext caller) {
        return controller
                .administer(operation.build(), caller)
                .thenCompose(
                        result -> revisions.await(result.getRevision(), caller).thenApply(image -> result));
    }

    /** The high watermarks of those partitions whose leaders respond. */
    Map<PartitionId, Long> ends(Task task, Stream<PartitionId> partitions) {
        Map<PartitionId, Long> ends = new HashMap<>();
        task.await(shares.lags()
                        .measure(partitions
                                .map(id -> new PartitionOffset(id, Long.MAX_VALUE))
                                .toList()))
                .forEach((query, result) -> ends.put(query.partition(), result.getLogEndOffset()));
        return ends;
    }

    CompletableFuture<?> store(CopyOffsets offsets) {
        return shares.router()
                .with(peers.method(CoordinationServiceGrpc.getCoordinateMethod()))
                .toCoordinator(
                        offsets.getGroup(),
                        CoordinateRequest.newBuilder().setCopy(offsets).build());
    }

    static void reject(Optional<FlotillaError> error) {
        if (error.isPresent()) {
            throw error.get().exception();
        }
    }
}
