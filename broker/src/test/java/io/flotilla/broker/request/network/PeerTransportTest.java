package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.model.wire.SplicedMessage;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A stock gRPC client reads from a server that sends through a {@link PeerTransport}. */
@Timeout(60)
class PeerTransportTest {
    private static final int LARGE = 10 << 20;
    private static final MethodDescriptor<Batches, Batches> METHOD = MethodDescriptor.newBuilder(
                    new BatchesMarshaller(), new BatchesMarshaller())
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName("test.Peers/Fetch")
            .build();

    private final ExecutorService readers = Executors.newSingleThreadExecutor();
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final BlockingQueue<ServerCall<Batches, Batches>> calls = new LinkedBlockingQueue<>();
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        var transport = new PeerTransport(METHOD, readers, new SystemClock());
        var listening = new NioServerSocketChannel();
        listening.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object accepted) {
                transport.onAccepted((Channel) accepted);
                context.fireChannelRead(accepted);
            }
        });
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .directExecutor()
                .bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .channelFactory(() -> listening)
                .intercept(transport)
                .addService(ServerServiceDefinition.builder("test.Peers")
                        .addMethod(METHOD, (call, headers) -> {
                            call.sendHeaders(new Metadata());
                            calls.add(call);
                            return new ServerCall.Listener<>() {};
                        })
                        .build())
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress(server.getListenSockets().get(0))
                .usePlaintext()
                .maxInboundMessageSize(LARGE)
                .flowControlWindow(64 << 10)
                .build();
    }

    @AfterEach
    void stop() throws InterruptedException {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
        readers.shutdownNow();
        var unused = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void eachStreamGetsItsResponsesInOrderAndThenItsStatus() throws Exception {
        BlockingClientCall<Batches, Batches> first = open();
        ServerCall<Batches, Batches> firstCall = calls.take();
        BlockingClientCall<Batches, Batches> second = open();
        ServerCall<Batches, Batches> secondCall = calls.take();
        Batches large = Batches.random(LARGE);

        firstCall.sendMessage(large);
        firstCall.sendMessage(Batches.random(10));
        firstCall.close(Status.ABORTED, new Metadata());
        secondCall.sendMessage(Batches.random(20));

        assertThat(second.read().bytes).isEqualTo(Batches.random(20).bytes);
        assertThat(first.read().bytes).isEqualTo(large.bytes);
        assertThat(first.read().bytes).isEqualTo(Batches.random(10).bytes);
        assertThatThrownBy(first::read).hasMessageContaining("ABORTED");
        assertThat(large.readIntoArray).isFalse();
    }

    @Test
    void aPeerThatCancelsReleasesTheResponseThatItDidNotRead() throws Exception {
        // A blocking call would request one response, which could arrive before the cancellation.
        ClientCall<Batches, Batches> peer = channel.newCall(METHOD, CallOptions.DEFAULT);
        var status = new CompletableFuture<Status>();
        peer.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status closed, Metadata trailers) {
                        status.complete(closed);
                    }
                },
                new Metadata());
        ServerCall<Batches, Batches> call = calls.take();
        Batches last = Batches.random(LARGE);
        call.sendMessage(Batches.random(LARGE));
        call.sendMessage(Batches.random(LARGE));
        call.sendMessage(last);
        assertThat(call.isReady()).isFalse();
        assertThat(last.closed.getCount()).isOne();

        peer.cancel("the follower stops", null);

        assertThat(status.get().getCode()).isEqualTo(Status.Code.CANCELLED);
        last.closed.await();
    }

    @Test
    void aFailedReadResetsTheStream() throws Exception {
        BlockingClientCall<Batches, Batches> peer = open();
        Batches truncated = Batches.random(10);
        truncated.failure = new IOException("the log was truncated");

        calls.take().sendMessage(truncated);

        assertThatThrownBy(peer::read).isInstanceOf(StatusException.class);
        truncated.closed.await();
    }

    private BlockingClientCall<Batches, Batches> open() {
        return ClientCalls.blockingBidiStreamingCall(channel, METHOD, CallOptions.DEFAULT);
    }

    private static final class Batches implements RegionBytes {
        final byte[] bytes;
        final CountDownLatch closed = new CountDownLatch(1);
        volatile boolean readIntoArray;
        volatile IOException failure;

        Batches(byte[] bytes) {
            this.bytes = bytes;
        }

        static Batches random(int size) {
            var bytes = new byte[size];
            new Random(size).nextBytes(bytes);
            return new Batches(bytes);
        }

        @Override
        public int sizeBytes() {
            return bytes.length;
        }

        @Override
        public int read(int position, ByteBuffer target) throws IOException {
            if (failure != null) {
                throw failure;
            }
            if (!target.isDirect()) {
                readIntoArray = true;
            }
            int length = target.remaining();
            target.put(bytes, position, length);
            return length;
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }

    private static final class BatchesMarshaller implements MethodDescriptor.Marshaller<Batches> {
        @Override
        public InputStream stream(Batches batches) {
            return new SplicedMessage(new byte[0], batches);
        }

        @Override
        public Batches parse(InputStream stream) {
            try {
                return new Batches(stream.readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
