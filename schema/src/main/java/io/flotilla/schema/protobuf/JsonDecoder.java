package io.flotilla.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.util.JsonFormat;
import io.flotilla.schema.api.SchemaException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Converts one message to JSON by Protobuf's mapping, with the schema's field names and with zero values. */
final class JsonDecoder implements Appendable {
    private final HeapBudget budget = new HeapBudget("the record");
    private final StringBuilder json = new StringBuilder();
    private final AnyTypes types;
    private final int bytesMax;

    private JsonDecoder(AnyTypes types, int bytesMax) {
        this.types = types;
        this.bytesMax = bytesMax;
    }

    static byte[] write(ByteBuffer bytes, Descriptor type, AnyTypes types, int bytesMax) throws IOException {
        return write(parse(bytes, type, types), types, bytesMax);
    }

    /** Refuses a message that would take too much heap or stack, when it is parsed or printed. */
    static Message parse(ByteBuffer bytes, Descriptor type, AnyTypes types) throws IOException {
        return new JsonDecoder(types, 0).parse(type, UnsafeByteOperations.unsafeWrap(bytes), 0);
    }

    /** @param message from {@link #parse}, or a part of one */
    static byte[] write(Message message, AnyTypes types, int bytesMax) throws IOException {
        JsonDecoder decoder = new JsonDecoder(types, bytesMax);
        JsonFormat.printer()
                .usingTypeRegistry(types.registry())
                .preservingProtoFieldNames()
                .alwaysPrintFieldsWithNoPresence()
                .omittingInsignificantWhitespace()
                .appendTo(message, decoder);
        byte[] json = decoder.json.toString().getBytes(UTF_8);
        decoder.checkLength(json.length);
        return json;
    }

    private Message parse(Descriptor type, ByteString bytes, int depth) throws IOException {
        budget.scan(type, bytes.newCodedInput(), ExtensionRegistry.getEmptyRegistry(), depth);
        Message message = DynamicMessage.parseFrom(type, bytes);
        if (types.count() > 0) {
            scanAnys(message, depth);
        }
        return message;
    }

    /** The printer parses the content of an Any with no bound on its depth or size. */
    private void scanAnys(Message message, int depth) throws IOException {
        Descriptor type = message.getDescriptorForType();
        if (type.getFullName().equals(AnyTypes.ANY)) {
            String url = (String) message.getField(type.findFieldByName("type_url"));
            Descriptor content = url.isEmpty() ? null : types.registry().getDescriptorForTypeUrl(url);
            if (content != null) {
                parse(content, (ByteString) message.getField(type.findFieldByName("value")), depth + 1);
            }
        }
        for (Object value : message.getAllFields().values()) {
            for (Object element : value instanceof List<?> list ? list : List.of(value)) {
                if (element instanceof Message inner) {
                    scanAnys(inner, depth + 1);
                }
            }
        }
    }

    private void checkLength(long bytes) {
        if (bytes > bytesMax) {
            throw new SchemaException("as JSON, the record exceeds the limit of " + bytesMax + " bytes");
        }
    }

    @Override
    public Appendable append(CharSequence text) {
        checkLength((long) json.length() + text.length());
        json.append(text);
        return this;
    }

    @Override
    public Appendable append(CharSequence text, int start, int end) {
        return append(text.subSequence(start, end));
    }

    @Override
    public Appendable append(char c) {
        return append(String.valueOf(c));
    }
}
