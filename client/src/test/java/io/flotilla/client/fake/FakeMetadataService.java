package io.flotilla.client.fake;

import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.QuorumNode;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.WatchRequest;
import io.flotilla.proto.v1.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Consumer;

/** The fake cluster's metadata service. A watch gets a snapshot, then each change. */
final class FakeMetadataService extends MetadataServiceGrpc.MetadataServiceImplBase {
    private final FakeCluster cluster;

    FakeMetadataService(FakeCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void describe(
            MetadataServiceDescribeRequest request, StreamObserver<MetadataServiceDescribeResponse> responses) {
        synchronized (cluster) {
            MetadataServiceDescribeResponse.Builder response = MetadataServiceDescribeResponse.newBuilder()
                    .setClusterId("fake")
                    .setRevision(cluster.revision())
                    .setControllerId(1)
                    .addAllBrokers(cluster.brokerMessages());
            if (request.getTopicsCount() == 0) {
                cluster.topics.values().forEach(topic -> response.addTopics(cluster.message(topic)));
            }
            for (TopicRef ref : request.getTopicsList()) {
                FakeCluster.FakeTopic topic = cluster.find(ref);
                if (topic == null) {
                    response.addUnknownTopics(ref);
                } else {
                    response.addTopics(cluster.message(topic));
                }
            }
            responses.onNext(response.build());
            responses.onCompleted();
        }
    }

    @Override
    public void watch(WatchRequest request, StreamObserver<WatchResponse> responses) {
        synchronized (cluster) {
            List<String> wanted = request.getTopicsList();
            WatchResponse.Builder snapshot = WatchResponse.newBuilder()
                    .setHistoryId("history")
                    .setRevision(cluster.revision())
                    .setClusterId("fake")
                    .setControllerId(1)
                    .setSnapshot(true)
                    .setLast(true)
                    .addAllBrokers(cluster.brokerMessages());
            cluster.topics.values().stream()
                    .filter(topic -> wanted.isEmpty() || wanted.contains(topic.name()))
                    .forEach(topic -> snapshot.addTopics(cluster.message(topic)));
            responses.onNext(snapshot.build());
            Consumer<WatchResponse> watcher = message -> forward(message, wanted, responses);
            cluster.watch(watcher);
            ((ServerCallStreamObserver<WatchResponse>) responses).setOnCancelHandler(() -> {
                synchronized (cluster) {
                    cluster.unwatch(watcher);
                }
            });
        }
    }

    private static void forward(WatchResponse message, List<String> wanted, StreamObserver<WatchResponse> responses) {
        boolean followed = wanted.isEmpty()
                || message.getTopicsCount() == 0
                || message.getTopicsList().stream().anyMatch(topic -> wanted.contains(topic.getName()));
        if (followed && !((ServerCallStreamObserver<WatchResponse>) responses).isCancelled()) {
            responses.onNext(message);
        }
    }

    @Override
    public void describeQuorum(DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> responses) {
        responses.onNext(DescribeQuorumResponse.newBuilder()
                .setClusterId("fake")
                .setLeaderId(1)
                .setLeaderEpoch(3)
                .setHighWatermark(42)
                .addVoters(QuorumNode.newBuilder()
                        .setNodeId(1)
                        .setEndpoint("127.0.0.1:9094")
                        .setLogEndIndex(42))
                .setMetadataRevision(cluster.revision())
                .build());
        responses.onCompleted();
    }
}
