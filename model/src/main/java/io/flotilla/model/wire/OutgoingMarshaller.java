package io.flotilla.model.wire;

import io.grpc.MethodDescriptor;
import java.io.InputStream;

/** A gRPC marshaller that only serializes, for messages that this process sends but never receives. */
public abstract class OutgoingMarshaller<T> implements MethodDescriptor.Marshaller<T> {
    @Override
    public final T parse(InputStream message) {
        throw new UnsupportedOperationException("this marshaller only serializes messages");
    }
}
