package io.flotilla.quorum.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.internal.v1.IntroduceRequest;
import io.flotilla.proto.internal.v1.IntroduceResponse;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GrpcIntroduceClientTest {
    @Test
    void nodeThatHasJustStartedMayRespondSlowly() throws Exception {
        var identity = IntroduceResponse.newBuilder().setNodeId(5).build();
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new QuorumServiceGrpc.QuorumServiceImplBase() {
                    @Override
                    public void introduce(IntroduceRequest request, StreamObserver<IntroduceResponse> observer) {
                        CompletableFuture.delayedExecutor(1_500, TimeUnit.MILLISECONDS)
                                .execute(() -> {
                                    observer.onNext(identity);
                                    observer.onCompleted();
                                });
                    }
                })
                .build()
                .start();
        try {
            var client = new GrpcIntroduceClient(
                    node -> NettyChannelBuilder.forAddress(node.host(), node.port())
                            .usePlaintext()
                            .build(),
                    "c1",
                    1);

            assertThat(client.introduce(new Endpoint("127.0.0.1", server.getPort())))
                    .succeedsWithin(Duration.ofSeconds(60))
                    .isEqualTo(identity);
        } finally {
            server.shutdownNow();
        }
    }
}
