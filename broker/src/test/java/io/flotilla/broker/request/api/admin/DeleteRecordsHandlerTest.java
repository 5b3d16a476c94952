package io.flotilla.broker.request.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.internal.v1.TrimReplicaRequest;
import io.flotilla.proto.internal.v1.TrimReplicaResponse;
import io.flotilla.proto.v1.DeleteRecordsRequest;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DeleteRecordsHandlerTest {
    private MetadataImage image = Cluster.change(Cluster.threeBrokers(), Cluster.orders(Cluster.led(1, 0, 0)))
            .after();
    private final InFlightCalls calls = new InFlightCalls(() -> image);
    private final SimulatedLoop loop = new SimulatedLoop();
    private final List<StreamObserver<TrimReplicaResponse>> received = new ArrayList<>();
    private final InProcessBroker frozen = new InProcessBroker(
            new ReplicationServiceGrpc.ReplicationServiceImplBase() {
                @Override
                public void trimReplica(TrimReplicaRequest request, StreamObserver<TrimReplicaResponse> response) {
                    received.add(response);
                }
            }.bindService());

    @AfterEach
    void close() {
        frozen.close();
    }

    @Test
    void largeRequestIsForwardedInGroupsThatAWaitingPartitionDoesNotBlock() {
        int group = DeleteRecordsHandler.GROUP_PARTITIONS;
        var peers = new GrpcPeerClient(new GrpcChannels(endpoint -> frozen.channel()), () -> image, loop);
        var request = DeleteRecordsRequest.newBuilder();
        while (request.getPartitionsCount() < 100) {
            request.addPartitionsBuilder().setTopic("orders");
        }
        var deleted = new DeleteRecordsHandler(peers, calls, loop)
                .delete(request.build(), CallContext.internal("test"))
                .toCompletableFuture();
        loop.run();
        assertThat(received).hasSize(group);

        respond(0, group);
        assertThat(received).hasSize(2 * group);
        loop.pass(500);
        assertThat(received).hasSize(100);

        respond(group, 100);
        assertThat(deleted.join().getResultsList())
                .extracting(result -> result.getLowWatermark())
                .hasSize(100)
                .doesNotHaveDuplicates()
                .isSorted();
    }

    private void respond(int from, int to) {
        for (int i = from; i < to; i++) {
            received.get(i)
                    .onNext(TrimReplicaResponse.newBuilder().setLowWatermark(i).build());
            received.get(i).onCompleted();
        }
        loop.run();
    }

    @Test
    void outcomeIsUnknownAsSoonAsAFrozenLeaderIsReplaced() {
        var peers = new GrpcPeerClient(new GrpcChannels(endpoint -> frozen.channel()), () -> image, loop);
        var request = DeleteRecordsRequest.newBuilder();
        request.addPartitionsBuilder().setTopic("orders").setOffset(5);
        var deleted = new DeleteRecordsHandler(peers, calls, loop)
                .delete(request.build(), CallContext.internal("test"))
                .toCompletableFuture();
        assertThat(deleted).isNotDone();

        var move = Cluster.change(image, Cluster.orders(Cluster.led(2, 1, 1)));
        image = move.after();
        calls.onChange(move);

        assertThat(deleted).isCompleted();
        assertThat(Errors.ofMessage(deleted.join().getResults(0).getError()).outcome())
                .isEqualTo(Outcome.UNKNOWN);
    }
}
