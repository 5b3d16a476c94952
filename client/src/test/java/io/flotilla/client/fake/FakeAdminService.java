package io.flotilla.client.fake;

import com.google.protobuf.ByteString;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterConfigsResult;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsResponse;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.ConfigSource;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreatePartitionsResponse;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicResult;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResponse;
import io.flotilla.proto.v1.DescribeConfigsResult;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectLeadersResponse;
import io.flotilla.proto.v1.ElectionResult;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ListPartitionReassignmentsResponse;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.PartitionReassignment;
import io.flotilla.proto.v1.PartitionReassignmentResult;
import io.flotilla.proto.v1.ReplicaDigest;
import io.flotilla.proto.v1.TopicPartitions;
import io.flotilla.proto.v1.TopicToDelete;
import io.flotilla.proto.v1.VerifyReplicasRequest;
import io.flotilla.proto.v1.VerifyReplicasResponse;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.TreeMap;

/** The fake cluster's admin service. A CreateTopics retry with the same request id gets the original response. */
final class FakeAdminService extends AdminServiceGrpc.AdminServiceImplBase {
    private final FakeCluster cluster;
    private final int brokerId;

    FakeAdminService(FakeCluster cluster, int brokerId) {
        this.cluster = cluster;
        this.brokerId = brokerId;
    }

