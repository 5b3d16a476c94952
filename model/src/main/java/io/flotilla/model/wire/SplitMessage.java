package io.flotilla.model.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a message whose field 1 is {@code repeated RecordBatch batches} into the raw batches and its other fields,
 * without parsing any batch. Each part is a view if its bytes are contiguous, as every serialiser writes them, and
 * otherwise a copy. The generated parser reads the other fields.
 *
 * @param batches each as the tag {@code 0A}, a minimal varint length and the body; not validated
 * @param fields all other fields, unchanged, unknown fields included
 */
public record SplitMessage(ByteBuffer batches, ByteBuffer fields) {
    /** Tag of field 1 with wire type 2. */
    private static final int BATCHES_TAG = 0x0A;
    /** A tag of one byte and a length of at most five. */
    private static final int PREFIX_BYTES_MAX = 6;

    private static final int READ_AHEAD_BYTES = 256;
    private static final byte[] NO_BYTES = {};

    /**
     * Splits a message that starts at position 0; the parts share its memory.
     *
     * @throws InvalidProtocolBufferException if the bytes are not a valid message
     */
    public static SplitMessage of(ByteBuffer message) throws InvalidProtocolBufferException {
        try {
            return walk(message);
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
    }

    /**
     * Like {@link #of}, but if the message starts with its other fields, as the broker's do, everything from the first
     * batch on counts as batches. Corruption there is then found by the batch checks instead of failing the whole
     * message.
     *
     * @throws InvalidProtocolBufferException if the bytes before the batches are not a valid message
     */
    public static SplitMessage ofStored(ByteBuffer message) throws InvalidProtocolBufferException {
        CodedInputStream in = decoder(message);
        try {
            while (!in.isAtEnd()) {
                int start = in.getTotalBytesRead();
                int tag = in.readTag();
                if (tag == BATCHES_TAG) {
                    return start == 0 ? of(message) : cut(message, start);
                }
                if (!in.skipField(tag)) {
                    throw new InvalidProtocolBufferException(
                            "the end-group tag at byte " + start + " has no matching start-group tag");
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
        return cut(message, message.limit());
    }

    private static SplitMessage cut(ByteBuffer message, int at) {
        return new SplitMessage(message.slice(at, message.limit() - at), message.slice(0, at));
    }

    /** protobuf-java would copy a direct buffer to the heap. */
    private static CodedInputStream decoder(ByteBuffer message) {
        return message.hasArray()
                ? CodedInputStream.newInstance(message)
                : CodedInputStream.newInstance(new SplicedMessage(NO_BYTES, RegionBytes.of(message)), READ_AHEAD_BYTES);
    }

    private static SplitMessage walk(ByteBuffer message) throws IOException {
        Part batches = new Part(message);
        Part fields = new Part(message);
        CodedInputStream in = decoder(message);
        while (!in.isAtEnd()) {
            int start = in.getTotalBytesRead();
            int tag = in.readTag();
            if (tag == BATCHES_TAG) {
                int length = in.readRawVarint32();
                int body = in.getTotalBytesRead();
                in.skipRawBytes(length);
                addBatch(batches, start, body, length);
            } else if (in.skipField(tag)) {
                fields.add(start, in.getTotalBytesRead());
            } else {
                throw new InvalidProtocolBufferException(
                        "the end-group tag at byte " + start + " has no matching start-group tag");
            }
        }
        return new SplitMessage(batches.bytes(), fields.bytes());
    }

    private static void addBatch(Part batches, int start, int body, int length) throws IOException {
        if (body - start == 1 + CodedOutputStream.computeUInt32SizeNoTag(length)) {
            batches.add(start, body + length);
            return;
        }
        ByteArrayOutputStream copy = batches.copy();
        CodedOutputStream prefix = CodedOutputStream.newInstance(copy, PREFIX_BYTES_MAX);
        prefix.writeUInt32NoTag(BATCHES_TAG);
        prefix.writeUInt32NoTag(length);
        prefix.flush();
        batches.add(body, body + length);
    }

    /** Concatenates ranges of the message: a view while they are adjacent, otherwise a copy. */
    private static final class Part {
        private final ByteBuffer message;
        private int start;
        private int end;
        private @Nullable ByteArrayOutputStream copied;

        Part(ByteBuffer message) {
            this.message = message;
        }

        void add(int from, int to) {
            if (copied == null && start == end) {
                start = from;
                end = to;
            } else if (copied == null && from == end) {
                end = to;
            } else {
                copy().writeBytes(range(from, to));
            }
        }

        ByteArrayOutputStream copy() {
            ByteArrayOutputStream copy = copied;
            if (copy == null) {
                copy = new ByteArrayOutputStream(message.limit());
                copy.writeBytes(range(start, end));
                copied = copy;
            }
            return copy;
        }

        private byte[] range(int from, int to) {
            byte[] bytes = new byte[to - from];
            message.get(from, bytes);
            return bytes;
        }

        ByteBuffer bytes() {
            return copied == null ? message.slice(start, end - start) : ByteBuffer.wrap(copied.toByteArray());
        }
    }
}
