package io.flotilla.schema.protobuf;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the heap of one conversion before it is allocated: two bytes of input can become a message of hundreds. For
 * one thread.
 */
final class HeapBudget {
    static final int BYTES_MAX = 32 << 20;

    /** A boxed number in a list. */
    static final int ELEMENT_BYTES = 32;

    /** A field's entry in its message, with the header of a string or a list. */
    static final int FIELD_BYTES = 96;

    static final int MESSAGE_BYTES = 200;

    private final String subject;
    private long bytes;

    HeapBudget(String subject) {
        this.subject = subject;
    }

    void charge(long more) {
        bytes += more;
        if (bytes > BYTES_MAX) {
            throw new SchemaException(subject + " would take more than the limit of " + BYTES_MAX
                    + " bytes of memory when parsed; use fewer messages and fields");
        }
    }

    void chargeMessage(Descriptor type, int depth) {
        if (depth >= SchemaLimits.DEPTH_MAX) {
            throw new SchemaException("the nesting of " + subject + " exceeds the limit of " + SchemaLimits.DEPTH_MAX);
        }
        charge(messageBytes(type));
    }

    /** A message has a slot for each oneof, and building it visits every declared field. */
    static long messageBytes(Descriptor type) {
        return MESSAGE_BYTES
                + 4L * type.toProto().getOneofDeclCount()
                + type.toProto().getFieldCount();
    }

    /** What to charge for a message whose type only a library will find out. */
    static Descriptor widest(List<Descriptor> types) {
        return Collections.max(types, Comparator.comparingLong(HeapBudget::messageBytes));
    }

    /** Charges for the message that the input holds, without building it. */
    void scan(Descriptor type, CodedInputStream in, ExtensionRegistry extensions, int depth)
            throws InvalidProtocolBufferException {
        chargeMessage(type, depth);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                int number = WireFormat.getTagFieldNumber(tag);
                FieldDescriptor field = type.findFieldByNumber(number);
                if (field == null) {
                    var extension = extensions.findImmutableExtensionByNumber(type, number);
                    field = extension == null ? null : extension.descriptor;
                }
                checkWireType(field, WireFormat.getTagWireType(tag));
                int start = in.getTotalBytesRead();
                if (field != null && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                    scanDelimited(field, in, extensions, depth);
                } else if (!in.skipField(tag)) {
                    return; // A stray end of a group, which the parser refuses.
                } else if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP) {
                    charge((long) MESSAGE_BYTES * (in.getTotalBytesRead() - start));
                } else {
                    charge((field == null ? MESSAGE_BYTES : FIELD_BYTES) + in.getTotalBytesRead() - start);
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
    }

    /** The parser would take such a field for an unknown one, and the JSON would show its zero value. */
    private static void checkWireType(@Nullable FieldDescriptor field, int wireType)
            throws InvalidProtocolBufferException {
        if (field != null
                && wireType != field.getLiteType().getWireType()
                && wireType != WireFormat.WIRETYPE_END_GROUP
                && !(field.isPackable() && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
            throw new InvalidProtocolBufferException(field.getFullName() + " was written with another type");
        }
    }

    private void scanDelimited(FieldDescriptor field, CodedInputStream in, ExtensionRegistry extensions, int depth)
            throws IOException {
        int length = in.readRawVarint32();
        int outer = in.pushLimit(length);
        charge(FIELD_BYTES);
        if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            scan(field.getMessageType(), in, extensions, depth + 1);
        } else if (field.isPackable()) {
            while (!in.isAtEnd()) {
                charge(ELEMENT_BYTES);
                in.skipField(1 << 3 | field.getLiteType().getWireType());
            }
        } else {
            charge(2L * length);
            in.skipRawBytes(length);
        }
        in.popLimit(outer);
    }
}
