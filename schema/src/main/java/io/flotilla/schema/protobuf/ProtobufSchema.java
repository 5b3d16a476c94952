package io.flotilla.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import io.flotilla.model.filter.DeclaredType;
import io.flotilla.model.filter.Fields;
import io.flotilla.schema.api.AbstractSchema;
import io.flotilla.schema.api.Incompatibility;
import io.flotilla.schema.api.ParsedSchema;
import io.flotilla.schema.api.Reference;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaFormat;
import io.flotilla.schema.api.SchemaLimits;
import io.flotilla.schema.protobuf.Linker.Linked;
import io.flotilla.schema.protobuf.ProtoPrinter.Layout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** A Protobuf file, given as text or as a FileDescriptorProto in Base64. Immutable and thread-safe. */
public final class ProtobufSchema extends AbstractSchema {
    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/\\s]++=?=?\\s*+");

    private final Linked linked;
    private final AnyTypes types;
    private final long heapBytes;
    private final boolean hidesMapEntries;

    private ProtobufSchema(String text, List<Reference> references, Linked linked, boolean hidesMapEntries) {
        super(
                SchemaFormat.PROTOBUF,
                references,
                text,
                ProtoPrinter.text(linked, Layout.CANONICAL).getBytes(UTF_8));
        this.linked = linked;
        this.hidesMapEntries = hidesMapEntries;
        types = AnyTypes.of(file());
        heapBytes = 4096
                + 2L * text.length()
                + 3L * canonicalForm().length
                + 64L * types.count()
                + declarationBytes(file());
    }

    /** Throws {@link SchemaException} if the schema is invalid or exceeds a limit. */
    public static ParsedSchema parse(String source, List<Reference> references) {
        try {
            boolean isDescriptor =
                    BASE64.matcher(source).matches() && !source.strip().contains(" ");
            String text = isDescriptor ? print(source, references) : source;
            TextParser.Parsed parsed = TextParser.parse(text);
            Linked linked = Linker.compile(parsed.file(), references);
            return new ProtobufSchema(text, references, linked, !isDescriptor && parsed.hidesEntries());
        } catch (IOException | RuntimeException e) {
            throw refusal("the schema is neither valid .proto text nor a valid descriptor in Base64", e);
        }
    }

    /** A descriptor is compiled from its printed text, as it will be when that text is read from the store. */
    private static String print(String base64, List<Reference> references) throws IOException {
        byte[] bytes = Base64.getMimeDecoder().decode(base64);
        new HeapBudget("the descriptor")
                .scan(
                        FileDescriptorProto.getDescriptor(),
                        CodedInputStream.newInstance(bytes),
                        ExtensionRegistry.getEmptyRegistry(),
                        0);
        FileDescriptorProto.Builder proto = FileDescriptorProto.parseFrom(bytes).toBuilder();
        Linker.check(List.of("", "proto2", "proto3").contains(proto.getSyntax()), "", Linker.NO_EDITIONS);
        Linked linked = Linker.link(proto.clearSourceCodeInfo(), references);
        Validator.validate(linked.file());
        String text = ProtoPrinter.text(linked, Layout.CANONICAL);
        Linker.check(
                text.length() <= SchemaLimits.TEXT_BYTES_MAX,
                "",
                "as text, the schema has " + text.length() + " bytes, and the limit is " + SchemaLimits.TEXT_BYTES_MAX
                        + "; move some of its types to referenced schemas");
        return text;
    }

    /** The libraries report some bad input with unchecked exceptions. */
    private static SchemaException refusal(String problem, Exception e) {
        return e instanceof SchemaException refusal ? refusal : new SchemaException(problem + ": " + e.getMessage());
    }

    private static long declarationBytes(FileDescriptor file) {
        return declarationBytes(file.toProto(), file.getPackage().length());
    }

    /** Each part of a descriptor is an object or two, and may hold its full name. */
    private static long declarationBytes(Message part, int scopeChars) {
        var name = part.getDescriptorForType().findFieldByName("name");
        int chars =
                scopeChars + (name == null ? 0 : part.getField(name).toString().length() + 1);
        var customOptions = part.getUnknownFields();
        long bytes = 700 + chars + 400L * customOptions.asMap().size() + 20L * customOptions.getSerializedSize();
        for (Object value : part.getAllFields().values()) {
            for (Object element : value instanceof List<?> list ? list : List.of(value)) {
                bytes += element instanceof Message inner ? declarationBytes(inner, chars) : 16;
            }
        }
        return bytes;
    }

    FileDescriptor file() {
        return linked.file();
    }

    /** Whether a map's entry type precedes a nested message, whose index then depends on whether entries count. */
    public boolean hasAmbiguousIndexes() {
        return Linker.messages(file()).stream()
                .flatMap(message -> ProtoPrinter.indexedTypes(message).stream())
                .anyMatch(type -> type.getOptions().getMapEntry());
    }

    /** Whether the schema was given as a text in which only a map field stands for such an entry. */
    public boolean hidesMapEntries() {
        return hidesMapEntries;
    }

    /** Whether the text marks the positions of map entries, as {@link #unambiguousText} does. */
    public boolean hasPlaceholders() {
        return text().contains(TextParser.PLACEHOLDER);
    }

    /**
     * A text that gives each message the same index in protoc, which counts map entries, and in a parser that does not.
     *
     * @param countsMapEntries if so, it is a spelling of this schema; if not, it moves the entries to the end
     */
    public String unambiguousText(boolean countsMapEntries) {
        return ProtoPrinter.text(linked, countsMapEntries ? Layout.PLACEHOLDERS : Layout.MESSAGES_FIRST);
    }

    /** The full name of the message that JSON is encoded as by default; empty if the schema has no messages. */
    public String firstMessageName() {
        return file().getMessageTypes().stream()
                .findFirst()
                .map(Descriptor::getFullName)
                .orElse("");
    }

    @Override
    public String serialized() {
        FileDescriptorProto.Builder proto = file().toProto().toBuilder().setName("default");
        proto.clearDependency().addAllDependency(linked.imports());
        return Base64.getEncoder().encodeToString(proto.build().toByteArray());
    }

    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public List<Incompatibility> checkReads(ParsedSchema writer) {
        return Compatibility.check(file(), ((ProtobufSchema) writer).file());
    }

    @Override
    public byte[] encode(String json, String messageName, Runnable onRounding) {
        Descriptor type = find(messageName);
        List<Integer> indexes = new ArrayList<>();
        for (Descriptor outer = type; outer != null; outer = outer.getContainingType()) {
            indexes.add(0, outer.getIndex());
        }
        // The indexes follow their count, but those of the first message are written as the count 0.
        if (!indexes.equals(List.of(0))) {
            indexes.add(0, indexes.size());
        }
        try {
            Message message = JsonEncoder.read(json, type, types, onRounding);
            int prefix = indexes.stream()
                    .mapToInt(CodedOutputStream::computeSInt32SizeNoTag)
                    .sum();
            byte[] payload = new byte[prefix + message.getSerializedSize()];
            CodedOutputStream out = CodedOutputStream.newInstance(payload);
            for (int index : indexes) {
                out.writeSInt32NoTag(index);
            }
            message.writeTo(out);
            return payload;
        } catch (IOException | RuntimeException e) {
            throw refusal("the JSON is not a valid " + type.getFullName(), e);
        }
    }

    private Descriptor find(String name) {
        if (name.isEmpty()) {
            return at(file().getMessageTypes(), 0);
        }
        List<Descriptor> messages = Linker.messages(file());
        messages.removeIf(message -> message.getOptions().getMapEntry());
        List<Descriptor> matches = new ArrayList<>();
        for (Descriptor message : messages) {
            if (message.getFullName().equals(name.startsWith(".") ? name.substring(1) : name)) {
                return message;
            } else if (message.getFullName().endsWith("." + name)) {
                matches.add(message);
            }
        }
        if (matches.size() != 1) {
            throw new SchemaException("the schema has " + matches.size() + " messages named '" + name + "'; use one of "
                    + (matches.isEmpty() ? messages : matches)
                            .stream().limit(20).map(Descriptor::getFullName).toList());
        }
        return matches.get(0);
    }

    @Override
    public byte[] decode(ByteBuffer payload, int bytesMax) {
        try {
            ByteBuffer message = payload.slice();
            Descriptor type = readType(message);
            return JsonDecoder.write(message, type, types, bytesMax);
        } catch (IOException | RuntimeException e) {
            throw refusal("the record does not match its Protobuf schema", e);
        }
    }

    @Override
    public List<DeclaredType> rootTypes() {
        return ProtobufTypes.roots(file());
    }

    @Override
    public List<String> recordNames() {
        return Linker.messages(file()).stream().map(Descriptor::getFullName).toList();
    }

    @Override
    public int readFields(ByteBuffer payload, Fields fields) {
        try {
            ByteBuffer message = payload.slice();
            Descriptor type = readType(message);
            return ProtobufFields.read(message, type, types, fields);
        } catch (IOException | RuntimeException e) {
            throw refusal("the record does not match its Protobuf schema", e);
        }
    }

    @Override
    public String messageName(ByteBuffer payload) {
        try {
            return readType(payload.slice()).getFullName();
        } catch (IOException e) {
            throw refusal("the record does not match its Protobuf schema", e);
        }
    }

    /** Moves the buffer past the message indexes. */
    private Descriptor readType(ByteBuffer payload) throws IOException {
        if (lacksIndexes(payload)) {
            return file().getMessageTypes().get(0);
        }
        // A read-only buffer is copied, so take no more than the indexes can fill.
        CodedInputStream in = CodedInputStream.newInstance(
                payload.slice(payload.position(), Math.min(payload.remaining(), 10 * (1 + SchemaLimits.DEPTH_MAX))));
        int count = in.readSInt32();
        if (count < 0 || count > SchemaLimits.DEPTH_MAX) {
            throw new SchemaException("the record has " + count + " message indexes after its schema id");
        }
        Descriptor type = at(file().getMessageTypes(), count == 0 ? 0 : in.readSInt32());
        for (int i = 1; i < count; i++) {
            type = at(type.getNestedTypes(), in.readSInt32());
        }
        payload.position(payload.position() + in.getTotalBytesRead());
        return type;
    }

    /**
     * kafkajs's registry client writes no indexes. A field's tag is at least 8, which as a count would name a message
     * at least four levels deep.
     */
    private boolean lacksIndexes(ByteBuffer payload) {
        return file().getMessageTypes().size() == 1
                && payload.hasRemaining()
                && Byte.toUnsignedInt(payload.get(payload.position())) >= 8
                && depth(file().getMessageTypes()) < 4;
    }

    private static int depth(List<Descriptor> messages) {
        return messages.stream()
                .mapToInt(type -> 1 + depth(type.getNestedTypes()))
                .max()
                .orElse(0);
    }

    private static Descriptor at(List<Descriptor> messages, int index) {
        if (index < 0
                || index >= messages.size()
                || messages.get(index).getOptions().getMapEntry()) {
            throw new SchemaException("the schema has no message at index " + index);
        }
        return messages.get(index);
    }
}
