package io.flotilla.broker.request.rpc.admin;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Sends serialized responses. Not an OutgoingMarshaller, whose responses ClientTransport sends in chunks. */
final class SerializedResponses implements MethodDescriptor.Marshaller<ByteString> {
    private SerializedResponses() {}

    static <Q> MethodDescriptor<Q, ByteString> of(MethodDescriptor<Q, ?> method) {
        return method.toBuilder(method.getRequestMarshaller(), new SerializedResponses())
                .build();
    }

    @Override
    public InputStream stream(ByteString response) {
        return new Content(response);
    }

    @Override
    public ByteString parse(InputStream response) {
        throw new UnsupportedOperationException("a server parses no responses");
    }

    private static final class Content extends FilterInputStream implements KnownLength, Drainable {
        private static final int COPY_BYTES = 8 << 10;

        Content(ByteString bytes) {
            super(bytes.newInput());
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int left = available();
            byte[] buffer = new byte[Math.min(left, COPY_BYTES)];
            while (available() > 0) {
                target.write(buffer, 0, read(buffer));
            }
            return left;
        }
    }
}
