package io.flotilla.broker.request.api.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.api.data.MirrorLogs;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinateResponse;
import io.flotilla.proto.internal.v1.SavedGroupState;
import io.flotilla.proto.internal.v1.TopicRestoreOperation;
import io.flotilla.proto.v1.BeginTopicRestoreRequest;
import io.flotilla.proto.v1.BeginTopicRestoreResponse;
import io.flotilla.proto.v1.CompleteTopicRestoreRequest;
import io.flotilla.proto.v1.CompleteTopicRestoreResponse;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.RestoreBatchesRequest;
import io.flotilla.proto.v1.RestoreBatchesResponse;
import io.flotilla.proto.v1.RestoreGroupRequest;
import io.flotilla.proto.v1.RestoreGroupResponse;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Authorizes and runs the requests of restore.proto. A caller could store any bytes as records and as any group's
 * state, so they need ALTER on the cluster. Futures fail with a FlotillaException. Thread-safe; never blocks.
 */
public final class RestoreApi {
    private final AdminApi admin;
    private final Ports ports;
    private final RestoredBatches batches;

    /**
     * @param toCoordinator sends a request to the coordinator of a group
     * @param validation checks batches off the event loops
     * @param objectBytes the size of a full tiered object
     */
    public record Ports(
            ControllerForwarder controller,
            RevisionWaiter revisions,
            Supplier<MetadataImage> image,
            Authorizer authorizer,
            MirrorLogs logs,
            BiFunction<String, CoordinateRequest, CompletableFuture<CoordinateResponse>> toCoordinator,
            Supplier<UUID> uuids,
            Executor validation,
            int objectBytes) {}

    public RestoreApi(AdminApi admin, Ports ports) {
        this.admin = admin;
        this.ports = ports;
        this.batches = new RestoredBatches(ports.logs(), ports.validation(), ports.objectBytes());
    }

    public CompletableFuture<BeginTopicRestoreResponse> begin(BeginTopicRestoreRequest request, CallContext caller) {
        return authorized(caller, image -> {
            reject(FeatureRange.check("restoring a topic needs", FeatureRange.TOPIC_RESTORE, image.featureLevel()));
            topicId(request.getSource().getTopicId());
            NewTopic topic = placed(request, image);
            var creation = CreateTopicsRequest.newBuilder()
                    .addTopics(topic)
                    .setValidateOnly(true)
                    .build();
            var response = BeginTopicRestoreResponse.newBuilder();
            return admin.createTopics(creation, caller).thenCompose(validated -> {
                CreateTopicResult result = validated.getResults(0);
                // The controller knows whether an existing topic is that of an earlier attempt.
                if (result.hasError()
                        && (request.getValidateOnly()
                                || result.getError().getCode() != ErrorCode.TOPIC_ALREADY_EXISTS.number())) {
                    throw Errors.ofMessage(result.getError()).exception();
                }
                NewTopic normalized = ConfigNormalizer.normalize(creation).getTopics(0);
                for (ConfigEntry entry : admin.describeNewTopic(
                        topic.getName(), normalized.getConfigsMap(), image, CallContext.internal("restore"))) {
                    response.putEffectiveConfigs(entry.getKey(), entry.getValue());
                }
                if (request.getValidateOnly()) {
                    return CompletableFuture.completedFuture(response.build());
                }
                var step = TopicRestoreOperation.newBuilder()
                        .setTopicId(Ids.bytes(new TopicId(ports.uuids().get())));
                step.getCreateBuilder().setTopic(normalized).setSource(request.getSource());
                return administer(step, request, caller)
                        .thenApply(created -> response.setRevision(created.getRevision())
                                .setTopicId(created.getTopicRestore().getTopicId())
                                .build());
            });
        });
    }

