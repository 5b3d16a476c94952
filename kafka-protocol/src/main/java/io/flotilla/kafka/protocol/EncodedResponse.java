package io.flotilla.kafka.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * A response body that was serialized off the event loop. Connections may share it, and must not change its buffer. Its
 * handler charges {@link #sizeBytes} to the connection, which releases them when it takes the response.
 */
public record EncodedResponse(short apiKey, short version, ByteBuffer body) implements ApiMessage {
    public static EncodedResponse of(ApiMessage response, short version) {
        return new EncodedResponse(
                response.apiKey(),
                version,
                MessageUtil.toByteBufferAccessor(response, version).buffer());
    }

    public int sizeBytes() {
        return body.remaining();
    }

    @Override
    public short lowestSupportedVersion() {
        return version;
    }

    @Override
    public short highestSupportedVersion() {
        return version;
    }

    @Override
    public void addSize(MessageSizeAccumulator size, ObjectSerializationCache cache, short requested) {
        size.addBytes(sizeBytes());
    }

    @Override
    public void write(Writable output, ObjectSerializationCache cache, short requested) {
        output.writeByteBuffer(body.duplicate());
    }

    @Override
    public void read(Readable input, short requested) {
        throw new UnsupportedOperationException("a broker parses no responses");
    }

    @Override
    public List<RawTaggedField> unknownTaggedFields() {
        return List.of();
    }

    @Override
    public EncodedResponse duplicate() {
        return this;
    }
}
