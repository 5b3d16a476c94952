package io.flotilla.kafka.api.admin;

import io.flotilla.kafka.api.handler.ByTopic;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsResponse;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectionResult;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.OngoingReassignment;
import io.flotilla.proto.v1.PartitionReassignment;
import io.flotilla.proto.v1.PartitionReassignmentResult;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Handles leader elections, partition reassignments and the removal of brokers. Each partition succeeds or fails
 * independently.
 */
public record ReplicasHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final int MOVE_WAIT_MS = 5_000;

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case ELECT_LEADERS -> elect(request.body(ElectLeadersRequestData.class));
            case ALTER_PARTITION_REASSIGNMENTS -> reassign(request.body(AlterPartitionReassignmentsRequestData.class));
            case LIST_PARTITION_REASSIGNMENTS -> list(request.body(ListPartitionReassignmentsRequestData.class));
            case UNREGISTER_BROKER ->
                context.admin()
                        .unregisterBroker(
                                UnregisterBrokerRequest.newBuilder()
                                        .setBrokerId(request.body(UnregisterBrokerRequestData.class)
                                                .brokerId())
                                        .build(),
                                caller)
                        .thenApply(done -> new UnregisterBrokerResponseData());
            default -> throw request.noHandler();
        };
    }

    /** The request layer takes a topic without partitions to mean all of them; Kafka takes it to mean none. */
    private CompletionStage<ElectLeadersResponseData> elect(ElectLeadersRequestData body) {
        ElectLeadersRequest.Builder elect = ElectLeadersRequest.newBuilder()
                .setEveryPartition(body.topicPartitions() == null)
                .setType(
                        switch (body.electionType()) {
                            case 0 -> ElectionType.ELECTION_TYPE_PREFERRED;
                            case 1 -> ElectionType.ELECTION_TYPE_UNCLEAN;
                            default -> ElectionType.ELECTION_TYPE_UNSPECIFIED;
                        });
        var response = new ElectLeadersResponseData();
        if (body.topicPartitions() != null) {
            body.topicPartitions().stream()
                    .filter(topic -> !topic.partitions().isEmpty())
                    .forEach(topic ->
                            elect.addTopicsBuilder().setTopic(topic.topic()).addAllPartitions(topic.partitions()));
            if (elect.getTopicsCount() == 0) {
                return CompletableFuture.completedFuture(response);
            }
        }
        CallContext timed = context.within(caller, body.timeoutMs());
        return context.admin()
                .electLeaders(elect.build(), timed)
                .thenCompose(results -> awaitMoves(
                                results.getResultsList(), context.image(), context.within(timed, MOVE_WAIT_MS))
                        .handle((moved, timeout) -> results))
                .thenApply(results -> {
                    ByTopic.of(results.getResultsList(), ElectionResult::getTopic)
                            .forEach((topic, partitions) -> response.replicaElectionResults()
                                    .add(new ReplicaElectionResult()
                                            .setTopic(topic)
                                            .setPartitionResult(partitions.stream()
                                                    .map(ReplicasHandler::elected)
                                                    .toList())));
                    return response;
                });
    }

    /** In Kafka the new leader leads when the response arrives. Here the old one first finishes its writes (R14). */
    private CompletionStage<?> awaitMoves(List<ElectionResult> results, MetadataImage image, CallContext timed) {
        List<ElectionResult> pending = results.stream()
                .filter(result -> result.getMoving()
                        && image.topics()
                                .named(result.getTopic())
                                .flatMap(topic -> topic.partition(result.getPartition()))
                                .filter(state -> state.leader() != result.getLeader())
                                .isPresent())
                .toList();
        return pending.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : context.revisions()
                        .await(image.revision() + 1, timed)
                        .thenCompose(next -> awaitMoves(pending, next, timed));
    }

    private static PartitionResult elected(ElectionResult result) {
        ApiError error = KafkaErrors.ofEntry(result.getError());
        return new PartitionResult()
                .setPartitionId(result.getPartition())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private CompletionStage<AlterPartitionReassignmentsResponseData> reassign(
            AlterPartitionReassignmentsRequestData body) {
        context.authorizer().require(caller, AclOperation.ALTER, Resource.CLUSTER);
        return context.currentImage(caller)
                .thenCompose(image -> reassign(body, image))
                .thenApply(results -> {
                    var response = new AlterPartitionReassignmentsResponseData()
                            .setErrorMessage(null)
                            .setAllowReplicationFactorChange(body.allowReplicationFactorChange());
                    ByTopic.of(results, PartitionReassignmentResult::getTopic)
                            .forEach((topic, partitions) -> response.responses()
                                    .add(new ReassignableTopicResponse()
                                            .setName(topic)
                                            .setPartitions(partitions.stream()
                                                    .map(ReplicasHandler::reassigned)
                                                    .toList())));
                    return response;
                });
    }

    private CompletionStage<List<PartitionReassignmentResult>> reassign(
            AlterPartitionReassignmentsRequestData body, MetadataImage image) {
        List<PartitionReassignment> valid = new ArrayList<>();
        List<PartitionReassignmentResult> refused = new ArrayList<>();
        for (ReassignableTopic topic : body.topics()) {
            for (ReassignablePartition partition : topic.partitions()) {
                int index = partition.partitionIndex();
                Optional<PartitionState> fixed = image.topics()
                        .named(topic.name())
                        .flatMap(found -> found.partition(index))
                        .filter(state -> !body.allowReplicationFactorChange());
                validate(partition.replicas(), fixed, image)
                        .ifPresentOrElse(
                                error -> refused.add(PartitionReassignmentResult.newBuilder()
                                        .setTopic(topic.name())
                                        .setPartition(index)
                                        .setError(Errors.toMessage(error))
                                        .build()),
                                () -> valid.add(PartitionReassignment.newBuilder()
                                        .setTopic(topic.name())
                                        .setPartition(index)
                                        .addAllTarget(Objects.requireNonNullElse(partition.replicas(), List.of()))
                                        .build()));
            }
        }
        CallContext timed = context.within(caller, body.timeoutMs());
        return Chunks.runChanges(
                        valid,
                        chunk -> context.admin()
                                .alterPartitionReassignments(
                                        AlterPartitionReassignmentsRequest.newBuilder()
                                                .addAllReassignments(chunk)
                                                .build(),
                                        timed)
                                .thenApply(AlterPartitionReassignmentsResponse::getResultsList))
                .thenApply(results ->
                        Stream.concat(results.stream(), refused.stream()).toList());
    }

    /**
     * A null target cancels a reassignment. An empty one is rejected here, since the request layer would cancel too.
     *
     * @param fixed the partition, if its replication factor must not change
     */
    private static Optional<FlotillaError> validate(
            @Nullable List<Integer> target, Optional<PartitionState> fixed, MetadataImage image) {
        if (target == null) {
            return Optional.empty();
        }
        if (target.isEmpty()) {
            return Optional.of(FlotillaError.notApplied(
                    ErrorCode.INVALID_REPLICA_ASSIGNMENT, "a partition needs at least one replica"));
        }
        List<Integer> present = fixed.map(PartitionState::replicaIds).orElse(List.of());
        if (target.stream()
                .anyMatch(id ->
                        !present.contains(id) && image.brokers().broker(id).isEmpty())) {
            return Optional.empty(); // the controller's error takes precedence
        }
        return fixed.map(state -> state.replicas().size() - state.removing().size())
                .filter(factor -> factor != target.size())
                .map(factor -> FlotillaError.notApplied(
                        ErrorCode.INVALID_REPLICATION_FACTOR,
                        "the replication factor would change from " + factor + " to " + target.size()
                                + ", which the request disallows"));
    }

    private static ReassignablePartitionResponse reassigned(PartitionReassignmentResult result) {
        ApiError error = KafkaErrors.ofEntry(result.getError());
        return new ReassignablePartitionResponse()
                .setPartitionIndex(result.getPartition())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private CompletionStage<ListPartitionReassignmentsResponseData> list(ListPartitionReassignmentsRequestData body) {
        Set<Map.Entry<String, Integer>> wanted = new HashSet<>();
        if (body.topics() != null) {
            body.topics()
                    .forEach(topic ->
                            topic.partitionIndexes().forEach(index -> wanted.add(Map.entry(topic.name(), index))));
        }
        return context.currentImage(caller)
                .thenCompose(image -> context.admin()
                        .listPartitionReassignments(ListPartitionReassignmentsRequest.getDefaultInstance(), caller))
                .thenApply(all -> {
                    List<OngoingReassignment> ongoing = all.getReassignmentsList().stream()
                            .filter(each -> body.topics() == null
                                    || wanted.contains(Map.entry(each.getTopic(), each.getPartition())))
                            .toList();
                    var response = new ListPartitionReassignmentsResponseData().setErrorMessage(null);
                    ByTopic.of(ongoing, OngoingReassignment::getTopic)
                            .forEach((topic, partitions) -> response.topics()
                                    .add(new OngoingTopicReassignment()
                                            .setName(topic)
                                            .setPartitions(partitions.stream()
                                                    .map(ReplicasHandler::ongoing)
                                                    .toList())));
                    return response;
                });
    }

    /** Kafka's tools take the order of the target from that of the replicas. */
    private static OngoingPartitionReassignment ongoing(OngoingReassignment reassignment) {
        return new OngoingPartitionReassignment()
                .setPartitionIndex(reassignment.getPartition())
                .setReplicas(
                        Stream.concat(reassignment.getTargetList().stream(), reassignment.getRemovingList().stream())
                                .toList())
                .setAddingReplicas(reassignment.getAddingList())
                .setRemovingReplicas(reassignment.getRemovingList());
    }
}
