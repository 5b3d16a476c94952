package io.flotilla.broker.peer;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.MessageBytes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The protocol of a relay. Two headers name the target and the method. The relay passes on the other headers, the
 * unparsed messages, the status and a cancellation, so the target sees an ordinary call.
 */
final class GrpcRelayService {
    private static final String SERVICE = "flotilla.internal.v1.RelayService";
    private static final Metadata.Key<String> TARGET =
            Metadata.Key.of("flotilla-relay-target", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> METHOD =
            Metadata.Key.of("flotilla-relay-method", Metadata.ASCII_STRING_MARSHALLER);

    /** For a call without a deadline, so that a stream does not stay on its relay after the link is repaired. */
    private static final long STREAM_MS_MAX = 60_000;

    private static final MethodDescriptor<byte[], byte[]> RELAY = MethodDescriptor.newBuilder(new Bytes(), new Bytes())
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Relay"))
            .build();

    private GrpcRelayService() {}

    /** A channel to the target, given one to the relay. */
    static Channel through(Channel relay, Endpoint target) {
        return ClientInterceptors.intercept(relay, new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                var headers = new Metadata();
                headers.put(TARGET, target.toString());
                headers.put(METHOD, method.getFullMethodName());
                return MetadataUtils.newAttachHeadersInterceptor(headers)
                        .interceptCall(
                                renamed(method, RELAY.getFullMethodName()),
                                options.getDeadline() == null ? CallTimeout.set(options, STREAM_MS_MAX) : options,
                                next);
            }
        });
    }

    /** @param peers the only targets that the service dials */
    static ServerServiceDefinition definition(
            GrpcChannels channels, Supplier<List<Endpoint>> peers, RelayMemory memory) {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(RELAY, (call, headers) -> start(call, headers, channels, peers.get(), memory))
                .build();
    }

    private static ServerCall.Listener<byte[]> start(
            ServerCall<byte[], byte[]> inbound,
            Metadata headers,
            GrpcChannels channels,
            List<Endpoint> peers,
            RelayMemory memory) {
        String method = headers.get(METHOD);
        String named = headers.get(TARGET);
        Endpoint target = peers.stream()
                .filter(peer -> peer.toString().equals(named))
                .findFirst()
                .orElse(null);
        if (method == null || target == null) {
            inbound.close(
                    Status.UNAVAILABLE.withDescription("the target of a relayed call is not an unfenced broker"),
                    new Metadata());
            return new ServerCall.Listener<>() {};
        }
        headers.discardAll(TARGET); // so that no call is relayed twice
        headers.discardAll(METHOD);
        ManagedChannel channel = channels.to(target);
        CallOptions options = CallOptions.DEFAULT.withMaxInboundMessageSize(GrpcPeerClient.RESPONSE_BYTES_MAX);
        var call = new RelayedCall(inbound, channel.newCall(renamed(RELAY, method), options), memory);
        call.start(headers, failure -> channels.failed(target, channel, failure));
        return call;
    }

    private static <Q, R> MethodDescriptor<Q, R> renamed(MethodDescriptor<Q, R> method, String name) {
        return method.toBuilder().setFullMethodName(name).build();
    }

    /** Reads a message from one side only when the other side can take it. Each side has its own thread. */
    private static final class RelayedCall extends ServerCall.Listener<byte[]> {
        private final ServerCall<byte[], byte[]> inbound;
        private final ClientCall<byte[], byte[]> outbound;
        private final AtomicBoolean requestsPaused = new AtomicBoolean();
        private final AtomicBoolean responsesPaused = new AtomicBoolean();
        private final RelayMemory memory;

        /** The size of the response that the caller's transport has not taken yet. */
        private final AtomicInteger heldBytes = new AtomicInteger();

        private volatile boolean ended;

        RelayedCall(ServerCall<byte[], byte[]> inbound, ClientCall<byte[], byte[]> outbound, RelayMemory memory) {
            this.memory = memory;
            this.inbound = inbound;
            this.outbound = outbound;
        }

        void start(Metadata headers, Consumer<Throwable> onFailure) {
            outbound.start(new Responses(onFailure), headers);
            outbound.request(1);
            inbound.request(1);
        }

        @Override
        public void onMessage(byte[] request) {
            outbound.sendMessage(request);
            requestsPaused.set(true);
            if (outbound.isReady()) {
                resumeRequests();
            }
        }

        @Override
        public void onHalfClose() {
            outbound.halfClose();
        }

        @Override
        public void onCancel() {
            end();
        }

        @Override
        public void onComplete() {
            end();
        }

        private void end() {
            ended = true;
            releaseResponse();
            outbound.cancel("the relayed call has ended", null);
        }

        private void releaseResponse() {
            memory.release(heldBytes.getAndSet(0));
        }

        @Override
        public void onReady() {
            resumeResponses();
        }

        private void resumeRequests() {
            if (requestsPaused.getAndSet(false)) {
                inbound.request(1);
            }
        }

        private void resumeResponses() {
            if (responsesPaused.getAndSet(false)) {
                releaseResponse();
                outbound.request(1);
            }
        }

        private final class Responses extends ClientCall.Listener<byte[]> {
            private final Consumer<Throwable> onFailure;
            private boolean dropped;

            Responses(Consumer<Throwable> onFailure) {
                this.onFailure = onFailure;
            }

            @Override
            public void onHeaders(Metadata headers) {
                inbound.sendHeaders(headers);
            }

            @Override
            public void onMessage(byte[] response) {
                dropped = !memory.tryHold(response.length);
                if (dropped) {
                    inbound.close(
                            Status.UNAVAILABLE.withDescription("the relay has no memory for the response"),
                            new Metadata());
                    return;
                }
                heldBytes.set(response.length);
                if (ended) {
                    releaseResponse();
                    return;
                }
                inbound.sendMessage(response);
                responsesPaused.set(true);
                if (inbound.isReady()) {
                    resumeResponses();
                }
            }

            @Override
            public void onReady() {
                resumeRequests();
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                if (dropped) {
                    return;
                }
                if (!status.isOk()) {
                    onFailure.accept(status.asRuntimeException(trailers));
                }
                inbound.close(status, trailers);
            }
        }
    }

    private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return MessageBytes.owned(message);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
