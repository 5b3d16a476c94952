package io.flotilla.bench.rpc;

import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.PublishResult;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;

/**
 * A process that acknowledges publish requests and stores nothing, to measure the cost of gRPC alone. Like a broker's
 * client listener, it runs calls directly on one epoll loop per core, with a fixed flow control window.
 */
public final class NoopServer extends StreamServiceGrpc.StreamServiceImplBase {
    private static final int WINDOW_BYTES = 8 << 20;
    private static final PublishResult RESULT =
            PublishResult.newBuilder().setPartition(0).setOffset(0).build();

    private NoopServer() {}

    /** Serves the HOST:PORT of the first argument until the process is killed. */
    public static void main(String[] args) throws IOException, InterruptedException {
        String[] endpoint = args[0].split(":", 2);
        NettyServerBuilder.forAddress(new InetSocketAddress(endpoint[0], Integer.parseInt(endpoint[1])))
                .channelType(EpollServerSocketChannel.class)
                .bossEventLoopGroup(eventLoops(1))
                .workerEventLoopGroup(eventLoops(Runtime.getRuntime().availableProcessors()))
                .directExecutor()
                .flowControlWindow(WINDOW_BYTES)
                .addService(new NoopServer())
                .build()
                .start()
                .awaitTermination();
    }

    private static EventLoopGroup eventLoops(int threads) {
        return new MultiThreadIoEventLoopGroup(threads, EpollIoHandler.newFactory());
    }

    private static PublishResponse acknowledge(PublishRequest request) {
        return PublishResponse.newBuilder()
                .addAllResults(Collections.nCopies(request.getRecordsCount(), RESULT))
                .build();
    }

    @Override
    public void publish(PublishRequest request, StreamObserver<PublishResponse> responses) {
        responses.onNext(acknowledge(request));
        responses.onCompleted();
    }

    @Override
    public StreamObserver<PublishRequest> publishStream(StreamObserver<PublishResponse> responses) {
        return new StreamObserver<>() {
            @Override
            public void onNext(PublishRequest request) {
                responses.onNext(acknowledge(request));
            }

            @Override
            public void onError(Throwable cancelled) {}

            @Override
            public void onCompleted() {
                responses.onCompleted();
            }
        };
    }
}
