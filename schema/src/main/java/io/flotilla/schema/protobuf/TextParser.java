package io.flotilla.schema.protobuf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import io.flotilla.schema.api.SchemaException;
import io.flotilla.schema.api.SchemaLimits;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kotlin.ranges.IntRange;

/** Turns .proto text into the descriptor that protoc's parser would: type names and options are not yet resolved. */
final class TextParser {
    /** An empty message with the name of a map's entry and this suffix gives the entry its position. */
    static final String PLACEHOLDER = "__placeholder";

    private static final Map<String, Type> SCALARS = Stream.of(Type.values())
            .filter(type -> type != Type.TYPE_GROUP && type != Type.TYPE_MESSAGE && type != Type.TYPE_ENUM)
            .collect(Collectors.toMap(type -> type.name().substring(5).toLowerCase(Locale.ROOT), type -> type));
    private static final Comparator<Location> IN_TEXT =
            Comparator.comparingInt(Location::getLine).thenComparingInt(Location::getColumn);

    private final FileDescriptorProto.Builder file = FileDescriptorProto.newBuilder();
    private final boolean proto3;
    private boolean usesConfluentOptions;
    private boolean hidesEntries;

    /** @param hidesEntries whether a map field stands for an entry that counts towards a nested message's index */
    record Parsed(FileDescriptorProto.Builder file, boolean hidesEntries) {}

    private TextParser(boolean proto3) {
        this.proto3 = proto3;
    }

    static Parsed parse(String text) {
        String prepared = SourceScanner.prepare(text);
        ProtoFileElement element;
        try {
            element = ProtoParser.Companion.parse(Location.get("schema"), prepared);
        } catch (RuntimeException e) {
            throw new SchemaException(String.valueOf(e.getMessage()).replace(" in schema:", " at line "));
        }
        return new TextParser(element.getSyntax() == Syntax.PROTO_3).file(element);
    }

    private Parsed file(ProtoFileElement element) {
        if (proto3) {
            file.setSyntax("proto3");
        }
        if (element.getPackageName() != null) {
            file.setPackage(element.getPackageName());
        }
        element.getImports().forEach(name -> file.addDependencyBytes(bytes(name)));
        element.getPublicImports()
                .forEach(name ->
                        file.addPublicDependency(file.getDependencyCount()).addDependencyBytes(bytes(name)));
        element.getWeakImports()
                .forEach(name ->
                        file.addWeakDependency(file.getDependencyCount()).addDependencyBytes(bytes(name)));
        options(element.getOptions(), file::getOptionsBuilder);
        for (TypeElement type : element.getTypes()) {
            if (type instanceof MessageElement message) {
                file.addMessageType(message(message));
            } else {
                file.addEnumType(enumType((EnumElement) type));
            }
        }
        extensions(element.getExtendDeclarations(), file::addExtension);
        element.getServices().forEach(this::service);
        // Kafka Connect's converter writes these options without the import.
        if (usesConfluentOptions
                && !file.getPackage().equals("confluent")
                && file.getDependencyList().stream().noneMatch(name -> name.endsWith("meta.proto"))) {
            file.addDependency(BuiltInImports.CONFLUENT_META);
        }
        return new Parsed(file, hidesEntries);
    }

