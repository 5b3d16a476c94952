package io.flotilla.broker.request.network;

import static io.flotilla.broker.request.network.ClientTransportTest.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.MessageBytes;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTP/2 flow control between a stock gRPC client and a {@link ClientTransport}. */
@Timeout(60)
@Tag("system")
class FlowControlTest {
    private static final MethodDescriptor<ProduceRequest, ProduceResponse> SERVED = method("Served", MethodType.UNARY);
    private static final MethodDescriptor<ProduceRequest, ProduceResponse> HELD = method("Held", MethodType.UNARY);
    private static final MethodDescriptor<ProduceRequest, ProduceResponse> COUNT =
            method("Count", MethodType.BIDI_STREAMING);
    private static final MethodDescriptor<InputStream, ProduceResponse> JOIN =
            method("Join", MethodType.BIDI_STREAMING).toBuilder(MessageBytes.UNPARSED, SERVED.getResponseMarshaller())
                    .build();
    private static final ProduceRequest MEDIUM = request(new byte[100_000]);
    private static final int RESPONSES = 40_000;

    private final MemoryBudget budget = new MemoryBudget(128 << 20, 60_000, new SystemClock());
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final AtomicInteger sent = new AtomicInteger();
    private final Queue<List<byte[]>> joined = new ConcurrentLinkedQueue<>();
    private Server server;
    private ManagedChannel channel;

    private static MethodDescriptor<ProduceRequest, ProduceResponse> method(String name, MethodType type) {
        return LogServiceGrpc.getProduceMethod().toBuilder()
                .setFullMethodName(LogServiceGrpc.SERVICE_NAME + "/" + name)
                .setType(type)
                .build();
    }

    @BeforeEach
    void start() throws IOException {
        var service = ServerServiceDefinition.builder(LogServiceGrpc.SERVICE_NAME)
                .addMethod(SERVED, (call, headers) -> readAfter(CompletableFuture.allOf(), call))
                .addMethod(HELD, (call, headers) -> readAfter(released, call))
                .addMethod(COUNT, (call, headers) -> count(call))
                .addMethod(JOIN, (call, headers) -> join(call))
                .build();
        var clock = new SystemClock();
        server = new ClientTransport(budget, 16 << 20, new LogReaders(Runnable::run, clock), Runnable::run, clock)
                .configure(
                        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                        List.of(service),
                        List.of(),
                        kafka -> {})
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress(server.getListenSockets().get(0))
                .flowControlWindow(65_535)
                .usePlaintext()
                .build();
        call(ProduceRequest.getDefaultInstance()); // the client has now acknowledged the settings
    }

    @AfterEach
    @Timeout(60)
    void stop() throws InterruptedException {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
        await(() -> budget.usedBytes() == 0 && isReadAheadFree());
    }

    @Test
    void aSecondMediumRequestNeedsNoWindowUpdate() throws Exception {
        call(MEDIUM);

        var held = hold(1);

        await(() -> budget.usedBytes() > MEDIUM.getSerializedSize());
        assertThat(held.get(0)).isNotDone();
        released.complete(null);
        assertThat(held.get(0).get().getBaseOffset()).isEqualTo(MEDIUM.getSerializedSize());
    }

