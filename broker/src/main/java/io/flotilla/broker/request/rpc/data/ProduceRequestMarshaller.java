package io.flotilla.broker.request.rpc.data;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.model.wire.IncomingMarshaller;
import io.flotilla.model.wire.SplitMessage;
import io.flotilla.proto.v1.ProduceRequest;
import java.io.InputStream;

/**
 * Reads produce requests with one copy and without parsing their batches. A malformed message is returned as a value,
 * because gRPC would report an exception as a server error. Thread-safe.
 */
final class ProduceRequestMarshaller extends IncomingMarshaller<RawProduceRequest> {
    private final MessagePool pool;

    ProduceRequestMarshaller(MessagePool pool) {
        this.pool = pool;
    }

    @Override
    public RawProduceRequest parse(InputStream stream) {
        MessagePool.Lease message = pool.read(stream);
        try {
            SplitMessage split = SplitMessage.of(message.bytes());
            return new RawProduceRequest(ProduceRequest.parseFrom(split.fields()), split.batches(), message, "");
        } catch (InvalidProtocolBufferException e) {
            message.close();
            return RawProduceRequest.malformed("malformed ProduceRequest: " + e.getMessage());
        }
    }
}
