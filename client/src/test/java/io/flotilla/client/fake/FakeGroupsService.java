package io.flotilla.client.fake;

import io.flotilla.client.fake.FakeGroup.Partition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.CommitOffsetResult;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.CommittedOffset;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsResponse;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.FindCoordinatorsResponse;
import io.flotilla.proto.v1.GroupCoordinator;
import io.flotilla.proto.v1.GroupPartitions;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.JoinRequest;
import io.flotilla.proto.v1.JoinResponse;
import io.flotilla.proto.v1.OffsetToCommit;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;

/** One fake broker's group service. */
final class FakeGroupsService extends GroupsServiceGrpc.GroupsServiceImplBase {
    private final FakeCluster cluster;
    private final int broker;

    FakeGroupsService(FakeCluster cluster, int broker) {
        this.cluster = cluster;
        this.broker = broker;
    }

    @Override
    public void findCoordinators(FindCoordinatorsRequest request, StreamObserver<FindCoordinatorsResponse> responses) {
        synchronized (cluster) {
            FindCoordinatorsResponse.Builder response = FindCoordinatorsResponse.newBuilder();
            request.getGroupsList()
                    .forEach(group -> response.addCoordinators(GroupCoordinator.newBuilder()
                            .setGroup(group)
                            .setBrokerId(cluster.coordinator)
                            .setEndpoint(cluster.endpoint(cluster.coordinator))));
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    private boolean refuses(StreamObserver<?> responses) {
        if (cluster.coordinator == broker) {
            return false;
        }
        responses.onError(StatusErrors.toStatus(notCoordinator()));
        return true;
    }

    private FlotillaError notCoordinator() {
        return FlotillaError.notApplied(ErrorCode.NOT_COORDINATOR, "another broker coordinates")
                .withLeader(new LeaderHint(cluster.coordinator, cluster.endpoint(cluster.coordinator), 1));
    }

    @Override
    public StreamObserver<JoinRequest> join(StreamObserver<JoinResponse> responses) {
        MemberStream stream = new MemberStream(responses);
        ((ServerCallStreamObserver<JoinResponse>) responses).setOnCancelHandler(stream::onCompleted);
        return stream;
    }

    /** One member's stream. */
    private final class MemberStream implements StreamObserver<JoinRequest> {
        private final StreamObserver<JoinResponse> responses;
        private String group = "";
        private String member = "";

        MemberStream(StreamObserver<JoinResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onNext(JoinRequest request) {
            synchronized (cluster) {
                if (cluster.coordinator != broker) {
                    responses.onNext(JoinResponse.newBuilder()
                            .setError(Errors.toMessage(notCoordinator()))
                            .build());
                    responses.onCompleted();
                } else if (request.hasHello()) {
                    group = request.getHello().getGroup();
                    member = request.getHello().getMemberId();
                    cluster.group(group).hello(request.getHello(), responses);
                } else if (request.hasHeartbeat()) {
                    cluster.group(group).heartbeat(member, request.getHeartbeat(), responses);
                } else {
                    cluster.group(group).leave(member);
                    responses.onCompleted();
                }
            }
        }

        @Override
        public void onError(Throwable failure) {
            onCompleted();
        }

        @Override
        public void onCompleted() {
            synchronized (cluster) {
                cluster.group(group).streamEnded(member, responses);
            }
        }
    }

    @Override
    public void commitOffsets(CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> responses) {
        synchronized (cluster) {
            if (cluster.muteCommits) {
                cluster.mutedCommits++;
                return;
            }
            if (refuses(responses)) {
                return;
            }
            FlotillaError refusal = cluster.group(request.getGroup())
                    .commit(request.getMemberId(), request.getMemberEpoch(), request.getOffsetsList());
            if (refusal != null) {
                responses.onError(StatusErrors.toStatus(refusal));
                return;
            }
            CommitOffsetsResponse.Builder response = CommitOffsetsResponse.newBuilder();
            for (OffsetToCommit offset : request.getOffsetsList()) {
                CommitOffsetResult.Builder result =
                        response.addResultsBuilder().setTopic(offset.getTopic()).setPartition(offset.getPartition());
                if (cluster.find(offset.getTopic()) == null) {
                    result.setError(
                            Errors.toMessage(FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_ID, "no such topic")));
                }
            }
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    @Override
    public void fetchOffsets(FetchOffsetsRequest request, StreamObserver<FetchOffsetsResponse> responses) {
        synchronized (cluster) {
            if (refuses(responses)) {
                return;
            }
            if (request.getRenew()) {
                cluster.renewed.addAll(request.getPartitionsList());
            }
            FetchOffsetsResponse.Builder response = FetchOffsetsResponse.newBuilder();
            for (GroupPartitions topic : request.getPartitionsList()) {
                List<Integer> numbers = topic.getPartitionsList();
                for (int number : numbers) {
                    OffsetToCommit committed = cluster.group(request.getGroup())
                            .committed(new Partition(topic.getTopic().getName(), number));
                    if (committed != null) {
                        CommittedOffset.Builder offset = CommittedOffset.newBuilder()
                                .setTopic(cluster.group(request.getGroup())
                                        .topic(topic.getTopic().getName()))
                                .setPartition(number)
                                .setOffset(committed.getOffset())
                                .setMetadata(committed.getMetadata());
                        if (committed.hasLeaderEpoch()) {
                            offset.setLeaderEpoch(committed.getLeaderEpoch());
                        }
                        response.addOffsets(offset);
                    }
                }
            }
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }
}
