package io.flotilla.broker.replication.fetcher;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.model.wire.IncomingMarshaller;
import io.flotilla.model.wire.SplitMessage;
import io.flotilla.proto.internal.v1.FetchReplicaResponse;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Reads FetchReplica responses with one copy and without parsing their batches. Thread-safe. */
final class GrpcReplicaFrameMarshaller extends IncomingMarshaller<GrpcReplicaFrame> {
    private final MessagePool pool;

    GrpcReplicaFrameMarshaller(MessagePool pool) {
        this.pool = pool;
    }

    @Override
    public GrpcReplicaFrame parse(InputStream stream) {
        MessagePool.Lease message = pool.read(stream);
        try {
            SplitMessage split = SplitMessage.ofStored(message.bytes());
            return new GrpcReplicaFrame(FetchReplicaResponse.parseFrom(split.fields()), split.batches(), message, "");
        } catch (InvalidProtocolBufferException e) {
            return new GrpcReplicaFrame(
                    FetchReplicaResponse.getDefaultInstance(),
                    ByteBuffer.allocate(0),
                    message,
                    "malformed FetchReplicaResponse: " + e.getMessage());
        }
    }
}