    private NewTopic placed(BeginTopicRestoreRequest request, MetadataImage image) {
        var topic = request.getTopic().toBuilder();
        if (request.getSource().getCheckpoint().startsWith(TrashRules.MOVE_PREFIX)) {
            reject(FeatureRange.check("moving from the trash needs", FeatureRange.BOUND_QUEUES, image.featureLevel()));
        } else {
            topic.clearAssignments();
        }
        return topic.setReplicationFactor(Math.min(
                        topic.getReplicationFactor(), image.uncordoned().size()))
                .build();
    }

    public CompletableFuture<RestoreBatchesResponse> restoreBatches(RestoreBatchesRequest request, CallContext caller) {
        return authorized(caller, image -> batches.append(restoring(request.getTopicId(), image), request));
    }

    public CompletableFuture<RestoreGroupResponse> restoreGroup(RestoreGroupRequest request, CallContext caller) {
        return authorized(caller, image -> {
            restoring(request.getTopicId(), image);
            var forwarded = CoordinateRequest.newBuilder();
            forwarded
                    .getRestoreBuilder()
                    .setGroup(request.getGroup())
                    .setTopicId(request.getTopicId())
                    .setState(parse(request.getState()));
            return ports.toCoordinator()
                    .apply(request.getGroup(), forwarded.build())
                    .thenApply(CoordinateResponse::getRestore);
        });
    }

    public CompletableFuture<CompleteTopicRestoreResponse> complete(
            CompleteTopicRestoreRequest request, CallContext caller) {
        return authorized(caller, image -> {
            reject(FeatureRange.check("restoring a topic needs", FeatureRange.TOPIC_RESTORE, image.featureLevel()));
            var step = TopicRestoreOperation.newBuilder().setTopicId(Ids.bytes(topicId(request.getTopicId())));
            return administer(step.setComplete(true).addAllStartOffsets(request.getStartOffsetsList()), request, caller)
                    .thenApply(result -> CompleteTopicRestoreResponse.newBuilder()
                            .setRevision(result.getRevision())
                            .build());
        });
    }

    private <R> CompletableFuture<R> authorized(
            CallContext caller, Function<MetadataImage, CompletableFuture<R>> action) {
        return ports.authorizer()
                .ifAllowed(
                        caller,
                        AclOperation.ALTER,
                        Resource.CLUSTER,
                        () -> CompletableFuture.completedFuture(ports.image().get())
                                .thenCompose(action));
    }

    private CompletableFuture<AdministrativeResult> administer(
            TopicRestoreOperation.Builder step, Message request, CallContext caller) {
        var operation =
                AdministrativeOperation.newBuilder().setTopicRestore(step).build();
        return ports.authorizer()
                .audit()
                .change(caller, request, ports.controller().administer(operation, caller))
                .thenCompose(result -> ports.revisions()
                        .awaitBestEffort(result.getRevision(), caller)
                        .thenApply(image -> result));
    }

    private static TopicImage restoring(ByteString id, MetadataImage image) {
        Optional<TopicImage> topic = image.topics().withId(topicId(id));
        reject(TopicImage.checkRestoring(topicId(id), topic));
        return topic.orElseThrow();
    }

    private static TopicId topicId(ByteString id) {
        if (id.size() != 2 * Long.BYTES) {
            throw invalid("a topic id has 16 bytes, not " + id.size());
        }
        return Ids.topic(id);
    }

    private static SavedGroupState parse(ByteString bytes) {
        try {
            SavedGroupState state = SavedGroupState.parseFrom(bytes);
            if ((state.getOffsetsCount() > 0 ? 1 : 0) + (state.hasShare() ? 1 : 0) + (state.hasRedriven() ? 1 : 0)
                    != 1) {
                throw invalid("the group's state is not of exactly one kind that this version knows");
            }
            return state;
        } catch (InvalidProtocolBufferException e) {
            throw invalid("the group's state is malformed: " + e.getMessage());
        }
    }

    private static FlotillaException invalid(String message) {
        return FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, message).exception();
    }

    private static void reject(Optional<FlotillaError> error) {
        if (error.isPresent()) {
            throw error.get().exception();
        }
    }
}
