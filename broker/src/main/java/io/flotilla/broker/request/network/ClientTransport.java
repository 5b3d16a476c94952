package io.flotilla.broker.request.network;

import io.flotilla.broker.loop.ThrottledWarning;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.MessageBytes;
import io.flotilla.model.wire.OutgoingMarshaller;
import io.grpc.CompressorRegistry;
import io.grpc.DecompressorRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.AsciiString;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Puts a gRPC server under a {@link MemoryBudget}. Thread-safe; holds nothing to close.
 *
 * <p>gRPC's public API reveals a message's size only after buffering it, so this hooks into its Netty pipeline through
 * the protocol negotiator, an internal API that may change with the gRPC version.
 */
public final class ClientTransport {
    /** Lets a client cancel all the 1,024 streams that it may open, four times in a row. */
    static final int RESETS_MAX = 4_096;

    private static final int RESETS_WINDOW_SECONDS = 10;

    private final MemoryBudget budget;
    private final int messageBytesMax;
    private final ResponseWriters writers;
    private final Executor codecs;
    private final Clock clock;
    private final ThrottledWarning evictions;
    private final ThrottledWarning resetFloods;
    private final Set<ChannelHandlerContext> connections = ConcurrentHashMap.newKeySet();
    private final AtomicInteger streams = new AtomicInteger();

    /**
     * @param readers read file-backed responses
     * @param codecs compresses and decompresses messages
     */
    public ClientTransport(MemoryBudget budget, int messageBytesMax, LogReaders readers, Executor codecs, Clock clock) {
        this.codecs = codecs;
        this.budget = budget;
        this.messageBytesMax = messageBytesMax;
        this.writers =
                new ResponseWriters(budget, slice -> slice == null ? readers.cached() : readers.executor(slice), clock);
        this.clock = clock;
        this.evictions = new ThrottledWarning(ClientTransport.class, clock);
        this.resetFloods = new ThrottledWarning(ClientTransport.class, clock);
    }

    /**
     * Adds the services, and replaces the builder's executor, message limit, window, codecs and negotiator.
     *
     * @param interceptors see serialized messages, and have a {@link CallControl}
     * @param kafka adds the handlers of a connection that does not speak HTTP
     */
    public NettyServerBuilder configure(
            NettyServerBuilder builder,
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> interceptors,
            Consumer<Channel> kafka) {
        services.forEach(service -> builder.addService(budgeted(service, interceptors)));
        CompressorRegistry compressors = CompressorRegistry.newEmptyInstance();
        DecompressorRegistry advertised = DecompressorRegistry.emptyInstance(); // gRPC gets no compressed request
        for (MessageEncoding encoding : MessageEncoding.values()) {
            compressors.register(encoding);
            advertised = advertised.with(encoding, true);
        }
        return builder.directExecutor()
                .compressorRegistry(compressors)
                .decompressorRegistry(advertised)
                .maxInboundMessageSize(messageBytesMax + BatchLayout.MAX_ENTRY_BYTES) // RequestReader has the limit
                .flowControlWindow(RequestReader.INITIAL_WINDOW_BYTES)
                .maxRstFramesPerWindow(RESETS_MAX, RESETS_WINDOW_SECONDS)
                .protocolNegotiator(new Negotiator(InternalProtocolNegotiators.serverPlaintext(), kafka));
    }

