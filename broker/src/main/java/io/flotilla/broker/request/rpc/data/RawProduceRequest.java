package io.flotilla.broker.request.rpc.data;

import io.flotilla.broker.loop.memory.MessagePool;
import io.flotilla.proto.v1.ProduceRequest;
import java.nio.ByteBuffer;

/**
 * A produce request with its batches unparsed. Owned by its stream's listener, then by the partition.
 *
 * @param fields the request without its batches
 * @param batches the encoded batches (protobuf field 1), with minimal length varints; not yet validated
 * @param message holds the batches; the owner closes it
 * @param defect the parse error, or empty
 */
record RawProduceRequest(ProduceRequest fields, ByteBuffer batches, MessagePool.Lease message, String defect) {
    /** A message that could not be parsed. */
    static RawProduceRequest malformed(String defect) {
        return new RawProduceRequest(
                ProduceRequest.getDefaultInstance(), ByteBuffer.allocate(0), MessagePool.unpooled(new byte[0]), defect);
    }

    boolean isMalformed() {
        return !defect.isEmpty();
    }
}