    private DescriptorProto message(MessageElement element) {
        DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(element.getName());
        options(element.getOptions(), message::getOptionsBuilder);
        // Records index nested messages, among which protoc puts a map's entry at the position of its field.
        SortedMap<Location, DescriptorProto> nested = new TreeMap<>(IN_TEXT);
        Map<Location, FieldDescriptorProto.Builder> fields = new TreeMap<>(IN_TEXT);
        Map<DescriptorProto, Location> declared = new HashMap<>();
        for (TypeElement type : element.getNestedTypes()) {
            if (type instanceof MessageElement inner) {
                nested.put(inner.getLocation(), message(inner));
            } else {
                message.addEnumType(enumType((EnumElement) type));
            }
        }
        nested.forEach((location, inner) -> declared.put(inner, location));
        Location last = nested.isEmpty() ? element.getLocation() : nested.lastKey();
        for (FieldElement source : element.getFields()) {
            FieldDescriptorProto.Builder field = field(source);
            if (source.getType().startsWith("map<")) {
                DescriptorProto placeholder = DescriptorProto.newBuilder()
                        .setName(entryName(source.getName()) + PLACEHOLDER)
                        .build();
                hidesEntries |= !declared.containsKey(placeholder) && IN_TEXT.compare(source.getLocation(), last) < 0;
                nested.put(declared.getOrDefault(placeholder, source.getLocation()), mapEntry(source));
                field.setLabel(Label.LABEL_REPEATED).setTypeName(entryName(source.getName()));
            }
            fields.put(source.getLocation(), field);
        }
        Linker.check(element.getGroups().isEmpty(), element.getName(), Linker.NO_GROUPS);
        for (OneOfElement oneof : element.getOneOfs()) {
            Linker.check(oneof.getGroups().isEmpty(), element.getName(), Linker.NO_GROUPS);
            int index = message.getOneofDeclCount();
            options(oneof.getOptions(), message.addOneofDeclBuilder().setName(oneof.getName())::getOptionsBuilder);
            oneof.getFields().forEach(f -> fields.put(f.getLocation(), field(f).setOneofIndex(index)));
        }
        addFields(message, List.copyOf(fields.values()));
        message.addAllNestedType(nested.values());
        extensions(element.getExtendDeclarations(), message::addExtension);
        addRanges(message, element);
        return message.build();
    }

    private static void addRanges(DescriptorProto.Builder message, MessageElement element) {
        element.getExtensions()
                .forEach(ranges -> ranges(
                        ranges.getValues(),
                        (first, last) -> message.addExtensionRangeBuilder()
                                .setStart(first)
                                .setEnd(last + 1)));
        for (ReservedElement reserved : element.getReserveds()) {
            names(reserved, message::addReservedNameBytes);
            ranges(
                    reserved.getValues(),
                    (first, last) ->
                            message.addReservedRangeBuilder().setStart(first).setEnd(last + 1));
        }
    }

    /** Gives each optional field of proto3 a oneof of its own. */
    private static void addFields(DescriptorProto.Builder message, List<FieldDescriptorProto.Builder> fields) {
        Set<String> names = new HashSet<>();
        fields.forEach(field -> names.add(field.getName()));
        message.getOneofDeclList().forEach(oneof -> names.add(oneof.getName()));
        for (FieldDescriptorProto.Builder field : fields) {
            if (field.getProto3Optional()) {
                String name = field.getName().startsWith("_") ? field.getName() : "_" + field.getName();
                while (!names.add(name)) {
                    name = "X" + name;
                }
                field.setOneofIndex(message.getOneofDeclCount());
                message.addOneofDeclBuilder().setName(name);
            }
            message.addField(field);
        }
    }

    private FieldDescriptorProto.Builder field(FieldElement element) {
        FieldDescriptorProto.Builder field = field(element.getName(), element.getTag(), element.getType());
        if (element.getLabel() == Field.Label.REPEATED) {
            field.setLabel(Label.LABEL_REPEATED);
        } else if (element.getLabel() == Field.Label.REQUIRED) {
            field.setLabel(Label.LABEL_REQUIRED);
        } else if (element.getLabel() == Field.Label.OPTIONAL && proto3) {
            field.setProto3Optional(true);
        }
        if (element.getJsonName() != null) {
            field.setJsonNameBytes(bytes(element.getJsonName()));
        }
        if (element.getDefaultValue() != null) {
            ByteString value = bytes(element.getDefaultValue());
            field.setDefaultValue(
                    field.getType() == Type.TYPE_BYTES ? TextFormat.escapeBytes(value) : value.toStringUtf8());
        }
        options(element.getOptions(), field::getOptionsBuilder);
        return field;
    }

    private static FieldDescriptorProto.Builder field(String name, int number, String type) {
        FieldDescriptorProto.Builder field = FieldDescriptorProto.newBuilder()
                .setName(name)
                .setNumber(number)
                .setLabel(Label.LABEL_OPTIONAL)
                .setJsonName(jsonName(name));
        Type scalar = SCALARS.get(type);
        return scalar == null ? field.setTypeName(type) : field.setType(scalar);
    }

    private static DescriptorProto mapEntry(FieldElement map) {
        String type = map.getType();
        int comma = type.indexOf(',');
        DescriptorProto.Builder entry = DescriptorProto.newBuilder()
                .setName(entryName(map.getName()))
                .addField(field("key", 1, type.substring("map<".length(), comma)))
                .addField(field(
                        "value", 2, type.substring(comma + 1, type.length() - 1).strip()));
        entry.getOptionsBuilder().setMapEntry(true);
        return entry.build();
    }

