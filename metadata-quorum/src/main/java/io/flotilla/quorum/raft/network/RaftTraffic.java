package io.flotilla.quorum.raft.network;

import java.util.concurrent.atomic.LongAdder;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/** Counts the messages on this voter's Raft listener. Thread-safe. */
public final class RaftTraffic implements ServerInterceptor {
    private final LongAdder requests = new LongAdder();
    private final LongAdder responses = new LongAdder();
    private final LongAdder bytesIn = new LongAdder();
    private final LongAdder bytesOut = new LongAdder();
    private final LongAdder entries = new LongAdder();

    /** The totals since the start. Bytes exclude framing and TLS; entries are those received from a leader. */
    public record Totals(long requests, long responses, long bytesIn, long bytesOut, long entries) {}

    public Totals totals() {
        return new Totals(requests.sum(), responses.sum(), bytesIn.sum(), bytesOut.sum(), entries.sum());
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        ServerCall<Q, R> counted = new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R response) {
                responses.increment();
                bytesOut.add(size(response));
                super.sendMessage(response);
            }
        };
        return new SimpleForwardingServerCallListener<>(next.startCall(counted, headers)) {
            @Override
            public void onMessage(Q request) {
                requests.increment();
                bytesIn.add(size(request));
                if (request instanceof AppendEntriesRequestProto append) {
                    entries.add(append.getEntriesCount());
                }
                super.onMessage(request);
            }
        };
    }

    private static int size(Object message) {
        return message instanceof MessageLite proto ? proto.getSerializedSize() : 0;
    }
}
