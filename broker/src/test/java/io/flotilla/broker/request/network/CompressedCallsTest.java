package io.flotilla.broker.request.network;

import static io.flotilla.broker.request.network.ClientTransportTest.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.testsupport.Await;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Codec;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.DecompressorRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A gRPC client that compresses its calls, against a service that echoes each request when it is ready. */
@Timeout(120)
class CompressedCallsTest {
    private static final int MESSAGE_BYTES_MAX = 4 << 20;
    private static final String EMPTY_GZIP = "1f8b080000000000000003000000000000000000";
    private static final Codec STOCK_GZIP = new Codec.Gzip();

    private static final MethodDescriptor<ProduceRequest, ProduceRequest> ECHO =
            LogServiceGrpc.getProduceMethod().toBuilder(
                            LogServiceGrpc.getProduceMethod().getRequestMarshaller(),
                            LogServiceGrpc.getProduceMethod().getRequestMarshaller())
                    .build();

    private static final MethodDescriptor<ProduceRequest, ProduceRequest> UNARY_ECHO = ECHO.toBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(ECHO.getFullMethodName() + "Once")
            .build();

    private final ThreadPoolExecutor codecs =
            new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
    private final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    private final MemoryBudget budget = new MemoryBudget(32 << 20, 60_000, new SystemClock());
    private final ClientTransport transport = new ClientTransport(
            budget, MESSAGE_BYTES_MAX, new LogReaders(codecs, new SystemClock()), codecs, new SystemClock());
    private final CompressorRegistry compressors = CompressorRegistry.newEmptyInstance();
    private final AtomicLong responseWireBytes = new AtomicLong();

