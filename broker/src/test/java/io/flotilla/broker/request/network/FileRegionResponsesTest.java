package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.broker.request.rpc.BatchesResponseMarshaller;
import io.flotilla.broker.request.rpc.ResponseQueue;
import io.flotilla.broker.request.rpc.SliceRegion;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogFixture;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.disk.OpenFileCache;
import io.flotilla.broker.storage.disk.SyncWatch;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.wire.RegionBytes;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.RecordBatch;
import io.flotilla.testsupport.Await;
import io.flotilla.testsupport.ManualClock;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.SelfSignedCertificate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stock gRPC client fetches from a log with one batch per segment. */
@Timeout(120)
@Tag("system")
class FileRegionResponsesTest {
    private static final int SEGMENTS = 4;
    private static final int BATCH_BYTES = 3_000_000;
    private static final int SMALL_WINDOW_BYTES = 65_535;
    private static final int LARGE_WINDOW_BYTES = 16 << 20;
    private static final int DEFAULT_FRAME_BYTES = 16 << 10;
    private static final int LARGE_FRAME_BYTES = 1 << 20;

    private final ManualClock clock = new ManualClock(0, 0);

    /** Two files may be pinned. */
    private final OpenFileCache cache = new OpenFileCache(8);

    private final ExecutorService readers = Executors.newFixedThreadPool(2);
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
    private final MemoryBudget budget = new MemoryBudget(256 << 20, 10_000, clock);
    private final ClientTransport transport =
            new ClientTransport(budget, 1 << 20, new LogReaders(readers, clock), readers, clock);
    private final AtomicLong copiedBytes = new AtomicLong();
    private final Semaphore queued = new Semaphore(0);
    private final Semaphore written = new Semaphore(0);
    private final Channel socket = new NioSocketChannel();
    private PartitionLog log;
    private volatile SslContext serverTls;
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        var config = new LogConfig(BATCH_BYTES, 4_096, new ProducerLimits(5, 0));
        log = new LogFixture(FileDisk.at(directory, SyncWatch.NONE, cache), config).log();
        for (int i = 0; i < SEGMENTS; i++) {
            log.appendAsLeader(Batches.ofBytes(BATCH_BYTES - i), 0, 0);
        }
        var fetch = LogServiceGrpc.getFetchMethod();
        var service = ServerServiceDefinition.builder(LogServiceGrpc.SERVICE_NAME)
                .addMethod(
                        fetch.toBuilder(fetch.getRequestMarshaller(), new BatchesResponseMarshaller())
                                .build(),
                        (call, headers) -> new Fetches(call))
                .build();
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        var builder = NettyServerBuilder.forAddress(address)
                .bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .channelFactory(this::listen)
                .withChildOption(ChannelOption.SO_SNDBUF, 64 << 10);
        server = transport
                .configure(builder, List.of(service), List.of(), kafka -> {})
                .build()
                .start();
    }

    private ServerChannel listen() {
        var listening = new NioServerSocketChannel();
        listening.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                Channel accepted = (Channel) message;
                if (serverTls != null) {
                    accepted.pipeline().addFirst(serverTls.newHandler(accepted.alloc()));
                }
                context.fireChannelRead(accepted);
            }
        });
        return listening;
    }

    @AfterEach
    @Timeout(60)
    void everythingIsReleased() throws InterruptedException {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
        log.close();
        Await.until("all files are closed", Await.LONG, () -> cache.openFiles() == 0 && cache.pinnedFiles() == 0);
        Await.until("all memory is released", Await.LONG, () -> budget.usedBytes() == 0);
        readers.shutdownNow();
        var unused = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @ValueSource(ints = {SMALL_WINDOW_BYTES, LARGE_WINDOW_BYTES})
    void interleavedRegionsArriveWholeBeforeTheTrailersWithoutBeingCopied(int windowBytes) throws Exception {
        connect(windowBytes, LARGE_FRAME_BYTES);
        var calls = List.of(fetch(0, 1, 0, 1, 0), fetch(1, 0, 1));
        calls.forEach(BlockingClientCall::halfClose);

        assertReads(calls.get(0), 0, 1, 0, 1, 0);
        assertReads(calls.get(1), 1, 0, 1);
        assertThat(calls.get(0).read()).isNull();
        assertThat(calls.get(1).read()).isNull();
        assertThat(copiedBytes).hasValue(0);
    }

    @Test
    void fileRegionsAreNotUsedWithTheDefaultFrameSize() throws Exception {
        connect(LARGE_WINDOW_BYTES, DEFAULT_FRAME_BYTES);

        assertReads(fetch(0), 0);
        assertThat(copiedBytes).hasValue(stored(0).remaining());
    }

    @Test
    @SuppressWarnings("deprecation") // its replacement needs another Netty module
    void fileRegionsAreNotUsedWithTls() throws Exception {
        var certificate = new SelfSignedCertificate();
        serverTls = SslContextBuilder.forServer(certificate.key(), certificate.cert())
                .build();
        var clientTls = SslContextBuilder.forClient()
                .trustManager(certificate.cert())
                .endpointIdentificationAlgorithm(null)
                .build();
        certificate.delete();
        socket.pipeline().addFirst(clientTls.newHandler(socket.alloc()));
        connect(LARGE_WINDOW_BYTES, LARGE_FRAME_BYTES);

        assertReads(fetch(0), 0);
        assertThat(copiedBytes).hasValue(stored(0).remaining());
    }

    @Test
    void filesBeyondThePinLimitAreCopied() throws Exception {
        connect(SMALL_WINDOW_BYTES, LARGE_FRAME_BYTES);
        var first = stalledOn(0);
        var second = stalledOn(1);

        assertReads(fetch(2), 2);
        assertThat(cache.pinnedFiles()).isEqualTo(2);
        assertThat(copiedBytes).hasValue(stored(2).remaining());
        assertReads(first, 0);
        assertReads(second, 1);
    }

    @Test
    void cancellingReleasesTheFile() throws Exception {
        connect(SMALL_WINDOW_BYTES, LARGE_FRAME_BYTES);
        var call = stalledOn(0);
        assertThat(cache.pinnedFiles()).isOne();

        call.cancel("the test is done", null);
        Await.until("the file is unpinned", Await.LONG, () -> cache.pinnedFiles() == 0);
    }

    @Test
    void responseArrivesWholeIfItsSegmentIsDeletedWhileItIsSent() throws Exception {
        connect(SMALL_WINDOW_BYTES, LARGE_FRAME_BYTES);
        var expected = FetchResponse.parseFrom(stored(0)).getBatchesList();
        var call = stalledOn(0);
        deleteFirstSegment();

        assertThat(readBatches(call).equals(expected)).isTrue();
        Await.until("the deleted file is closed", Await.LONG, () -> cache.openFiles() == SEGMENTS - 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {DEFAULT_FRAME_BYTES, LARGE_FRAME_BYTES})
    void aStalledStreamIsResetAndReleasesADeletedSegment(int frameBytes) throws Exception {
        long timeoutMs =
                frameBytes == LARGE_FRAME_BYTES ? SliceFileRegion.STALL_TIMEOUT_MS : ResponseWriter.STALL_TIMEOUT_MS;
        connect(SMALL_WINDOW_BYTES, frameBytes);
        var call = stalledOn(0);
        deleteFirstSegment();

        checkStallsAt(timeoutMs - 1);
        assertReads(fetch(1), 1);
        assertThat(cache.openFiles()).isEqualTo(SEGMENTS);

        checkStallsAt(timeoutMs);
        Await.until("the deleted file is closed", Await.LONG, () -> cache.openFiles() == SEGMENTS - 1);
        assertThatThrownBy(() -> readBatches(call)).isInstanceOf(StatusException.class);
        assertReads(fetch(1), 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {DEFAULT_FRAME_BYTES, LARGE_FRAME_BYTES})
    void aStalledStreamThatHoldsNoDeletedSegmentResumes(int frameBytes) throws Exception {
        connect(SMALL_WINDOW_BYTES, frameBytes);
        var call = stalledOn(1);
        deleteFirstSegment();

        checkStallsAt(10 * ResponseWriter.STALL_TIMEOUT_MS);

        assertReads(call, 1);
    }

    @Test
    void aStalledStreamIsResetForADeletedSegmentThatIsStillQueued() throws Exception {
        connect(SMALL_WINDOW_BYTES, DEFAULT_FRAME_BYTES);
        var call = stalledOn(1);
        queued.drainPermits();
        call.write(FetchRequest.newBuilder().setOffset(0).build());
        queued.acquire();
        deleteFirstSegment();
        assertThat(cache.openFiles()).isEqualTo(SEGMENTS);

        Await.until("the deleted file is closed", Await.LONG, () -> {
            checkStallsAt(clock.wallMs() + ResponseWriter.STALL_TIMEOUT_MS);
            return cache.openFiles() == SEGMENTS - 1;
        });
    }

    @Test
    void aClientThatStopsReadingItsSocketIsDisconnected() throws Exception {
        connect(LARGE_WINDOW_BYTES, LARGE_FRAME_BYTES);
        socket.eventLoop()
                .submit(() -> {
                    socket.config().setAutoRead(false);
                    socket.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
                        @Override
                        public void read(ChannelHandlerContext context) {} // Netty's decoder asks for more by itself
                    });
                })
                .sync();
        stalledOn(0);
        deleteFirstSegment();

        Await.until("the deleted file is closed", Await.LONG, () -> {
            checkStallsAt(clock.wallMs() + SliceFileRegion.STALL_TIMEOUT_MS);
            return cache.openFiles() == SEGMENTS - 1;
        });
        assertThat(cache.pinnedFiles()).isZero();
    }

    @Test
    void aTruncationFailsTheResponseInsteadOfSendingOtherBytes() throws Exception {
        connect(SMALL_WINDOW_BYTES, LARGE_FRAME_BYTES);
        var call = stalledOn(SEGMENTS - 1);
        log.truncateTo(SEGMENTS - 1);
        log.appendAsLeader(Batches.ofBytes(BATCH_BYTES), 1, 0);

        assertThatThrownBy(() -> readBatches(call)).isInstanceOf(StatusException.class);
        Await.until("the file is unpinned", Await.LONG, () -> cache.pinnedFiles() == 0);
    }

    private void connect(int windowBytes, int frameBytes) throws Exception {
        channel = NettyChannelBuilder.forAddress(server.getListenSockets().get(0))
                .eventLoopGroup(loops)
                .channelFactory(() -> socket)
                .withOption(ChannelOption.SO_RCVBUF, 64 << 10)
                .flowControlWindow(windowBytes)
                .usePlaintext()
                .build();
        var probe = fetch(SEGMENTS);
        probe.read();
        var http2 = socket.pipeline().context(Http2ConnectionHandler.class);
        socket.eventLoop()
                .submit(() -> {
                    var unused = ((Http2ConnectionHandler) http2.handler())
                            .encoder()
                            .writeSettings(http2, new Http2Settings().maxFrameSize(frameBytes), http2.newPromise());
                })
                .sync();
        probe.write(FetchRequest.newBuilder().setOffset(SEGMENTS).build()); // follows the settings
        probe.read();
        written.acquire(2);
    }

    private BlockingClientCall<FetchRequest, FetchResponse> fetch(long... offsets) throws Exception {
        var call = ClientCalls.blockingBidiStreamingCall(channel, LogServiceGrpc.getFetchMethod(), CallOptions.DEFAULT);
        for (long offset : offsets) {
            call.write(FetchRequest.newBuilder().setOffset(offset).build());
        }
        return call;
    }

    /** The stub reads one response ahead, so an empty one makes it stop before the batch. */
    private BlockingClientCall<FetchRequest, FetchResponse> stalledOn(long offset) throws Exception {
        written.drainPermits();
        var call = fetch(SEGMENTS, offset);
        written.acquire(2);
        return call;
    }

    private void assertReads(BlockingClientCall<FetchRequest, FetchResponse> call, long... offsets) throws Exception {
        for (long offset : offsets) {
            var expected = FetchResponse.parseFrom(stored(offset)).getBatchesList();
            assertThat(readBatches(call).equals(expected))
                    .as("offset %d", offset)
                    .isTrue();
        }
    }

    private static List<RecordBatch> readBatches(BlockingClientCall<FetchRequest, FetchResponse> call)
            throws Exception {
        FetchResponse response = call.read();
        return response.getBatchesCount() > 0 ? response.getBatchesList() : readBatches(call);
    }

    private ByteBuffer stored(long offset) {
        try (var slice = log.view().read(offset, 1, SEGMENTS)) {
            return slice.copy();
        }
    }

    private void deleteFirstSegment() {
        var flush = log.beginSync();
        flush.run();
        log.completeSync(flush);
        var segment = log.view().segmentsBelow(1).get(0);
        log.advanceLogStart(1);
        segment.markDeleted();
        segment.deleteMarked();
    }

    private void checkStallsAt(long ms) {
        clock.passMs(ms - clock.wallMs());
        transport.resetStalledStreams();
    }

    private final class Fetches extends ServerCall.Listener<FetchRequest>
            implements ResponseQueue.Hooks<BatchesResponse> {
        private final ResponseQueue<BatchesResponse> responses;
        private final CallControl control;

        Fetches(ServerCall<FetchRequest, BatchesResponse> call) {
            responses = new ResponseQueue<>(call, readers, this);
            control = call.getAttributes().get(CallControl.ATTRIBUTE);
            call.sendHeaders(new Metadata());
            call.request(100);
        }

        @Override
        public void onMessage(FetchRequest request) {
            LogSlice slice = log.view().read(request.getOffset(), 1, SEGMENTS);
            control.onSliceQueued(slice);
            queued.release();
            var fields = FetchResponse.newBuilder().setCorrelationId(1).build();
            responses.add(new BatchesResponse(fields, new FileBackedBytes(new Counted(new SliceRegion(slice)), slice)));
        }

        @Override
        public void onReady() {
            responses.resume();
        }

        @Override
        public void onHalfClose() {
            responses.finish();
        }

        @Override
        public void onCancel() {
            responses.stop();
        }

        @Override
        public void onWritten(BatchesResponse response) {
            written.release();
        }

        @Override
        public void onDropped(BatchesResponse response) {
            response.batches().close();
        }
    }

    private final class Counted implements RegionBytes {
        private final RegionBytes bytes;

        Counted(RegionBytes bytes) {
            this.bytes = bytes;
        }

        @Override
        public int sizeBytes() {
            return bytes.sizeBytes();
        }

        @Override
        public int read(int position, ByteBuffer target) throws IOException {
            int read = bytes.read(position, target);
            copiedBytes.addAndGet(read);
            return read;
        }

        @Override
        public void close() {
            bytes.close();
        }
    }
}
