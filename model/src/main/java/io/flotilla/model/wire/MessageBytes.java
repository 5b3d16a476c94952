package io.flotilla.model.wire;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** Copies an inbound message out of the transport's buffers. */
public final class MessageBytes {
    /** Gives interceptors the raw message stream; gRPC's useInputStreamMessages would wrap it in a buffer. */
    public static final MethodDescriptor.Marshaller<InputStream> UNPARSED = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream message) {
            return message;
        }
    };

    private MessageBytes() {}

    /** Reads and closes a message. {@link #owned} takes the result's bytes without another copy. */
    public static InputStream buffered(InputStream message) throws IOException {
        try (message) {
            return new Buffered(owned(message));
        }
    }

    private static final class Buffered extends ByteArrayInputStream implements KnownLength {
        Buffered(byte[] bytes) {
            super(bytes);
        }

        boolean isUnread() {
            return pos == 0;
        }

        byte[] take() {
            pos = count;
            return buf;
        }
    }

    /** Whether {@link #owned} would return the message without copying it. */
    public static boolean isOnHeap(InputStream message) {
        return message instanceof Buffered buffered && buffered.isUnread();
    }

    /** Reads the rest of the stream into an array that the caller owns. The transport bounds its size. */
    public static byte[] owned(InputStream message) throws IOException {
        if (isOnHeap(message)) {
            return ((Buffered) message).take();
        }
        if (!(message instanceof KnownLength)) {
            return message.readAllBytes();
        }
        byte[] bytes = new byte[message.available()];
        int read = message.readNBytes(bytes, 0, bytes.length);
        return read == bytes.length ? bytes : Arrays.copyOf(bytes, read);
    }
}
