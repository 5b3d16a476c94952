package io.flotilla.kafka.api;

import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectionResult;
import io.flotilla.proto.v1.ElectionType;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.OngoingReassignment;
import io.flotilla.proto.v1.PartitionReassignmentResult;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ApiError;

/** Handles leader elections and partition reassignments. Each partition succeeds or fails independently. */
record ReplicasHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case ELECT_LEADERS -> elect(request.body(ElectLeadersRequestData.class));
            case ALTER_PARTITION_REASSIGNMENTS -> reassign(request.body(AlterPartitionReassignmentsRequestData.class));
            default -> list(request.body(ListPartitionReassignmentsRequestData.class));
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
        return context.admin()
                .electLeaders(elect.build(), context.within(caller, body.timeoutMs()))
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

    private static PartitionResult elected(ElectionResult result) {
        ApiError error = KafkaErrors.ofEntry(result.getError());
        return new PartitionResult()
                .setPartitionId(result.getPartition())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    /** Null replicas cancel a reassignment. The request layer would take empty ones to mean the same. */
    private CompletionStage<AlterPartitionReassignmentsResponseData> reassign(
            AlterPartitionReassignmentsRequestData body) {
        AlterPartitionReassignmentsRequest.Builder alter = AlterPartitionReassignmentsRequest.newBuilder();
        for (ReassignableTopic topic : body.topics()) {
            for (ReassignablePartition partition : topic.partitions()) {
                if (partition.replicas() != null && partition.replicas().isEmpty()) {
                    throw FlotillaError.notApplied(
                                    ErrorCode.INVALID_REPLICA_ASSIGNMENT, "a partition needs at least one replica")
                            .exception();
                }
                alter.addReassignmentsBuilder()
                        .setTopic(topic.name())
                        .setPartition(partition.partitionIndex())
                        .addAllTarget(Objects.requireNonNullElse(partition.replicas(), List.of()));
            }
        }
        var response = new AlterPartitionReassignmentsResponseData().setErrorMessage(null);
        if (alter.getReassignmentsCount() == 0) {
            return CompletableFuture.completedFuture(response);
        }
        return context.admin()
                .alterPartitionReassignments(alter.build(), context.within(caller, body.timeoutMs()))
                .thenApply(results -> {
                    ByTopic.of(results.getResultsList(), PartitionReassignmentResult::getTopic)
                            .forEach((topic, partitions) -> response.responses()
                                    .add(new ReassignableTopicResponse()
                                            .setName(topic)
                                            .setPartitions(partitions.stream()
                                                    .map(ReplicasHandler::reassigned)
                                                    .toList())));
                    return response;
                });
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

    private static OngoingPartitionReassignment ongoing(OngoingReassignment reassignment) {
        return new OngoingPartitionReassignment()
                .setPartitionIndex(reassignment.getPartition())
                .setReplicas(reassignment.getReplicasList())
                .setAddingReplicas(reassignment.getAddingList())
                .setRemovingReplicas(reassignment.getRemovingList());
    }
}
