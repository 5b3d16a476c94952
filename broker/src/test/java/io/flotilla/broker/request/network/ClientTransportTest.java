package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.time.SystemClock;
import io.flotilla.model.wire.OutgoingMarshaller;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.model.wire.SplicedMessage;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.RecordBatch;
import io.grpc.CallOptions;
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
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** A stock gRPC client against a service that echoes produce requests through the chunked response path. */
@Timeout(120)
class ClientTransportTest {
    private static final int MESSAGE_BYTES_MAX = 4 << 20;
    private static final MethodDescriptor<ProduceRequest, ProduceRequest> ECHO =
            withResponses(LogServiceGrpc.getProduceMethod().getRequestMarshaller());

    private static final MethodDescriptor<ProduceRequest, ProduceRequest> BURST = ECHO.toBuilder()
            .setFullMethodName(LogServiceGrpc.SERVICE_NAME + "/Burst")
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .build();

    private final ExecutorService readers = Executors.newFixedThreadPool(2);
    private final MemoryBudget budget = new MemoryBudget(16 << 20, 10_000, new SystemClock());
    private final Semaphore closedRegions = new Semaphore(0);
    private final Semaphore cancelledCalls = new Semaphore(0);
    private volatile int readableBytes = Integer.MAX_VALUE;
    private Server server;
    private ManagedChannel channel;

    private static MethodDescriptor<ProduceRequest, ProduceRequest> withResponses(
            MethodDescriptor.Marshaller<ProduceRequest> responses) {
        var produce = LogServiceGrpc.getProduceMethod();
        return produce.toBuilder(produce.getRequestMarshaller(), responses).build();
    }

    @BeforeEach
    void start() throws IOException {
        var method = withResponses(new OutgoingMarshaller<>() {
            @Override
            public InputStream stream(ProduceRequest message) {
                return new SplicedMessage(new byte[0], new Region(message.toByteArray()));
            }
        });
        var service = ServerServiceDefinition.builder(LogServiceGrpc.SERVICE_NAME)
                .addMethod(method, (call, headers) -> new Echo(call))
                .addMethod(BURST, ServerCalls.asyncServerStreamingCall(ClientTransportTest::sendBurst))
                .build();
        server = new ClientTransport(
                        budget,
                        MESSAGE_BYTES_MAX,
                        new LogReaders(readers, new SystemClock()),
                        readers,
                        new SystemClock())
                .configure(
                        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                        List.of(service),
                        List.of(),
                        kafka -> kafka.close().addListener(closed -> {}))
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress(server.getListenSockets().get(0))
                .flowControlWindow(65_535)
                .usePlaintext()
                .build();
    }