    static String entryName(String field) {
        return jsonName("_" + field) + "Entry";
    }

    static String jsonName(String field) {
        StringBuilder name = new StringBuilder();
        for (int i = 0; i < field.length(); i++) {
            char c = field.charAt(i);
            if (c != '_') {
                name.append(i > 0 && field.charAt(i - 1) == '_' ? Character.toUpperCase(c) : c);
            }
        }
        return name.toString();
    }

    private EnumDescriptorProto enumType(EnumElement element) {
        EnumDescriptorProto.Builder type = EnumDescriptorProto.newBuilder().setName(element.getName());
        options(element.getOptions(), type::getOptionsBuilder);
        element.getConstants()
                .forEach(value -> options(
                        value.getOptions(),
                        type.addValueBuilder().setName(value.getName()).setNumber(value.getTag())::getOptionsBuilder));
        for (ReservedElement reserved : element.getReserveds()) {
            names(reserved, type::addReservedNameBytes);
            // Wire reads "max" as the highest field number, also in an enum.
            ranges(
                    reserved.getValues(),
                    (first, last) -> type.addReservedRangeBuilder()
                            .setStart(first)
                            .setEnd(last == Linker.FIELD_NUMBER_MAX ? Integer.MAX_VALUE : last));
        }
        return type.build();
    }

    private void extensions(List<ExtendElement> blocks, Consumer<FieldDescriptorProto> add) {
        for (ExtendElement block : blocks) {
            block.getFields()
                    .forEach(field ->
                            add.accept(field(field).setExtendee(block.getName()).build()));
        }
    }

    private void service(ServiceElement element) {
        var service = file.addServiceBuilder().setName(element.getName());
        options(element.getOptions(), service::getOptionsBuilder);
        for (var rpc : element.getRpcs()) {
            var method = service.addMethodBuilder()
                    .setName(rpc.getName())
                    .setInputType(rpc.getRequestType())
                    .setOutputType(rpc.getResponseType());
            if (rpc.getRequestStreaming()) {
                method.setClientStreaming(true);
            }
            if (rpc.getResponseStreaming()) {
                method.setServerStreaming(true);
            }
            options(rpc.getOptions(), method::getOptionsBuilder);
        }
    }

    private static void ranges(List<Object> values, BiConsumer<Integer, Integer> firstAndLast) {
        for (Object value : values) {
            if (value instanceof IntRange range) {
                firstAndLast.accept(range.getFirst(), range.getLast());
            } else if (value instanceof Integer number) {
                firstAndLast.accept(number, number);
            }
        }
    }

    private static void names(ReservedElement reserved, Consumer<ByteString> add) {
        reserved.getValues().stream().filter(String.class::isInstance).forEach(name -> add.accept(bytes(name)));
    }

    /** Adds each option uninterpreted, with its value in Protobuf's text format. */
    private void options(List<OptionElement> elements, Supplier<Message.Builder> target) {
        for (OptionElement element : elements) {
            usesConfluentOptions |= element.getName().matches("\\.?confluent\\.\\w+_meta");
            UninterpretedOption.Builder option = UninterpretedOption.newBuilder();
            Object value = element;
            OptionElement last = element;
            while (value instanceof OptionElement part) {
                option.addNameBuilder().setNamePart(part.getName()).setIsExtension(part.isParenthesized());
                last = part;
                value = part.getValue();
            }
            Linker.check(
                    option.getNameCount() <= SchemaLimits.DEPTH_MAX && value instanceof String,
                    "option " + element.getName(),
                    "the value must be a constant, or a message in braces");
            String text = value.toString();
            if (last.getKind() == OptionElement.Kind.STRING) {
                text = text.indexOf(SourceScanner.AGGREGATE) == 0 ? text.substring(1) : ProtoPrinter.quote(bytes(text));
            }
            Message.Builder options = target.get();
            options.addRepeatedField(
                    Options.uninterpreted(options),
                    option.setAggregateValue(text).build());
        }
    }

    private static ByteString bytes(Object wireString) {
        return ByteString.copyFrom(wireString.toString(), ISO_8859_1);
    }
}