    @Override
    public void createTopics(CreateTopicsRequest request, StreamObserver<CreateTopicsResponse> responses) {
        synchronized (cluster) {
            CreateTopicsResponse known = cluster.createdBefore.get(request.getRequestId());
            CreateTopicsResponse response = known == null ? create(request) : known;
            cluster.createdBefore.put(request.getRequestId(), response);
            if (cluster.adminFailures > 0) {
                cluster.adminFailures--;
                responses.onError(StatusErrors.toStatus(
                        FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "injected fault: the response was lost")));
                return;
            }
            responses.onNext(response);
            responses.onCompleted();
        }
    }

    private CreateTopicsResponse create(CreateTopicsRequest request) {
        CreateTopicsResponse.Builder response = CreateTopicsResponse.newBuilder();
        for (NewTopic topic : request.getTopicsList()) {
            CreateTopicResult.Builder result = CreateTopicResult.newBuilder().setName(topic.getName());
            if (cluster.topics.containsKey(topic.getName())) {
                result.setError(Errors.toMessage(FlotillaError.notApplied(
                        ErrorCode.TOPIC_ALREADY_EXISTS, "topic " + topic.getName() + " exists")));
            } else if (!request.getValidateOnly()) {
                cluster.topic(topic.getName(), Math.max(1, topic.getPartitions()), topic.getConfigsMap());
                FakeCluster.FakeTopic created = cluster.topics.get(topic.getName());
                if (created != null) {
                    result.setTopic(cluster.message(created));
                }
            }
            response.addResults(result);
        }
        return response.setRevision(cluster.revision()).build();
    }

    @Override
    public void deleteTopics(DeleteTopicsRequest request, StreamObserver<DeleteTopicsResponse> responses) {
        synchronized (cluster) {
            DeleteTopicsResponse.Builder response = DeleteTopicsResponse.newBuilder();
            for (TopicToDelete topic : request.getTopicsList()) {
                DeleteTopicResult.Builder result =
                        DeleteTopicResult.newBuilder().setName(topic.getName());
                FakeCluster.FakeTopic found = cluster.topics.get(topic.getName());
                if (found == null) {
                    result.setError(Errors.toMessage(FlotillaError.notApplied(
                            ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "topic " + topic.getName() + " does not exist")));
                } else {
                    result.setId(Ids.bytes(found.id()));
                    cluster.deleteTopic(topic.getName());
                }
                response.addResults(result);
            }
            responses.onNext(response.setRevision(cluster.revision()).build());
            responses.onCompleted();
        }
    }

    /** Three replicas of 30 offsets, in chunks of ten. The third replica differs in its second chunk. */
    @Override
    public void verifyReplicas(VerifyReplicasRequest request, StreamObserver<VerifyReplicasResponse> responses) {
        long start = request.getStartOffsetsOrDefault(0, 0);
        responses.onNext(VerifyReplicasResponse.newBuilder()
                .addDigests(digest(1, start, "same"))
                .addDigests(digest(2, start, "same"))
                .addDigests(digest(3, start, start == 10 ? "other" : "same"))
                .build());
        responses.onCompleted();
    }

    /** Elects broker 1 immediately. */
    @Override
    public void electLeaders(ElectLeadersRequest request, StreamObserver<ElectLeadersResponse> responses) {
        ElectLeadersResponse.Builder response = ElectLeadersResponse.newBuilder();
        for (TopicPartitions topic : request.getTopicsList()) {
            for (int partition : topic.getPartitionsList()) {
                ElectionResult.Builder result = ElectionResult.newBuilder()
                        .setTopic(topic.getTopic())
                        .setPartition(partition)
                        .setLeader(1);
                if (cluster.leader(topic.getTopic(), partition) == 1) {
                    result.setError(Errors.toMessage(
                            FlotillaError.notApplied(ErrorCode.ELECTION_NOT_NEEDED, "broker 1 leads already")));
                } else {
                    cluster.moveLeader(topic.getTopic(), partition, 1);
                    result.setMoving(true);
                }
                response.addResults(result);
            }
        }
        responses.onNext(response.setRevision(cluster.revision()).build());
        responses.onCompleted();
    }

    @Override
    public void alterConfigs(AlterConfigsRequest request, StreamObserver<AlterConfigsResponse> responses) {
        synchronized (cluster) {
            AlterConfigsResponse.Builder response = AlterConfigsResponse.newBuilder();
            for (ConfigAlteration alteration : request.getAlterationsList()) {
                AlterConfigsResult.Builder result = response.addResultsBuilder().setResource(alteration.getResource());
                for (ConfigChange change : alteration.getChangesList()) {
                    if (change.getKey().startsWith("wrong")) {
                        result.setError(
                                Errors.toMessage(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, "no such key")));
                    } else if (!request.getValidateOnly()) {
                        Map<String, String> configs =
                                cluster.configs.computeIfAbsent(alteration.getResource(), any -> new TreeMap<>());
                        if (change.hasValue()) {
                            configs.put(change.getKey(), change.getValue());
                        } else {
                            configs.remove(change.getKey());
                        }
                    }
                }
            }
            responses.onNext(response.setRevision(cluster.revision()).build());
            responses.onCompleted();
        }
    }

    /** Rejects a request for another broker's configs, as a real broker does. */
    @Override
    public void describeConfigs(DescribeConfigsRequest request, StreamObserver<DescribeConfigsResponse> responses) {
        synchronized (cluster) {
            DescribeConfigsResponse.Builder response = DescribeConfigsResponse.newBuilder();
            for (ConfigResource resource : request.getResourcesList()) {
                DescribeConfigsResult.Builder result =
                        response.addResultsBuilder().setResource(resource);
                boolean ofBroker = resource.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER;
                if (ofBroker && !resource.getName().equals(Integer.toString(brokerId))) {
                    result.setError(Errors.toMessage(
                            FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, "this is broker " + brokerId)));
                }
                cluster.configs
                        .getOrDefault(resource, Map.of())
                        .forEach((key, value) -> result.addEntriesBuilder()
                                .setKey(key)
                                .setValue(value)
                                .setSource(
                                        ofBroker
                                                ? ConfigSource.CONFIG_SOURCE_DYNAMIC_BROKER
                                                : ConfigSource.CONFIG_SOURCE_DYNAMIC_TOPIC));
            }
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    @Override
    public void createPartitions(CreatePartitionsRequest request, StreamObserver<CreatePartitionsResponse> responses) {
        CreatePartitionsResponse.Builder response = CreatePartitionsResponse.newBuilder();
        for (NewPartitions topic : request.getTopicsList()) {
            cluster.grow(topic.getTopic(), topic.getCount());
            response.addResultsBuilder().setTopic(topic.getTopic());
        }
        responses.onNext(response.setRevision(cluster.revision()).build());
        responses.onCompleted();
    }

    @Override
    public void alterPartitionReassignments(
            AlterPartitionReassignmentsRequest request, StreamObserver<AlterPartitionReassignmentsResponse> responses) {
        synchronized (cluster) {
            AlterPartitionReassignmentsResponse.Builder response = AlterPartitionReassignmentsResponse.newBuilder();
            for (PartitionReassignment reassignment : request.getReassignmentsList()) {
                PartitionReassignmentResult.Builder result = response.addResultsBuilder()
                        .setTopic(reassignment.getTopic())
                        .setPartition(reassignment.getPartition());
                boolean known = cluster.moves.removeIf(move -> move.getTopic().equals(reassignment.getTopic())
                        && move.getPartition() == reassignment.getPartition());
                if (reassignment.getTargetCount() > 0) {
                    cluster.moves.add(reassignment);
                } else if (!known) {
                    result.setError(Errors.toMessage(
                            FlotillaError.notApplied(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, "nothing is being moved")));
                }
            }
            responses.onNext(response.setRevision(cluster.revision()).build());
            responses.onCompleted();
        }
    }

    @Override
    public void listPartitionReassignments(
            ListPartitionReassignmentsRequest request, StreamObserver<ListPartitionReassignmentsResponse> responses) {
        synchronized (cluster) {
            ListPartitionReassignmentsResponse.Builder response = ListPartitionReassignmentsResponse.newBuilder();
            cluster.moves.forEach(move -> response.addReassignmentsBuilder()
                    .setTopic(move.getTopic())
                    .setPartition(move.getPartition())
                    .addAllTarget(move.getTargetList())
                    .addAllAdding(move.getTargetList()));
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    private static ReplicaDigest digest(int broker, long start, String content) {
        return ReplicaDigest.newBuilder()
                .setPartition(0)
                .setBrokerId(broker)
                .setStartOffset(start)
                .setEndOffset(start + 10)
                .setMore(start < 20)
                .setBatches(1)
                .setBytes(100)
                .setSha256(ByteString.copyFromUtf8(content))
                .build();
    }
}
