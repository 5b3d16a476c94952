package io.flotilla.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.request.rpc.InProcessBroker;
import io.flotilla.proto.internal.v1.EnlistRequest;
import io.flotilla.proto.internal.v1.EnlistResponse;
import io.flotilla.proto.internal.v1.TransactionCoordinationServiceGrpc;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GrpcPeerClientTest {
    private static final EnlistRequest REQUEST = EnlistRequest.getDefaultInstance();
    private static final EnlistResponse PERMIT = EnlistResponse.getDefaultInstance();
    private static final EnlistResponse CONFIRMATION =
            EnlistResponse.newBuilder().setConfirmed(true).build();
    private static final long TIMEOUT_MS = 600_000;

    private final SimulatedLoop loop = new SimulatedLoop();
    private final List<String> clusterIds = new ArrayList<>();
    private final List<ServerCallStreamObserver<EnlistResponse>> served = new ArrayList<>();
    private final InProcessBroker broker = new InProcessBroker(
            new TransactionCoordinationServiceGrpc.TransactionCoordinationServiceImplBase() {
                @Override
                public void enlist(EnlistRequest request, StreamObserver<EnlistResponse> observer) {
                    clusterIds.add(request.getClusterId());
                    served.add((ServerCallStreamObserver<EnlistResponse>) observer);
                }
            }.bindService());
    private final List<EnlistResponse> earlier = new ArrayList<>();
    private final PeerMethod<EnlistRequest, EnlistResponse> enlist = new GrpcPeerClient(
                    new GrpcChannels(endpoint -> broker.channel()), Cluster::threeBrokers, loop)
            .streaming(
                    TransactionCoordinationServiceGrpc.getEnlistMethod(), EnlistResponse::getConfirmed, earlier::add);

    @AfterEach
    void close() {
        broker.close();
    }

    @Test
    void resultIsTheLastResponse() {
        var result = enlist.call(2, REQUEST, TIMEOUT_MS);
        served.get(0).onNext(PERMIT);
        served.get(0).onNext(CONFIRMATION);

        assertThat(clusterIds.get(0))
                .isNotEmpty()
                .isEqualTo(Cluster.threeBrokers().clusterId());
        assertThat(earlier).containsExactly(PERMIT);
        assertThat(result).isCompletedWithValue(CONFIRMATION);
    }

    @Test
    void callFailsIfItEndsWithoutAResult() {
        var result = enlist.call(2, REQUEST, TIMEOUT_MS);
        served.get(0).onCompleted();

        assertThat(result).isCompletedExceptionally();
    }

    @Test
    void callEndsWithItsResultAndNotWithTheCallersContext() throws Exception {
        CompletableFuture<EnlistResponse> result;
        try (var caller = Context.ROOT.withCancellation()) {
            result = caller.call(() -> enlist.call(2, REQUEST, TIMEOUT_MS));
        }
        assertThat(served.get(0).isCancelled()).isFalse();

        result.completeExceptionally(new IllegalStateException("moved"));
        assertThat(served.get(0).isCancelled()).isTrue();
    }

    @Test
    void localCallSkipsTheNetworkAndTimesOut() {
        var result =
                enlist.withLocal(1, request -> new CompletableFuture<>(), loop).call(1, REQUEST, 100);
        loop.pass(100);

        assertThat(served).isEmpty();
        assertThat(result).isCompletedExceptionally();
    }
}