    @SuppressWarnings("unchecked") // UNPARSED makes every request and response an InputStream
    private static ServerServiceDefinition budgeted(
            ServerServiceDefinition service, List<ServerInterceptor> interceptors) {
        var unparsed = ServerInterceptors.intercept(
                ServerInterceptors.useMarshalledMessages(service, MessageBytes.UNPARSED), interceptors);
        var descriptor = ServiceDescriptor.newBuilder(
                        service.getServiceDescriptor().getName())
                .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        for (ServerMethodDefinition<?, ?> original : service.getMethods()) {
            boolean chunked = original.getMethodDescriptor().getResponseMarshaller() instanceof OutgoingMarshaller;
            var method = (ServerMethodDefinition<InputStream, InputStream>) Objects.requireNonNull(
                    unparsed.getMethod(original.getMethodDescriptor().getFullMethodName()));
            MethodDescriptor<InputStream, InputStream> declared = method.getMethodDescriptor();
            MethodDescriptor<InputStream, InputStream> registered = withRequestStream(declared);
            descriptor.addMethod(registered);
            methods.add(ServerMethodDefinition.create(
                    registered,
                    (call, headers) -> new BudgetedCall(call, declared, ClientConnection.opening(), chunked)
                            .start(method.getServerCallHandler(), headers)));
        }
        var definition = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(definition::addMethod);
        return definition.build();
    }

    /** gRPC would hold the only request of a method until the client half-closes, outside the budget. */
    private static <Q, R> MethodDescriptor<Q, R> withRequestStream(MethodDescriptor<Q, R> method) {
        return method.toBuilder()
                .setType(
                        method.getType().serverSendsOneMessage()
                                ? MethodDescriptor.MethodType.CLIENT_STREAMING
                                : MethodDescriptor.MethodType.BIDI_STREAMING)
                .build();
    }

    /** Closes every socket. Clients see UNAVAILABLE and retry; gRPC's own shutdown would make them see CANCELLED. */
    public void disconnectAll() {
        connections.forEach(context -> {
            var unused = context.close();
        });
    }

    /** Resets the streams that hold deleted segments and are not being read. To be called every few seconds. */
    public void resetStalledStreams() {
        writers.resetStalled();
    }

    void register(ChannelHandlerContext connection) {
        connections.add(connection);
        connection.channel().closeFuture().addListener(closed -> connections.remove(connection));
    }

    public MemoryBudget budget() {
        return budget;
    }

    public int openStreams() {
        return streams.get();
    }

    void addStreams(int delta) {
        streams.addAndGet(delta);
    }

    /** Grows with the largest batch that is allowed. */
    int messageBytesMax() {
        return messageBytesMax + budget.batchBytesMax() - BatchLayout.BASE_ENTRY_BYTES;
    }

    ResponseWriters writers() {
        return writers;
    }

    Executor codecs() {
        return codecs;
    }

    Clock clock() {
        return clock;
    }

    void logEviction(ClientConnection connection, String reason) {
        evictions.warn("Closing the connection of client " + connection + " to stay within network.memory.max.bytes="
                + budget.limitBytes() + ": " + reason);
    }

    void logResetFlood(ClientConnection connection) {
        resetFloods.warn("Closing the connection of client " + connection + ", which cancelled more than "
                + RESETS_MAX + " calls within " + RESETS_WINDOW_SECONDS
                + " s; it should keep its streams open, or use more connections");
    }

    private final class Negotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
        private final InternalProtocolNegotiator.ProtocolNegotiator delegate;
        private final Consumer<Channel> kafka;

        Negotiator(InternalProtocolNegotiator.ProtocolNegotiator delegate, Consumer<Channel> kafka) {
            this.kafka = kafka;
            this.delegate = delegate;
        }

        /** SETTINGS is the first frame of every connection, and by then gRPC's handler is in the pipeline. */
        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            grpc.decoder()
                    .frameListener(
                            new Http2FrameListenerDecorator(grpc.decoder().frameListener()) {
                                @Override
                                public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
                                        throws Http2Exception {
                                    new ClientConnection(ClientTransport.this, grpc, context, listener).install();
                                    super.onSettingsRead(context, settings);
                                }
                            });
            return new ProtocolSniffer(
                    first ->
                            Optional.of(delegate.newHandler(grpc)).filter(handler -> ProtocolSniffer.beginsHttp(first)),
                    kafka);
        }

        @Override
        public AsciiString scheme() {
            return delegate.scheme();
        }

        @Override
        public void close() {
            delegate.close();
        }
    }
}
