package io.flotilla.kafka.api.share;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.MirrorTag;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ExportedShareState;
import io.flotilla.proto.v1.DeleteShareGroupOffsetsRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.ResetShareGroupOffsetsRequest;
import io.flotilla.proto.v1.ShareOffsetsResult;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Describes, alters and deletes the offsets of share groups. Unlike Kafka's, any broker accepts these requests. */
public record ShareOffsetsHandler(KafkaContext context, KafkaRequest request, CallContext caller) {

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case DESCRIBE_SHARE_GROUP_OFFSETS -> describe(request.body(DescribeShareGroupOffsetsRequestData.class));
            case ALTER_SHARE_GROUP_OFFSETS -> alter(request.body(AlterShareGroupOffsetsRequestData.class));
            case DELETE_SHARE_GROUP_OFFSETS -> delete(request.body(DeleteShareGroupOffsetsRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<DescribeShareGroupOffsetsResponseData> describe(DescribeShareGroupOffsetsRequestData body) {
        Optional<byte[]> export = MirrorTag.SHARE_STATE.in(body);
        if (export.isPresent() && context.image().featureLevel() >= FeatureRange.MIRRORED_SHARE_STATE) {
            return export(export.get());
        }
        Set<String> seen = new TreeSet<>();
        return CompletableFutures.allAsList(body.groups().stream()
                        .filter(group -> seen.add(group.groupId()))
                        .map(this::describe)
                        .toList())
                .thenApply(groups -> new DescribeShareGroupOffsetsResponseData().setGroups(groups));
    }

    private CompletionStage<DescribeShareGroupOffsetsResponseData> export(byte[] field) {
        ExportShareState wanted;
        try {
            wanted = ExportShareState.parseFrom(field);
        } catch (InvalidProtocolBufferException e) {
            throw new InvalidFrameException("invalid request for the state of a share group: " + e.getMessage());
        }
        // With stale metadata, the state of a new topic would seem deleted.
        return context.currentImage(caller)
                .thenCompose(image -> context.shareAdmin().export(wanted, caller))
                .exceptionally(failure -> ExportedShareState.newBuilder()
                        .setError(io.flotilla.model.wire.Errors.toMessage(KafkaErrors.of(failure)))
                        .build())
                .thenApply(state -> {
                    var response = new DescribeShareGroupOffsetsResponseData();
                    MirrorTag.SHARE_STATE.set(response, state.toByteArray());
                    return response;
                });
    }

    /** As in Kafka, a group that does not exist has no offsets, which is not an error. */
    private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describe(
            DescribeShareGroupOffsetsRequestGroup wanted) {
        return CompletableFuture.completedFuture(DescribeShareGroupRequest.newBuilder()
                        .setGroup(wanted.groupId())
                        .build())
                .thenCompose(describe -> context.shareAdmin().describeStored(describe, caller))
                .handle((found, failure) -> {
                    var response = new DescribeShareGroupOffsetsResponseGroup().setGroupId(wanted.groupId());
                    if (failure != null && KafkaErrors.of(failure).code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                        ApiError error = groupError(failure);
                        return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
                    }
                    Map<String, Map<Integer, SharePartitionDescription>> stored = new TreeMap<>();
                    if (failure == null) {
                        found.getPartitionsList()
                                .forEach(each -> stored.computeIfAbsent(each.getTopic(), topic -> new TreeMap<>())
                                        .put(each.getPartition(), each));
                    }
                    if (wanted.topics() == null) {
                        stored.forEach((topic, partitions) ->
                                response.topics().add(describe(topic, partitions.keySet(), partitions)));
                    } else {
                        wanted.topics()
                                .forEach(topic -> response.topics()
                                        .add(describe(
                                                topic.topicName(),
                                                topic.partitions(),
                                                stored.getOrDefault(topic.topicName(), Map.of()))));
                    }
                    return response;
                });
    }

    private DescribeShareGroupOffsetsResponseTopic describe(
            String name, Collection<Integer> partitions, Map<Integer, SharePartitionDescription> stored) {
        var topic =
                new DescribeShareGroupOffsetsResponseTopic().setTopicName(name).setTopicId(topicId(name));
        Optional<FlotillaError> denied =
                context.authorizer().check(caller, AclOperation.DESCRIBE, Resource.topic(name));
        for (int index : partitions) {
            var partition = new DescribeShareGroupOffsetsResponsePartition()
                    .setPartitionIndex(index)
                    .setStartOffset(-1);
            SharePartitionDescription found = stored.get(index);
            if (denied.isPresent()) {
                partition.setErrorCode(KafkaErrors.ofAdmin(denied.get()).code());
            } else if (found != null) {
                partition
                        .setStartOffset(found.getStartOffset())
                        .setLag(found.hasDepth() ? found.getDepth() : -1)
                        .setLeaderEpoch(context.image()
                                .topics()
                                .named(name)
                                .flatMap(known -> known.partition(index))
                                .map(PartitionState::leaderEpoch)
                                .orElse(-1));
            }
            topic.partitions().add(partition);
        }
        return topic;
    }

    private CompletionStage<AlterShareGroupOffsetsResponseData> alter(AlterShareGroupOffsetsRequestData body) {
        var reset = ResetShareGroupOffsetsRequest.newBuilder().setGroup(body.groupId());
        body.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> reset.addOffsetsBuilder()
                                .setTopic(topic.topicName())
                                .setPartition(partition.partitionIndex())
                                .setOffset(partition.startOffset())));
        return context.currentImage(caller)
                .thenCompose(image -> context.shareAdmin().reset(reset.build(), caller))
                .handle((done, failure) -> {
                    var response = new AlterShareGroupOffsetsResponseData();
                    if (failure != null) {
                        ApiError error = groupError(failure);
                        return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
                    }
                    Iterator<ShareOffsetsResult> results = done.getResultsList().iterator();
                    body.topics()
                            .forEach(topic -> response.responses()
                                    .add(new AlterShareGroupOffsetsResponseTopic()
                                            .setTopicName(topic.topicName())
                                            .setTopicId(topicId(topic.topicName()))
                                            .setPartitions(topic.partitions().stream()
                                                    .map(partition -> {
                                                        ApiError error = KafkaErrors.ofEntry(
                                                                results.next().getError());
                                                        return new AlterShareGroupOffsetsResponsePartition()
                                                                .setPartitionIndex(partition.partitionIndex())
                                                                .setErrorCode(error.error()
                                                                        .code())
                                                                .setErrorMessage(error.message());
                                                    })
                                                    .toList())));
                    return response;
                });
    }