    @AfterEach
    @Timeout(60)
    void stop() throws InterruptedException {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
        readers.shutdownNow();
        while (budget.usedBytes() != 0) {
            assertThat(Thread.interrupted())
                    .as("%d bytes are not released", budget.usedBytes())
                    .isFalse();
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Test
    void interleavedMessagesOfAllSizesArriveWholeAndInOrder() throws Exception {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        List<ProduceRequest> requests = new ArrayList<>();
        for (int i = 0; i < 80; i++) {
            byte[] payload = new byte[random.nextInt(1 << random.nextInt(22))];
            random.nextBytes(payload);
            requests.add(payload.length == 0 ? ProduceRequest.getDefaultInstance() : request(payload));
        }
        var calls = IntStream.range(0, 6).mapToObj(i -> open()).toList();
        for (ProduceRequest request : requests) {
            for (var call : calls) {
                call.write(request);
            }
        }
        for (var call : calls) {
            call.halfClose();
            for (ProduceRequest request : requests) {
                assertThat(request.equals(call.read())).as("seed %d", seed).isTrue();
            }
            assertThat(call.read()).isNull();
        }
    }

    @Test
    void cancellingClosesAPartlySentResponse() throws Exception {
        var call = open();
        for (int i = 0; i < 4; i++) {
            call.write(request(new byte[3 << 20]));
        }
        call.cancel("the test is done", null);
        assertThat(closedRegions.tryAcquire(2, 60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void aClientMayCancelEveryStreamThatItMayOpen() throws Exception {
        var bystander = open();
        roundTrip(bystander);
        var calls = IntStream.range(0, 1_023).mapToObj(i -> open()).toList();
        roundTrip(calls.get(calls.size() - 1));

        calls.forEach(call -> call.cancel("aborted", null));

        cancelledCalls.acquire(calls.size());
        roundTrip(bystander);
    }

    @Test
    void aFloodOfCancellationsClosesTheConnectionWithAWarning() throws Exception {
        var log = new ListAppender<ILoggingEvent>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        var logger = (Logger) LoggerFactory.getLogger(ClientTransport.class);
        logger.addAppender(log);
        try {
            var bystander = open();
            roundTrip(bystander);
            while (log.list.isEmpty()) { // a slow machine may need more than one window
                for (int i = 0; i < 1_000; i++) {
                    open().cancel("flooding", null);
                }
                var unused = catchThrowable(() -> roundTrip(bystander));
            }

            assertThat(log.list.get(0).getFormattedMessage()).contains("cancelled more than 4096 calls within 10 s");
            assertThatThrownBy(() -> roundTrip(bystander)).isInstanceOf(StatusException.class);
        } finally {
            logger.detachAppender(log);
        }
    }

    private static void roundTrip(BlockingClientCall<ProduceRequest, ProduceRequest> call) throws Exception {
        call.write(request(new byte[1]));
        assertThat(call.read()).isNotNull();
    }

    @Test
    void aFailedReadResetsOnlyItsStream() throws Exception {
        readableBytes = 2 << 20;
        var other = open();
        var call = open();
        call.write(request(new byte[3 << 20]));
        assertThatThrownBy(call::read).isInstanceOf(StatusException.class);
        closedRegions.acquire();
        cancelledCalls.acquire();
        other.write(request(new byte[1]));
        assertThat(other.read()).isEqualTo(request(new byte[1]));
    }

    @Test
    void anOversizedMessageIsRefusedWithTheLimit() throws Exception {
        var call = open();
        call.write(request(new byte[MESSAGE_BYTES_MAX]));
        assertThatThrownBy(call::read).hasMessageContainingAll("INVALID_ARGUMENT", "the limit is " + MESSAGE_BYTES_MAX);
    }

    @Test
    void aMessageOfTooManyElementsIsRefusedBeforeItIsParsed() throws Exception {
        var call = open();
        call.write(ProduceRequest.newBuilder()
                .addAllBatches(Collections.nCopies(DecodedSize.ELEMENTS_MAX + 1, RecordBatch.getDefaultInstance()))
                .build());
        assertThatThrownBy(call::read).hasMessageContainingAll("INVALID_ARGUMENT", "500000 elements", "split it");
        cancelledCalls.acquire();
    }

    @Test
    void responsesQueuedForTheEventLoopAreChargedToTheBudgetOnlyOnce() {
        var responses = ClientCalls.blockingServerStreamingCall(
                channel, BURST, CallOptions.DEFAULT, request(new byte[1_000_000]));

        assertThat(responses).toIterable().hasSize(12);
        assertThat(budget.evictions()).isZero();
    }

    /** Runs on the event loop, so all responses are queued before it writes one. They fill 3/4 of the budget. */
    private static void sendBurst(ProduceRequest request, StreamObserver<ProduceRequest> responses) {
        Collections.nCopies(12, request).forEach(responses::onNext);
        responses.onCompleted();
    }

    private BlockingClientCall<ProduceRequest, ProduceRequest> open() {
        return ClientCalls.blockingBidiStreamingCall(channel, ECHO, CallOptions.DEFAULT);
    }

    static ProduceRequest request(byte[] payload) {
        return ProduceRequest.newBuilder()
                .addBatches(RecordBatch.newBuilder().setPayload(ByteString.copyFrom(payload)))
                .build();
    }

    /** Asks for the next request from another thread, so that frames arrive while there is no demand. */
    private final class Echo extends ServerCall.Listener<ProduceRequest> {
        private final ServerCall<ProduceRequest, ProduceRequest> call;

        Echo(ServerCall<ProduceRequest, ProduceRequest> call) {
            this.call = call;
            call.sendHeaders(new Metadata());
            call.request(1);
        }

        @Override
        public void onMessage(ProduceRequest request) {
            Runnable release = CallMemory.of(call).retainRequest();
            call.sendMessage(request);
            var unused = CompletableFuture.runAsync(release).thenRun(() -> call.request(1));
        }

        @Override
        public void onHalfClose() {
            call.close(Status.OK, new Metadata());
        }

        @Override
        public void onCancel() {
            cancelledCalls.release();
        }
    }

    private final class Region implements RegionBytes {
        private final byte[] bytes;

        Region(byte[] bytes) {
            this.bytes = bytes;
        }

        @Override
        public int sizeBytes() {
            return bytes.length;
        }

        @Override
        public int read(int position, ByteBuffer target) throws IOException {
            if (position > readableBytes) {
                throw new IOException("the log was truncated");
            }
            int length = target.remaining();
            target.put(bytes, position, length);
            return length;
        }

        @Override
        public void close() {
            closedRegions.release();
        }
    }
}
