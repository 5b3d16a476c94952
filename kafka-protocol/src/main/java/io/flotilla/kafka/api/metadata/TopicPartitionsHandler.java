package io.flotilla.kafka.api.metadata;

import io.flotilla.kafka.api.handler.AuthorizedOperations;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.api.handler.ResponseEncoder;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Handles DescribeTopicPartitions (KIP-966): partitions with their ELR, in pages ordered by topic name. */
public record TopicPartitionsHandler(
        KafkaContext context, KafkaRequest request, CallContext caller, ResponseEncoder encoder) {
    /** The most partitions in one response; the default of Kafka's max.request.partition.size.limit. */
    private static final int PARTITIONS_MAX = 2_000;

    public CompletionStage<ApiMessage> handle() {
        DescribeTopicPartitionsRequestData body = request.body(DescribeTopicPartitionsRequestData.class);
        NavigableSet<String> named = new TreeSet<>();
        body.topics().forEach(topic -> named.add(topic.name()));
        var cursor = body.cursor();
        if (cursor != null
                && (cursor.partitionIndex() < 0 || !(named.isEmpty() || named.contains(cursor.topicName())))) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "the cursor must name a requested partition")
                    .exception();
        }
        return new MetadataHandler(context)
                .image(caller)
                .thenCompose(image -> named.stream()
                                .allMatch(name -> image.topics().named(name).isPresent())
                        ? CompletableFuture.completedFuture(image)
                        : context.currentImage(caller))
                .thenCompose(image -> encoder.submit(
                        Math.min(PARTITIONS_MAX, partitionCount(named, image)), () -> page(named, body, image)));
    }

    private static int partitionCount(Set<String> named, MetadataImage image) {
        return named.isEmpty()
                ? image.topics().partitionCount()
                : named.stream()
                        .flatMap(name -> image.topics().named(name).stream())
                        .mapToInt(topic -> topic.partitions().size())
                        .sum();
    }

    private DescribeTopicPartitionsResponseData page(
            NavigableSet<String> named, DescribeTopicPartitionsRequestData body, MetadataImage image) {
        var start = Objects.requireNonNullElseGet(body.cursor(), DescribeTopicPartitionsRequestData.Cursor::new);
        Set<String> names =
                named.isEmpty() ? image.topics().namesFrom(start.topicName()) : named.tailSet(start.topicName(), true);
        var response = new DescribeTopicPartitionsResponseData();
        int remaining = Math.max(1, Math.min(PARTITIONS_MAX, body.responsePartitionLimit()));
        for (String name : names) {
            Optional<TopicImage> topic = image.topics().named(name);
            if (named.isEmpty() && !context.authorizer().mayDescribeTopic(caller, name)) {
                continue;
            }
            var described = new DescribeTopicPartitionsResponseTopic().setName(name);
            if (context.authorizer()
                    .check(caller, AclOperation.DESCRIBE, Resource.topic(name))
                    .isPresent()) {
                response.topics().add(described.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
            } else if (remaining == 0) {
                return response.setNextCursor(new Cursor().setTopicName(name));
            } else if (topic.isEmpty()) {
                Errors error = TopicName.validate(name).isPresent()
                        ? Errors.INVALID_TOPIC_EXCEPTION
                        : Errors.UNKNOWN_TOPIC_OR_PARTITION;
                response.topics().add(described.setErrorCode(error.code()));
            } else {
                response.topics()
                        .add(described
                                .setTopicId(TopicIds.toUuid(topic.get().id()))
                                .setIsInternal(image.isInternalTopic(name))
                                .setTopicAuthorizedOperations(
                                        AuthorizedOperations.of(Resource.topic(name), context, caller)));
                List<PartitionState> partitions = topic.get().partitions();
                int index = name.equals(start.topicName()) ? start.partitionIndex() : 0;
                for (; index < partitions.size() && remaining > 0; index++, remaining--) {
                    described.partitions().add(partition(index, partitions.get(index), image));
                }
                if (index < partitions.size()) {
                    return response.setNextCursor(
                            new Cursor().setTopicName(name).setPartitionIndex(index));
                }
            }
        }
        return response;
    }

    private DescribeTopicPartitionsResponsePartition partition(int index, PartitionState state, MetadataImage image) {
        return new DescribeTopicPartitionsResponsePartition()
                .setPartitionIndex(index)
                .setLeaderId(LiveBroker.find(image, state.leader(), context.listener())
                        .map(LiveBroker::id)
                        .orElse(PartitionState.NO_LEADER))
                .setLeaderEpoch(state.leaderEpoch())
                .setReplicaNodes(state.replicaIds())
                .setIsrNodes(state.isr())
                .setEligibleLeaderReplicas(state.elr())
                .setLastKnownElr(
                        state.lastKnownLeader() == PartitionState.NO_LEADER
                                ? List.of()
                                : List.of(state.lastKnownLeader()))
                .setOfflineReplicas(state.replicaIds().stream()
                        .filter(id ->
                                LiveBroker.find(image, id, context.listener()).isEmpty())
                        .toList());
    }
}
