package io.flotilla.broker.request.network;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that a request's objects take once parsed, without parsing it. Two bytes on the wire can become an
 * object, so the limit on a message's size does not bound this.
 */
final class DecodedSize {
    static final int ELEMENTS_MAX = 500_000;

    private static final int ELEMENT_BYTES = 64;

    static final long BYTES_MAX = (long) ELEMENTS_MAX * ELEMENT_BYTES;

    /** A byte of a packed list can become a boxed number. */
    private static final int PACKED_EXPANSION = 16;

    /** Smaller requests are not worth a scan and are assumed to expand by {@link #TYPICAL_EXPANSION}. */
    private static final int SCAN_BYTES_MIN = 64 << 10;

    private static final int TYPICAL_EXPANSION = 8;

    /** protobuf-java refuses deeper nesting. */
    private static final int DEPTH_MAX = 100;

    private final CodedInputStream input;
    private long bytes;

    private DecodedSize(InputStream message) {
        this.input = CodedInputStream.newInstance(message);
    }

    /** Excludes the contents of strings and byte arrays. Restores the stream's position, using mark and reset. */
    static long estimate(InputStream message, Supplier<Descriptor> type) throws IOException {
        int length = message.available();
        if (length < SCAN_BYTES_MIN) {
            return (long) length * TYPICAL_EXPANSION;
        }
        DecodedSize size = new DecodedSize(message);
        message.mark(length + 1);
        try {
            size.scan(type.get(), 0);
        } catch (InvalidProtocolBufferException malformed) {
            // The service's parser stops at the same byte and reports it.
        }
        message.reset();
        return size.bytes;
    }

    private void scan(@Nullable Descriptor type, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw new InvalidProtocolBufferException("nested too deeply");
        }
        for (int tag = input.readTag(); tag != 0 && bytes <= BYTES_MAX; tag = input.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            FieldDescriptor field = type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean known = field != null && field.getLiteType().getWireType() == wireType;
            if (!known || wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED || (field != null && field.isRepeated())) {
                bytes += ELEMENT_BYTES;
            }
            if (wireType == WireFormat.WIRETYPE_END_GROUP) {
                return;
            } else if (wireType == WireFormat.WIRETYPE_START_GROUP) {
                scan(null, depth + 1);
            } else if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED && field != null) {
                scanContents(field, input.readRawVarint32(), depth);
            } else {
                input.skipField(tag);
            }
        }
    }

    private void scanContents(FieldDescriptor field, int length, int depth) throws IOException {
        if (field.getType() == FieldDescriptor.Type.MESSAGE) {
            int outerLimit = input.pushLimit(length);
            try {
                scan(field.getMessageType(), depth + 1);
            } catch (InvalidProtocolBufferException malformed) {
                // Produce parses the fields after a batch even if the batch is malformed.
                bytes += (long) ELEMENT_BYTES * PACKED_EXPANSION;
            }
            input.skipRawBytes(input.getBytesUntilLimit());
            input.popLimit(outerLimit);
        } else {
            input.skipRawBytes(length);
            bytes += field.isPackable() ? (long) length * PACKED_EXPANSION : 0;
        }
    }
}
