package io.flotilla.mirror.admin;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.schema.SchemaApi;
import io.flotilla.mirror.compare.Findings;
import io.flotilla.mirror.compare.GroupOffsets;
import io.flotilla.mirror.compare.Progress;
import io.flotilla.mirror.compare.TopicComparison;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Mirror;
import io.flotilla.model.image.MirrorRules;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.CopyOffsets;
import io.flotilla.proto.internal.v1.MirrorOperation;
import io.flotilla.proto.internal.v1.MirrorPeerServiceGrpc;
import io.flotilla.proto.internal.v1.MirrorProgressRequest;
import io.flotilla.proto.internal.v1.MirrorProgressResponse;
import io.flotilla.proto.internal.v1.MirrorResult;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.ListGroupsRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * What mirrors use of this cluster. Thread-safe; never blocks.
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
        SchemaApi schemas,
        Authorizer authorizer,
        Supplier<UUID> uuids) {
    private static final long PROGRESS_TIMEOUT_MS = 4_000;

    public MetadataImage image() {
        return applied.get();
    }

    public Mirror mirror(String name) {
        return Optional.ofNullable(image().mirrors().get(name))
                .orElseThrow(() -> MirrorRules.notFound(name).exception());
    }

    /** By name, including the promoted ones. */
    public SortedMap<String, TopicImage> topics(Mirror mirror) {
        return new TopicComparison(mirror, image()).copies();
    }

    List<Integer> liveBrokers() {
        return image().brokers().all().stream()
                .filter(broker -> !broker.fenced())
                .map(BrokerRegistration::brokerId)
                .toList();
    }

    ByteString newId() {
        return Ids.bytes(new TopicId(uuids.get()));
    }

    public CompletableFuture<MirrorResult> change(AsyncTask task, Mirror mirror, MirrorOperation.Builder change) {
        change.setName(mirror.name()).setSourceClusterId(mirror.sourceClusterId());
        var operation = AdministrativeOperation.newBuilder().setMirror(change);
        if (change.hasCreate() || change.hasDelete()) { // a retry of the others has the same result
            operation.setRequestId(newId());
        }
        return task.call(administer(operation, task.caller())).thenApply(AdministrativeResult::getMirror);
    }

    /** Completes once this broker has applied the change. */
    CompletionStage<AdministrativeResult> administer(AdministrativeOperation.Builder operation, CallContext caller) {
        return controller
                .administer(operation.build(), caller)
                .thenCompose(
                        result -> revisions.await(result.getRevision(), caller).thenApply(image -> result));
    }

    /** Each broker responds once its metadata is as recent as this broker's. One that does not is left out. */
    public CompletableFuture<Progress> progress(AsyncTask task, Mirror mirror, boolean withLogs) {
        Map<String, TopicImage> topics = topics(mirror);
        var request = MirrorProgressRequest.newBuilder()
                .setMirror(mirror.name())
                .setMinRevision(image().revision())
                .setWithLogs(withLogs)
                .build();
        var method = peers.method(MirrorPeerServiceGrpc.getMirrorProgressMethod());
        Map<Integer, MirrorProgressResponse> responses = new ConcurrentSkipListMap<>();
        return task.call(CompletableFutures.allAsList(liveBrokers().stream()
                        .map(broker -> method.call(broker, request, PROGRESS_TIMEOUT_MS)
                                .thenAccept(response -> responses.put(broker, response))
                                .exceptionally(failure -> null))
                        .toList()))
                .thenApply(done -> new Progress(mirror, topics, responses));
    }

    /** Reports the coordinators that do not respond. */
    CompletableFuture<Set<String>> groupIds(AsyncTask task, Findings findings) {
        return task.call(groups.listGroups(ListGroupsRequest.getDefaultInstance(), task.caller()))
                .thenApply(response -> {
                    response.getErrorsList()
                            .forEach(error -> findings.failed("this cluster's groups", error.getMessage()));
                    return new TreeSet<>(Lists.transform(response.getGroupsList(), group -> group.getGroup()));
                });
    }

    /** A group that does not exist has no offsets. One that cannot be read is reported, and omitted. */
    CompletableFuture<Map<String, GroupOffsets>> offsets(AsyncTask task, List<String> ids, Findings findings) {
        var request = DescribeGroupsRequest.newBuilder().addAllGroups(ids).build();
        return task.call(groups.describeGroups(request, task.caller())).thenApply(response -> {
            Map<String, GroupOffsets> found = new TreeMap<>();
            for (var group : response.getGroupsList()) {
                if (group.hasError()
                        && Errors.ofMessage(group.getError()).code().mayPass()) {
                    findings.failed(
                            "group " + group.getGroup(), group.getError().getMessage());
                } else {
                    found.put(group.getGroup(), GroupOffsets.of(group));
                }
            }
            return found;
        });
    }

    CompletableFuture<?> store(CopyOffsets offsets) {
        return shares.router()
                .with(peers.method(CoordinationServiceGrpc.getCoordinateMethod()))
                .toCoordinator(
                        offsets.getGroup(),
                        CoordinateRequest.newBuilder().setCopy(offsets).build());
    }

    public static void reject(Optional<FlotillaError> error) {
        if (error.isPresent()) {
            throw error.get().exception();
        }
    }
}
