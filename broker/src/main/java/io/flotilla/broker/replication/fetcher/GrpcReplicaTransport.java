package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/**
 * Opens replica streams over gRPC. Thread-safe; does not own the channels. Callbacks run on the transport's threads and
 * must not block.
 */
public final class GrpcReplicaTransport implements ReplicaTransport {
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withExecutor(Runnable::run);

    private final GrpcChannels channels;
    private final MethodDescriptor<FetchReplicaRequest, GrpcReplicaFrame> method;

    /** @param channels to internal listeners; their message size limit must fit a leader's largest response */
    public GrpcReplicaTransport(GrpcChannels channels, MessagePool pool) {
        this.channels = channels;
        var generated = ReplicationServiceGrpc.getFetchReplicaMethod();
        this.method = generated.toBuilder(generated.getRequestMarshaller(), new GrpcReplicaFrameMarshaller(pool))
                .build();
    }

    @Override
    public Stream open(ReplicaStreamParams params, long creditBytes, Events events) {
        ManagedChannel channel = channels.to(params.leaderEndpoint());
        GrpcReplicaStream stream = new GrpcReplicaStream(
                channel.newCall(method, OPTIONS.withStreamTracerFactory(progress(events))),
                events,
                failure -> channels.failed(params.leaderEndpoint(), channel, failure));
        stream.start(params, creditBytes);
        return stream;
    }

    /** Each MiB of a response counts as a heartbeat, because a large batch can take longer than the idle timeout. */
    private static ClientStreamTracer.Factory progress(Events events) {
        var tracer = new ClientStreamTracer() {
            private long receivedBytes;

            @Override
            public void inboundWireSize(long bytes) {
                receivedBytes += bytes;
                if (receivedBytes >= 1 << 20) {
                    receivedBytes = 0;
                    events.onHeartbeat();
                }
            }
        };
        return new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return tracer;
            }
        };
    }
}
