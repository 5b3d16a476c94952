package io.flotilla.gateway.consume;

import com.google.common.collect.AbstractIterator;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.flotilla.model.record.payload.ConsumedRecordWriter;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.ReadResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A serialized {@link ConsumedRecord}, for a record with so many headers (32 million fit in 64 MiB) that decoding them
 * would exhaust the heap. A response carries it as an unknown field with the field number of {@code records}, so it is
 * an ordinary record on the wire. Immutable.
 */
public final class EncodedRecord {
    /** The field number of {@code records} in both ReadResponse and ConsumeResponse. */
    private static final int RECORDS_FIELD = ReadResponse.RECORDS_FIELD_NUMBER;

    private static final int HEADERS_FIELD = ConsumedRecord.HEADERS_FIELD_NUMBER;

    /** The serialized record in a single byte array. The headers follow all other fields. */
    private final ByteString bytes;

    /** A header's key and value, which may share the record's bytes. The key is valid UTF-8. */
    public record HeaderBytes(ByteString key, @Nullable ByteString value) {}

    private EncodedRecord(ByteString bytes) {
        this.bytes = bytes;
    }

    /** Copies the record, so that it does not keep its batch alive. */
    public static EncodedRecord of(ConsumedRecord record) {
        byte[] array = new byte[record.getSerializedSize()];
        CodedOutputStream output = CodedOutputStream.newInstance(array);
        try {
            record.toBuilder().clearHeaders().build().writeTo(output); // the JSON fields have higher numbers
            for (Header header : record.getHeadersList()) {
                output.writeMessage(HEADERS_FIELD, header);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new EncodedRecord(UnsafeByteOperations.unsafeWrap(array));
    }

    /** Serializes the current record of {@code stored}, with the fields of {@code extra}. */
    static EncodedRecord of(ConsumedRecord extra, ConsumedRecordWriter writer, RecordReader stored, int messageBytes) {
        byte[] array = Arrays.copyOf(extra.toByteArray(), extra.getSerializedSize() + messageBytes);
        writer.writeMessage(stored, array, extra.getSerializedSize());
        return new EncodedRecord(UnsafeByteOperations.unsafeWrap(array));
    }

    UnknownFieldSet asRecordsField() {
        return UnknownFieldSet.newBuilder()
                .addField(
                        RECORDS_FIELD,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(bytes)
                                .build())
                .build();
    }

    /** Returns the encoded record, if any, of a response built in this process. It is the only record there. */
    public static Optional<EncodedRecord> in(ReadResponse response) {
        return response.getUnknownFields().getField(RECORDS_FIELD).getLengthDelimitedList().stream()
                .findFirst()
                .map(EncodedRecord::new);
    }

    public int sizeBytes() {
        return bytes.size();
    }

    /** The record without its headers. */
    public ConsumedRecord fields() {
        try {
            return ConsumedRecord.parseFrom(viewOf(bytes.substring(0, headersStart())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Decodes one header at a time. */
    public Iterator<HeaderBytes> headers() {
        CodedInputStream input = viewOf(bytes.substring(headersStart()));
        return new AbstractIterator<>() {
            @Override
            protected @Nullable HeaderBytes computeNext() {
                try {
                    return input.readTag() == 0 ? endOfData() : readHeader(viewOf(input.readBytes()));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    private static HeaderBytes readHeader(CodedInputStream input) throws IOException {
        ByteString key = ByteString.EMPTY;
        ByteString value = null;
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            if (WireFormat.getTagFieldNumber(tag) == Header.KEY_FIELD_NUMBER) {
                key = input.readBytes();
            } else {
                value = input.readBytes();
            }
        }
        return new HeaderBytes(key, value);
    }

    private int headersStart() {
        CodedInputStream input = bytes.newCodedInput();
        try {
            while (true) {
                int position = input.getTotalBytesRead();
                int tag = input.readTag();
                if (tag == 0 || WireFormat.getTagFieldNumber(tag) == HEADERS_FIELD) {
                    return position;
                }
                input.skipField(tag);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static CodedInputStream viewOf(ByteString message) {
        CodedInputStream input = message.newCodedInput();
        input.enableAliasing(true);
        return input;
    }
}