    /** Runs on the event loop. */
    private volatile BiConsumer<ServerCall<?, ProduceRequest>, ProduceRequest> respond = ServerCall::sendMessage;

    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        var service = ServerServiceDefinition.builder(LogServiceGrpc.SERVICE_NAME)
                .addMethod(ECHO, (call, headers) -> new Echo(call))
                .addMethod(UNARY_ECHO, (call, headers) -> new Echo(call))
                .build();
        var builder = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        server = transport
                .configure(builder, List.of(service), List.of(), kafka -> {})
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress(server.getListenSockets().get(0))
                .compressorRegistry(compressors)
                .decompressorRegistry(DecompressorRegistry.getDefaultInstance().with(MessageEncoding.DEFLATE, true))
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .usePlaintext()
                .build();
    }

    @AfterEach
    void stop() throws InterruptedException {
        unblocked.complete(true);
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
        Await.until("all memory is released", Await.LONG, () -> budget.usedBytes() == 0);
        codecs.shutdownNow();
    }

    @Test
    void messagesOfAllSizesAndRatiosArriveWholeAndInOrder() throws Exception {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        List<ProduceRequest> requests = new ArrayList<>(List.of(ProduceRequest.getDefaultInstance()));
        for (int i = 0; i < 100; i++) {
            int size = random.nextInt(1 << random.nextInt(21));
            byte[] noise = new byte[size >> random.nextInt(8)];
            random.nextBytes(noise);
            requests.add(request(Arrays.copyOf(noise, size)));
        }

        var gzip = echo(STOCK_GZIP, requests);
        var deflate = echo(MessageEncoding.DEFLATE, requests);

        assertThat(gzip.get().equals(requests)).as("gzip, seed %d", seed).isTrue();
        assertThat(deflate.get().equals(requests)).as("deflate, seed %d", seed).isTrue();
    }

    @Test
    void onlyACompressedCallGetsCompressedResponses() throws Exception {
        echo(STOCK_GZIP, zeros(100_000)).get();
        assertThat(responseWireBytes).hasValueLessThan(1_000);

        echo(Codec.Identity.NONE, zeros(100_000)).get();
        assertThat(responseWireBytes).hasValueGreaterThan(100_000);
    }

    @Test
    void limitAppliesToTheDecompressedSize() throws Exception {
        List<ProduceRequest> largest = zeros(MESSAGE_BYTES_MAX - 10);
        assertThat(largest.get(0).getSerializedSize()).isEqualTo(MESSAGE_BYTES_MAX);
        assertThat(echo(STOCK_GZIP, largest).get().equals(largest)).isTrue();

        assertThatThrownBy(echo(STOCK_GZIP, zeros(MESSAGE_BYTES_MAX - 9))::get)
                .hasMessageContainingAll(
                        "INVALID_ARGUMENT", "decompresses to more than the limit of " + MESSAGE_BYTES_MAX);
    }

    @Test
    void requestsWaitForTheMemoryOfTheirDecompressedSizeAndAllGetIt() throws Exception {
        MemoryBudget.Reservation overdraft = budget.connect(reason -> {}).reserve(13 << 20, () -> {});
        MemoryBudget.Reservation half = budget.connect(reason -> {}).reserve(6 << 20, () -> {});
        List<ProduceRequest> large = zeros(3_500_000);
        var calls = Stream.generate(() -> echo(STOCK_GZIP, large)).limit(4).toList();
        Await.until("all requests wait", Await.LONG, () -> budget.waitingRequests() == 4);
        assertThat(echo(STOCK_GZIP, zeros(100)).get()).hasSize(1);

        overdraft.release();
        for (var call : calls) {
            assertThat(call.get().equals(large)).isTrue();
        }
        half.release();
    }

    @ParameterizedTest
    @CsvSource({"0, 7670", "700, 7670", "900, 900", "3000, 7670", "7670, 7670"})
    void smallRequestIsAdmittedWhileMemoryIsFull(int noiseBytes, int bytes) throws Exception {
        List<MemoryBudget.Reservation> held = new ArrayList<>();
        held.add(budget.connect(reason -> {}).reserve(13 << 20, () -> {}));
        for (int size = 6 << 20; size > 0; size /= 2) {
            held.add(budget.connect(reason -> {}).reserve(size, () -> {}));
        }
        ProduceRequest small = request(Arrays.copyOf(noise(noiseBytes), bytes));
        try {
            assertThat(echo(STOCK_GZIP, List.of(small, small)).get(10, TimeUnit.SECONDS))
                    .containsExactly(small, small);

            var larger = echo(STOCK_GZIP, zeros(MemoryBudget.GUARANTEED_BYTES));
            Await.until("a larger request waits", Await.LONG, () -> budget.waitingRequests() == 1);
            assertThat(larger).isNotDone();
        } finally {
            held.forEach(MemoryBudget.Reservation::release);
        }
    }

    @Test
    void overdraftGrowsAheadOfWaitingRequests() {
        MemoryBudget.Connection connection = budget.connect(reason -> {});
        MemoryBudget.Reservation first = connection.reserve(13 << 20, () -> {});
        MemoryBudget.Reservation waiting = connection.reserve(13 << 20, () -> {});

        MemoryBudget.Reservation larger = first.successor(14 << 20);
        assertThat(larger.isGranted()).isTrue();
        first.release();
        assertThat(budget.usedBytes()).isEqualTo(14 << 20);

        larger.release();
        assertThat(waiting.isGranted()).isTrue();
        waiting.release();
    }

    @Test
    void largeRequestLeavesTheEventLoopAndKeepsItsMemoryWhileQueued() throws Exception {
        codecs.execute(unblocked::join);
        var large = echo(STOCK_GZIP, zeros(3 << 20));
        Await.until("the request is queued", Await.LONG, () -> codecs.getQueue().size() == 1);

        assertThat(echo(STOCK_GZIP, zeros(100)).get()).hasSize(1);
        assertThat(large).isNotDone();

        channel.shutdownNow();
        Await.until("the stream is closed", Await.LONG, () -> transport.openStreams() == 0);
        assertThat(budget.usedBytes()).isGreaterThan(20_000);
    }

    @Test
    void compressedResponseIsChargedWhileItWaitsForTheEventLoop() throws Exception {
        var usedBytes = new AtomicLong();
        respond = (call, request) -> {
            call.sendMessage(request);
            usedBytes.set(
                    CompletableFuture.supplyAsync(budget::usedBytes, codecs).join());
        };
        echo(STOCK_GZIP, List.of(request(noise(500_000)))).get();

        assertThat(usedBytes).hasValueBetween(500_000, 600_000);
    }

    @Test
    void unaryResponseIsChargedWhileItWaitsForItsTrailers() throws Exception {
        ProduceRequest large = request(noise(500_000));
        var closed = new CompletableFuture<Boolean>();
        var blocked = new CompletableFuture<Boolean>();
        codecs.execute(closed::join);
        respond = (call, request) -> {
            call.sendMessage(large);
            codecs.execute(() -> {
                blocked.complete(true);
                unblocked.join();
            });
            call.close(Status.OK, new Metadata());
            closed.complete(true);
        };
        compressors.register(STOCK_GZIP);
        var response = ClientCalls.futureUnaryCall(
                channel.newCall(UNARY_ECHO, CallOptions.DEFAULT.withCompression("gzip")), request(noise(1)));
        blocked.get();
        assertThat(budget.usedBytes()).isGreaterThan(500_000);

        unblocked.complete(true);
        assertThat(response.get().equals(large)).isTrue();
    }

    @Test
    void responseLargerThanTheBudgetIsSent() throws Exception {
        ProduceRequest large = request(noise(33 << 20));
        respond = (call, request) -> call.sendMessage(large);

        assertThat(echo(STOCK_GZIP, zeros(1)).get().equals(List.of(large))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "gzip, 0102, 1, INVALID_ARGUMENT, not valid gzip: Not in GZIP format",
        "gzip, 0102, 50000, INVALID_ARGUMENT, not valid gzip: Not in GZIP format",
        "gzip, 1f8b08, 1, INVALID_ARGUMENT, it ends too early",
        "gzip, 1f8b080000000000000003000100000000000000, 1, INVALID_ARGUMENT, Corrupt GZIP trailer",
        "deflate, 789c0300, 1, INVALID_ARGUMENT, not valid deflate: Unexpected end",
        "deflate, 78bb000000010300, 1, INVALID_ARGUMENT, preset dictionary",
        "identity, " + EMPTY_GZIP + ", 1, INVALID_ARGUMENT, set grpc-encoding",
        "snappy, 00, 1, UNIMPLEMENTED, is not supported; use gzip"
    })
    void badMessageFailsOnlyItsCall(String encoding, String hex, int repeats, String status, String reason)
            throws Exception {
        assertThatThrownBy(echo(new Fixed(encoding, hex.repeat(repeats)), zeros(1))::get)
                .hasMessageContainingAll(status, reason);
        assertThat(echo(STOCK_GZIP, zeros(100_000)).get()).hasSize(1);
    }

    /** Whether the members or the last checksum cause the error depends on the JDK. */
    @Test
    void longRunOfEmptyGzipMembersFailsOnlyItsCall() throws Exception {
        var members = new Fixed("gzip", EMPTY_GZIP.repeat(100_000) + EMPTY_GZIP.replace("030000", "030001"));
        assertThatThrownBy(echo(members, zeros(1))::get).hasMessageContaining("not valid gzip");
        assertThat(echo(STOCK_GZIP, zeros(100_000)).get()).hasSize(1);
    }

    /** Every third request is sent uncompressed. */
    private CompletableFuture<List<ProduceRequest>> echo(Compressor compressor, List<ProduceRequest> requests) {
        compressors.register(compressor);
        var call = channel.newCall(
                ECHO,
                CallOptions.DEFAULT
                        .withCompression(compressor.getMessageEncoding())
                        .withStreamTracerFactory(new WireBytes()));
        var result = new CompletableFuture<List<ProduceRequest>>();
        List<ProduceRequest> responses = new ArrayList<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(ProduceRequest response) {
                        responses.add(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (status.isOk()) {
                            result.complete(responses);
                        } else {
                            result.completeExceptionally(status.asException());
                        }
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        for (int i = 0; i < requests.size(); i++) {
            call.setMessageCompression(i % 3 != 2);
            call.sendMessage(requests.get(i));
        }
        call.halfClose();
        return result;
    }

    private static List<ProduceRequest> zeros(int bytes) {
        return List.of(request(new byte[bytes]));
    }

    private static byte[] noise(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    /** Sends these bytes in place of any message. */
    private record Fixed(String getMessageEncoding, String hex) implements Compressor {
        @Override
        public OutputStream compress(OutputStream target) throws IOException {
            target.write(HexFormat.of().parseHex(hex));
            return OutputStream.nullOutputStream();
        }
    }

    private final class WireBytes extends ClientStreamTracer.Factory {
        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void inboundWireSize(long bytes) {
                    responseWireBytes.addAndGet(bytes);
                }
            };
        }
    }

    private final class Echo extends ServerCall.Listener<ProduceRequest> {
        private final ServerCall<ProduceRequest, ProduceRequest> call;
        private int unrequested;

        /** Asks for two requests at a time, so that small responses queue behind large ones. */
        Echo(ServerCall<ProduceRequest, ProduceRequest> call) {
            this.call = call;
            call.sendHeaders(new Metadata());
            call.request(2);
        }

        @Override
        public void onMessage(ProduceRequest request) {
            CallMemory.of(call).retainRequest().run();
            respond.accept(call, request);
            unrequested++;
            onReady();
        }

        @Override
        public void onReady() {
            for (; unrequested > 0 && call.isReady(); unrequested--) {
                call.request(1);
            }
        }

        @Override
        public void onHalfClose() {
            call.close(Status.OK, new Metadata());
        }
    }
}
