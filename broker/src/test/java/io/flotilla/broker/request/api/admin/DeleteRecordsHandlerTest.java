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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DeleteRecordsHandlerTest {
    private MetadataImage image = Cluster.change(Cluster.threeBrokers(), Cluster.orders(Cluster.led(1, 0, 0)))
            .after();
    private final InFlightCalls calls = new InFlightCalls(() -> image);
    private final InProcessBroker frozen = new InProcessBroker(
            new ReplicationServiceGrpc.ReplicationServiceImplBase() {
                @Override
                public void trimReplica(TrimReplicaRequest request, StreamObserver<TrimReplicaResponse> response) {}
            }.bindService());

    @AfterEach
    void close() {
        frozen.close();
    }

    @Test
    void outcomeIsUnknownAsSoonAsAFrozenLeaderIsReplaced() {
        var peers =
                new GrpcPeerClient(new GrpcChannels(endpoint -> frozen.channel()), () -> image, new SimulatedLoop());
        var request = DeleteRecordsRequest.newBuilder();
        request.addPartitionsBuilder().setTopic("orders").setOffset(5);
        var deleted = new DeleteRecordsHandler(peers, calls)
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
