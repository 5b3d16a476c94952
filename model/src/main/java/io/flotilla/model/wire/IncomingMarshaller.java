package io.flotilla.model.wire;

import io.grpc.MethodDescriptor;
import java.io.InputStream;

/** A gRPC marshaller that only parses, for messages that this process receives but never sends. */
public abstract class IncomingMarshaller<T> implements MethodDescriptor.Marshaller<T> {
    @Override
    public final InputStream stream(T message) {
        throw new UnsupportedOperationException("this marshaller only parses messages");
    }
}
