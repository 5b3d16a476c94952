package io.flotilla.sim.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * A message in transit. A generated protobuf message is immutable, so it is passed by reference if both ends use the
 * same class. Any other is serialized by one end's marshaller and parsed by the other's.
 *
 * @param content a message or a byte array
 */
record Payload(Object content, int sizeBytes) {
    static <T> Payload of(Marshaller<T> marshaller, T message) {
        if (marshaller instanceof PrototypeMarshaller<T> && message instanceof MessageLite generated) {
            return new Payload(generated, generated.getSerializedSize());
        }
        try (InputStream stream = marshaller.stream(message)) {
            byte[] bytes = bytes(stream);
            return new Payload(bytes, bytes.length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] bytes(InputStream stream) throws IOException {
        if (stream instanceof Drainable drainable) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream(stream.available());
            drainable.drainTo(bytes);
            return bytes.toByteArray();
        }
        return stream.readAllBytes();
    }

    <T> T read(Marshaller<T> marshaller) {
        if (content instanceof MessageLite generated) {
            if (marshaller instanceof PrototypeMarshaller<T> typed) {
                T prototype = typed.getMessagePrototype();
                if (prototype != null && prototype.getClass() == generated.getClass()) {
                    @SuppressWarnings("unchecked") // it is of the prototype's class
                    T same = (T) generated;
                    return same;
                }
            }
            return marshaller.parse(new Bytes(generated.toByteArray()));
        }
        return marshaller.parse(new Bytes((byte[]) content));
    }

    /** A stream of known length, as gRPC's transports provide. */
    private static final class Bytes extends ByteArrayInputStream implements KnownLength {
        Bytes(byte[] bytes) {
            super(bytes);
        }
    }
}