    private CompletionStage<DeleteShareGroupOffsetsResponseData> delete(DeleteShareGroupOffsetsRequestData body) {
        var delete = DeleteShareGroupOffsetsRequest.newBuilder().setGroup(body.groupId());
        body.topics().forEach(topic -> delete.addTopics(topic.topicName()));
        return context.currentImage(caller)
                .thenCompose(image -> context.shareAdmin().deleteOffsets(delete.build(), caller))
                .handle((done, failure) -> {
                    var response = new DeleteShareGroupOffsetsResponseData();
                    if (failure != null) {
                        ApiError error = groupError(failure);
                        return response.setErrorCode(error.error().code()).setErrorMessage(error.message());
                    }
                    for (int i = 0; i < delete.getTopicsCount(); i++) {
                        ApiError error = KafkaErrors.ofEntry(done.getResults(i).getError());
                        response.responses()
                                .add(new DeleteShareGroupOffsetsResponseTopic()
                                        .setTopicName(delete.getTopics(i))
                                        .setTopicId(error.isSuccess() ? topicId(delete.getTopics(i)) : Uuid.ZERO_UUID)
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message()));
                    }
                    return response;
                });
    }

    /** Zero unless the topic exists, and the caller may describe it. */
    private Uuid topicId(String name) {
        return context.image()
                .topics()
                .named(name)
                .filter(topic -> context.authorizer().mayDescribeTopic(caller, name))
                .map(topic -> TopicIds.toUuid(topic.id()))
                .orElse(Uuid.ZERO_UUID);
    }

    private static ApiError groupError(Throwable failure) {
        FlotillaError error = KafkaErrors.of(failure);
        return new ApiError(
                error.code() == ErrorCode.INCONSISTENT_GROUP_PROTOCOL
                        ? Errors.GROUP_ID_NOT_FOUND
                        : KafkaErrors.ofCoordinator(error),
                KafkaErrors.message(error));
    }
}