    @Test
    void anIdleConnectionReturnsItsReadAhead() {
        call(MEDIUM);
        call(ProduceRequest.getDefaultInstance());
        assertThat(isReadAheadFree()).isFalse();

        await(this::isReadAheadFree);

        call(MEDIUM);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aThousandWaitingRequestsStayInTheClientAndBlockNoOther(boolean windowRaised) throws Exception {
        call(windowRaised ? MEDIUM : ProduceRequest.getDefaultInstance());
        var held = hold(1_000);

        call(request(new byte[12 << 20]));

        await(() -> budget.usedBytes() < 64 << 20);
        released.complete(null);
        for (var response : held) {
            assertThat(response.get().getBaseOffset()).isEqualTo(MEDIUM.getSerializedSize());
        }
        assertThat(budget.evictions()).isZero();
    }

    @Test
    void coalescedResponsesWaitForTheClientAndPrecedeTheStatus() throws Exception {
        var stream = ClientCalls.blockingBidiStreamingCall(channel, COUNT, CallOptions.DEFAULT);

        for (int i = 0; i < RESPONSES; i++) {
            assertThat(stream.read().getBaseOffset()).isEqualTo(i);
            assertThat(sent.get() - i).isLessThan(RESPONSES / 2);
        }
        assertThat(stream.read()).isNull();
    }

    @Test
    void unreadCoalescedResponsesAreChargedUntilTheStreamIsCancelled() {
        var stream = ClientCalls.blockingBidiStreamingCall(channel, COUNT, CallOptions.DEFAULT);
        await(() -> sent.get() > 8_000 && budget.usedBytes() > 32 << 10);

        stream.cancel("the test is done", null);

        await(() -> budget.usedBytes() == 0);
        assertThat(sent).hasValueLessThan(RESPONSES / 2);
    }

    @Test
    void joinedRequestsKeepTheirBytesAndOrderAmongLargeAndCompressedOnes() {
        var stream = channel.newCall(JOIN, CallOptions.DEFAULT.withCompression("gzip"));
        var response = new CompletableFuture<Status>();
        stream.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        response.complete(status);
                    }
                },
                new Metadata());
        var random = new Random(1);
        List<ByteString> requests = new ArrayList<>();
        for (int i = 1; i <= 20_000; i++) {
            byte[] request = new byte[random.nextInt(i % 97 == 0 ? 40_000 : 1 << random.nextInt(11))];
            random.nextBytes(request);
            requests.add(ByteString.copyFrom(request));
            stream.setMessageCompression(i % 89 == 0);
            stream.sendMessage(new ByteArrayInputStream(request));
        }
        stream.halfClose();

        released.complete(null);

        assertThat(response.join().getCode()).isEqualTo(Status.Code.OK);
        assertThat(joined).hasSizeLessThan(requests.size() / 2);
        assertThat(joined.stream()
                        .flatMap(List::stream)
                        .map(ByteString::copyFrom)
                        .toList())
                .isEqualTo(requests);
    }

    private ServerCall.Listener<InputStream> join(ServerCall<InputStream, ProduceResponse> call) {
        call.getAttributes().get(CallControl.ATTRIBUTE).joinRequests();
        var unused = released.thenRun(() -> call.request(1));
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(InputStream message) {
                try {
                    joined.add(
                            message instanceof JoinedRequests all ? all.requests() : List.of(message.readAllBytes()));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                call.request(1);
            }

            @Override
            public void onHalfClose() {
                call.close(Status.OK, new Metadata());
            }
        };
    }

    private void call(ProduceRequest request) {
        ProduceResponse response = ClientCalls.blockingUnaryCall(channel, SERVED, CallOptions.DEFAULT, request);
        assertThat(response.getBaseOffset()).isEqualTo(request.getSerializedSize());
    }

    private List<Future<ProduceResponse>> hold(int calls) {
        return IntStream.range(0, calls)
                .<Future<ProduceResponse>>mapToObj(
                        i -> ClientCalls.futureUnaryCall(channel.newCall(HELD, CallOptions.DEFAULT), MEDIUM))
                .toList();
    }

    private boolean isReadAheadFree() {
        MemoryBudget.ReadAhead probe = budget.newReadAhead();
        int share = probe.resize(Long.MAX_VALUE, 0);
        probe.resize(0, 0);
        return share == budget.limitBytes() / 16;
    }

    private void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertThat(Thread.interrupted())
                    .as("timed out with %d bytes in use", budget.usedBytes())
                    .isFalse();
            LockSupport.parkNanos(1_000_000);
        }
    }

    private static ProduceResponse response(long number) {
        return ProduceResponse.newBuilder().setBaseOffset(number).build();
    }

    /** Responds with the size of the request. */
    private static ServerCall.Listener<ProduceRequest> readAfter(
            CompletableFuture<Void> start, ServerCall<ProduceRequest, ProduceResponse> call) {
        var unused = start.thenRun(() -> call.request(1));
        return new ServerCall.Listener<>() {
            private int bytes;

            @Override
            public void onMessage(ProduceRequest request) {
                bytes = request.getSerializedSize();
            }

            @Override
            public void onHalfClose() {
                call.sendHeaders(new Metadata());
                call.sendMessage(response(bytes));
                call.close(Status.OK, new Metadata());
            }
        };
    }

    private ServerCall.Listener<ProduceRequest> count(ServerCall<ProduceRequest, ProduceResponse> call) {
        call.getAttributes().get(CallControl.ATTRIBUTE).coalesceResponses();
        call.sendHeaders(new Metadata());
        return new ServerCall.Listener<>() {
            @Override
            public void onReady() {
                while (call.isReady() && sent.get() < RESPONSES) {
                    call.sendMessage(response(sent.getAndIncrement()));
                }
                if (sent.get() == RESPONSES) {
                    call.close(Status.OK, new Metadata());
                }
            }
        };
    }
}
